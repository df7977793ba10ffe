import { writeSync } from 'node:fs';

/** How long to sleep before a full non-blocking pipe is tried again. */
const RETRY_MILLIS = 1;

/** A write failed, for example because the pipe has no reader, the disk is full, or the descriptor is closed. */
export class OutputError extends Error {
  override readonly name = 'OutputError';
  /** The system error code: `EPIPE`, `ENOSPC`. */
  readonly code: string;

  /** The name of the output, for messages. */
  readonly output: string;

  constructor(cause: NodeJS.ErrnoException, output = 'stdout') {
    super(cause.message, { cause });
    this.output = output;
    this.code = cause.code ?? 'EIO';
  }

  /** The reader closed the pipe early, as `head` does. */
  get readerGone(): boolean {
    return this.code === 'EPIPE';
  }
}

/**
 * Writes all bytes synchronously, and sleeps while a non-blocking pipe is full. On failure it throws {@link OutputError}; some bytes may
 * have been written by then. `output` is the name to use in the error.
 */
export function writeAll(fd: number, bytes: Uint8Array, output = 'stdout'): void {
  let at = 0;
  while (at < bytes.length) {
    try {
      at += writeSync(fd, bytes, at);
    } catch (error) {
      const cause = error as NodeJS.ErrnoException;
      if (cause.code !== 'EAGAIN') throw new OutputError(cause, output);
      sleep(RETRY_MILLIS);
    }
  }
}

function sleep(millis: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, millis);
}
