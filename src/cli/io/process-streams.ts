import { fstatSync } from 'node:fs';
import { isPipe } from '../../base/platform/is-pipe.ts';
import { Pager } from './pager.ts';
import type { Streams } from './streams.ts';
import { OutputError, writeAll } from './write-all.ts';

const [STDIN, STDOUT, STDERR] = [0, 1, 2];

export class ProcessStreams implements Streams {
  readonly #pager = new Pager();

  readonly stdout = (bytes: Uint8Array): void => {
    if (!this.#pager.write(bytes)) writeAll(STDOUT, bytes);
  };

  readonly stderr = (text: string): void => {
    try {
      if (!this.#pager.hold(text)) writeAll(STDERR, Buffer.from(text));
    } catch (error) {
      // Nobody is left to tell.
      if (!(error instanceof OutputError)) throw error;
    }
  };

  get terminal(): Streams['terminal'] {
    return process.stdout.isTTY ? process.stdout : null;
  }

  get errorTerminal(): Streams['errorTerminal'] {
    return process.stderr.isTTY ? process.stderr : null;
  }

  /** Asking `process.stdin` would make it non-blocking for all who share it. A socket is no data: programs leave one open unused. */
  get stdin(): Streams['stdin'] {
    try {
      const stats = fstatSync(STDIN);
      if (isPipe(stats) || stats.isFile()) return 'data';
    } catch {
      return 'other';
    }
    return process.getBuiltinModule('node:tty').isatty(STDIN) ? 'terminal' : 'other';
  }

  allowPager(): void {
    this.#pager.allow();
  }

  drained(): Promise<void> | undefined {
    return this.#pager.drained();
  }

  /** Waits until the pager is closed, and writes what was held back. */
  async close(): Promise<void> {
    const { stderr, stdout } = await this.#pager.close();
    this.stdout(stdout);
    this.stderr(stderr !== '' && stdout.length > 0 ? `\n${stderr}` : stderr);
  }
}
