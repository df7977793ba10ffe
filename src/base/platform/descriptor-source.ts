import { close, read, readSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type ByteSource, SourceError } from './byte-source.ts';

const readDescriptor = promisify(read);
const closeDescriptor = promisify(close);

const STANDARD_INPUT = 0;
/** Bytes read from a file after which signals, timers and the collection of garbage get their turn. */
const TURN_BYTES = 1 << 20;

/**
 * Reads a regular file or a device by its descriptor, from where that stands. Not for pipes: a read that waits would hold up the end of the
 * process. A file that grows meanwhile is read to its new end; one that shrinks ends early.
 *
 * Files are read without going through other threads, and back, for each piece: the system itself reads ahead (`npm run bench -- --only mix-1500
 * mix-64k`).
 */
export class DescriptorSource implements ByteSource {
  inputBytesRead = 0;
  readonly inputBytes: number | undefined;
  readonly #descriptor: number;
  #closed = false;
  #hasSought = false;
  #sinceTurn = 0;
  #reading: Promise<unknown> = Promise.resolve();

  constructor(descriptor: number, sizeBytes: number | undefined) {
    this.#descriptor = descriptor;
    this.inputBytes = sizeBytes;
  }

  async read(target: Uint8Array, start: number, end: number): Promise<number> {
    if (this.#closed) return 0;
    try {
      const bytesRead = await (this.inputBytes === undefined ? this.#readDevice(target, start, end) : this.#readFile(target, start, end));
      this.inputBytesRead += bytesRead;
      return bytesRead;
    } catch (error) {
      throw new SourceError('capture-unreadable', `reading stopped: ${(error as Error).message}`, { cause: error });
    }
  }

  /** Not on standard input, which may have begun anywhere in its file. */
  seek(bytes: number): number {
    if (this.inputBytes === undefined || this.#descriptor === STANDARD_INPUT) return 0;
    const moved = Math.max(0, Math.min(bytes, this.inputBytes - this.inputBytesRead));
    this.inputBytesRead += moved;
    this.#hasSought = true;
    return moved;
  }

  async #readFile(target: Uint8Array, start: number, end: number): Promise<number> {
    const bytesRead = readSync(this.#descriptor, target, start, end - start, this.#hasSought ? this.inputBytesRead : null);
    this.#sinceTurn += bytesRead;
    if (this.#sinceTurn >= TURN_BYTES) {
      this.#sinceTurn = 0;
      await setImmediate();
    }
    return bytesRead;
  }

  async #readDevice(target: Uint8Array, start: number, end: number): Promise<number> {
    const reading = readDescriptor(this.#descriptor, target, start, end - start, null);
    this.#reading = reading.catch(() => {});
    return (await reading).bytesRead;
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    // Standard input stays open: its number would go to the next file opened. So would that of a descriptor on which a read still waits.
    if (this.#descriptor === STANDARD_INPUT) return;
    const closing = this.#reading.then(() => closeDescriptor(this.#descriptor));
    // A device may never give what was asked of it.
    if (this.inputBytes !== undefined) await closing;
  }
}
