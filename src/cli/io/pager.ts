import type { ChildProcessByStdio } from 'node:child_process';
import type { Writable } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import { OutputError, writeAll, writeStandard } from './write-all.ts';

/** Defaults for a terminal that doesn't report its size. */
const ROWS = 24;
const COLUMNS = 80;
/**
 * Default environment for less. FRX is git's default: quit if the text fits on the screen, show colours, and leave the text on the screen.
 * LESSCHARSET is needed because less doesn't assume UTF-8 without a locale, as is common over ssh and in containers.
 */
const LESS = { LESS: 'FRX', LESSCHARSET: 'utf-8' };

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
    return this.#child !== null;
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
    }
    if (this.#child === null) writeStandard('stdout', rest);
    else send(this.#child.stdin, rest);
    return true;
  }

  /** Resolves when the pager has read the queued bytes, or has quit. Undefined if too little is queued to need a wait. */
  drained(): Promise<void> | undefined {
    const pipe = this.#child?.stdin;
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
    if (child?.exitCode === null && child.signalCode === null) await new Promise((resolve) => child.once('exit', resolve));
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
  process.on('SIGINT', () => {});
  const child = spawn('sh', ['-c', command], { stdio: ['pipe', 'inherit', 'inherit'], env: { ...LESS, ...process.env } });
  // A failed write destroys the stream, which the next `send` notices.
  child.stdin.on('error', () => {});
  return child;
}

/**
 * Waits until the pager has read the bytes, because the output of one exchange can be hundreds of megabytes. On Windows a pipe to a child has
 * no descriptor (Node's stream_wrap.h), so there a copy is queued.
 */
function send(pipe: Writable, bytes: Uint8Array): void {
  if (pipe.destroyed) throw new OutputError(Object.assign(new Error('the pager has quit'), { code: 'EPIPE' }));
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
