import type { ChildProcessByStdio } from 'node:child_process';
import type { Writable } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import { OutputError, writeAll } from './write-all.ts';

const STDOUT = 1;
/** Of a terminal that doesn't tell its size. */
const [ROWS, COLUMNS] = [24, 80];
/**
 * What less is told where the environment doesn't say: quit where all fits on the screen, show colours, leave the text there, as git has it; and
 * take the text for UTF-8, which less doesn't where no locale is set, as over ssh and in containers.
 */
const LESS = { LESS: 'FRX', LESSCHARSET: 'utf-8' };

type PagerProcess = ChildProcessByStdio<Writable, null, null>;

/** What is still to be written when nothing more comes. */
interface Held {
  readonly stderr: string;
  /** An answer that fits on the screen. */
  readonly stdout: Uint8Array;
}

/**
 * Shows what is longer than the screen in the reader's pager: the command in PAGER, else less; `cat` and an empty PAGER mean none. What goes to
 * stderr is held back until then, so that it follows the text.
 */
export class Pager {
  /** Null where nothing is paged. */
  #command: string | null = null;
  #exceedsScreen = false;
  /** Null until the text exceeds the screen, and where the pager is not installed. */
  #child: PagerProcess | null = null;
  #text: Uint8Array = new Uint8Array();
  #stderr = '';

  /** Lets output be paged, if stdout is a terminal. */
  allow(): void {
    const command = process.env['PAGER'] ?? 'less';
    if (process.stdout.isTTY && !/^\s*(cat)?\s*$/.test(command)) this.#command = command;
  }

  /** Takes what is for stdout; false where nothing is paged. Throws an `OutputError` where the reader has gone. */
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
    if (this.#child === null) writeAll(STDOUT, rest);
    else send(this.#child.stdin, rest);
    return true;
  }

  /** Resolves when the pager has read what was queued, or has quit; undefined where little or nothing is queued. */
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

  /** Takes a text for stderr; false where nothing is paged. */
  hold(text: string): boolean {
    if (this.#command === null) return false;
    this.#stderr += text;
    return true;
  }

  /** Waits until the reader has read, and gives what was held back. */
  async close(): Promise<Held> {
    const child = this.#child;
    child?.stdin.end();
    if (child?.exitCode === null && child.signalCode === null) await new Promise((resolve) => child.once('exit', resolve));
    const held = { stderr: this.#stderr, stdout: this.#text };
    this.#command = this.#child = null;
    [this.#stderr, this.#text] = ['', new Uint8Array()];
    return held;
  }
}

/** Null where the pager is not installed, or `sh` is not, as on Windows without Git's tools. */
function startPager(command: string): PagerProcess | null {
  const { spawn, spawnSync } = process.getBuiltinModule('node:child_process');
  const program = command.split(/\s+/).find((word) => word !== '' && !/^\w+=/.test(word)) ?? '';
  if (spawnSync('sh', ['-c', 'command -v "$1"', 'sh', program], { stdio: 'ignore' }).status !== 0) return null;
  // Ctrl-C is the pager's as long as it runs, as where it ends a search.
  process.on('SIGINT', () => {});
  const child = spawn('sh', ['-c', command], { stdio: ['pipe', 'inherit', 'inherit'], env: { ...LESS, ...process.env } });
  // A failed write destroys the stream, which the next `send` notices.
  child.stdin.on('error', () => {});
  return child;
}

/** Queues a copy of the bytes. A synchronous write is not possible: on Windows the pipe to a child has no file descriptor (Node's stream_wrap.h). */
function send(pipe: Writable, bytes: Uint8Array): void {
  if (pipe.destroyed) throw new OutputError(Object.assign(new Error('the pager has quit'), { code: 'EPIPE' }));
  pipe.write(Buffer.from(bytes));
}

/** Whether a text leaves room for the prompt. */
function fitsOnScreen(bytes: Uint8Array): boolean {
  const { rows, columns } = process.stdout;
  const [height, width] = [rows || ROWS, columns || COLUMNS];
  const lines = stripVTControlCharacters(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()).split('\n');
  return lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / width)), 0) <= height;
}
