import type { WriteStream } from 'node:tty';

/** The standard streams of a command: those of the process, or a test's. */
export interface Streams {
  /** Writes before it returns, or queues the bytes for the pager. Throws an `OutputError`. The bytes are borrowed. */
  readonly stdout: (bytes: Uint8Array) => void;
  readonly stderr: (text: string) => void;
  /** Null where stdout is no terminal. One that doesn't know its size says 0. */
  readonly terminal: { readonly columns: number; readonly rows: number } | null;
  /** Null where stderr is no terminal. */
  readonly errorTerminal: WriteStream | null;
  /** `data` is a pipe or a file. */
  readonly stdin: 'terminal' | 'data' | 'other';
  /** From now on, output that is longer than the terminal goes to a pager, and stderr waits until that is closed. */
  allowPager(): void;
  /** Resolves when the pager has taken what was queued for it; undefined where there is no need to wait. */
  drained(): Promise<void> | undefined;
}

export function print(streams: Streams, text: string): void {
  streams.stdout(Buffer.from(text));
}
