import type { ChildProcessByStdio } from 'node:child_process';
import type { Writable } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import { OutputError, writeAll, writeStandard } from './write-all.ts';

/** Defaults for a terminal that doesn't report its size. */
const ROWS = 24;
const COLUMNS = 80;
/** git's default options for less: quit if the text fits on the screen, show colours, and leave the text on the screen. */
const LESS_OPTIONS = 'FRX';

type PagerProcess = ChildProcessByStdio<Writable, null, null>;

/** Buffered output that the caller must still write after the pager is closed. */
interface BufferedOutput {
  readonly stderr: string;
  /** Output that fitted on the screen, so that no pager was started. */
  readonly stdout: Uint8Array;
}

/**
 * Sends output that is longer than the screen to the user's pager: the command in PAGER, or less. `cat` and an empty PAGER disable paging.
 * Text for stderr is buffered until the pager is closed, so that it appears after the output.
 */
export class Pager {
  /** Shown above the output, but only in a pager, where stderr can't be seen. */
  heading = '';
  /** Null if paging is off. */
  #command: string | null = null;
  #exceedsScreen = false;
  /** Null until the text exceeds the screen, and if the pager is not installed. */
  #child: PagerProcess | null = null;
  #text: Uint8Array = new Uint8Array();
  #stderr = '';
  /** Text that was written before the output. A pager scrolls it off the screen, so it is repeated afterwards. */
  #reminder = '';

  /** Enables paging if stdout is a terminal. */
  allow(): void {
    const command = process.env['PAGER'] ?? 'less';
    if (process.stdout.isTTY && !/^\s*(cat)?\s*$/.test(command)) this.#command = command;
  }

  get isRunning(): boolean {
    return this.#child !== null && this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Accepts bytes for stdout. Returns false if paging is off. Throws an `OutputError` if the user has quit the pager. */
  write(bytes: Uint8Array): boolean {
    if (this.#command === null) return false;
    let rest = bytes;
    if (!this.#exceedsScreen) {
      this.#text = rest = Buffer.concat([this.#text, bytes]);
      if (fitsOnScreen(rest)) return true;
      this.#text = new Uint8Array();
      this.#exceedsScreen = true;
      this.#child = startPager(this.#command);
      if (this.#child !== null) rest = Buffer.concat([Buffer.from(this.heading), rest]);
    }
    if (this.#child === null) writeStandard('stdout', rest);
    else send(this.#child.stdin, rest);
    return true;
  }

  /**
   * Resolves when the pager has read the queued bytes, or has quit. Undefined if too little is queued to need a wait. Throws an
   * `OutputError` if the user has already quit the pager, since the next output may be far ahead in the capture.
   */
  drained(): Promise<void> | undefined {
    const pipe = this.#child?.stdin;
    if (pipe?.destroyed) throw quitError();
    if (!pipe?.writableNeedDrain) return undefined;
    return new Promise((resolve) => {
      const done = () => {
        pipe.off('drain', done).off('close', done);
        resolve();
      };
      pipe.on('drain', done).on('close', done);
    });
  }

  /** Buffers text for stderr. Returns false if paging is off, or if the text is urgent and precedes all output. */
  bufferStderr(text: string, isUrgent: boolean): boolean {
    if (this.#command === null) return false;
    if (isUrgent && !this.#exceedsScreen && this.#text.length === 0) {
      if (process.stderr.isTTY) this.#reminder += text;
      return false;
    }
    this.#stderr += text;
    return true;
  }

  /** Waits until the user quits the pager, and returns the buffered output. */
  async close(): Promise<BufferedOutput> {
    const child = this.#child;
    child?.stdin.end();
    if (this.isRunning) await new Promise((resolve) => child?.once('exit', resolve));
    const held = { stderr: (child ? this.#reminder : '') + this.#stderr, stdout: this.#text };
    this.#command = this.#child = null;
    this.#stderr = '';
    this.#text = new Uint8Array();
    return held;
  }
}

/** Returns null if the pager is not installed, or if `sh` is missing, as on Windows without Git's tools. */
function startPager(command: string): PagerProcess | null {
  const { spawn, spawnSync } = process.getBuiltinModule('node:child_process');
  const program = command.split(/\s+/).find((word) => word !== '' && !/^\w+=/.test(word)) ?? '';
  if (spawnSync('sh', ['-c', 'command -v "$1"', 'sh', program], { stdio: 'ignore' }).status !== 0) return null;
  // Ignore Ctrl-C while the pager runs: the pager uses it, for example to cancel a search.
  // The shell must survive it too, or its exit would be taken for the pager's.
  process.on('SIGINT', () => {});
  const child = spawn('sh', ['-c', `trap : INT; ${command}`], {
    stdio: ['pipe', 'inherit', 'inherit'],
    env: pagerEnvironment(process.env),
  });
  // A failed write destroys the stream, which the next `send` notices.
  child.stdin.on('error', () => {});
  return child;
}

/** Our colours need -R, whatever else the user has in LESS. */
function pagerEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const { LESS: options } = environment;
  // -R comes first, because an option such as -P takes the rest of the text as its value.
  // less doesn't assume UTF-8 without a locale, as is common over ssh and in containers.
  return { LESSCHARSET: 'utf-8', ...environment, LESS: options === undefined ? LESS_OPTIONS : `-R ${options}` };
}

function quitError(): OutputError {
  return new OutputError(Object.assign(new Error('the pager has quit'), { code: 'EPIPE' }));
}

/**
 * Waits until the pager has read the bytes, because the output of one exchange can be hundreds of megabytes. On Windows a pipe to a child has
 * no descriptor (Node's stream_wrap.h), so there a copy is queued.
 */
function send(pipe: Writable, bytes: Uint8Array): void {
  if (pipe.destroyed) throw quitError();
  const { fd = -1 } = (pipe as Writable & { readonly _handle?: { readonly fd?: number } })._handle ?? {};
  if (fd >= 0) writeAll(fd, bytes);
  else pipe.write(Buffer.from(bytes));
}

/** Whether the text fits on the screen and leaves a line for the prompt. */
function fitsOnScreen(bytes: Uint8Array): boolean {
  const { rows, columns } = process.stdout;
  const height = rows || ROWS;
  const width = columns || COLUMNS;
  const lines = stripVTControlCharacters(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()).split('\n');
  return lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / width)), 0) <= height;
}
