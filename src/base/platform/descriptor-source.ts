import { close, read, readSync } from 'node:fs';
import { promisify } from 'node:util';
import { type ByteSource, SourceError } from './byte-source.ts';
import { yieldToEventLoop } from './node.ts';

const readDescriptor = promisify(read);
const closeDescriptor = promisify(close);

const STANDARD_INPUT = 0;
/**
 * After this many bytes from a file, yield to the event loop so that signals, timers and garbage collection can run. With longer intervals,
 * dead buffers pile up on a busy machine (see `client-ids-many` in test/hostile/worst-captures.ts).
 */
const YIELD_AFTER_BYTES = 1 << 20;

/**
 * Reads a regular file or a device from the current position of its descriptor. Not for pipes: a pending read would keep the process from
 * exiting. A file that grows meanwhile is read to its new end; one that shrinks ends early.
 *
 * Files are read synchronously, which saves a round trip through the thread pool for each read. The operating system reads ahead anyway
 * (`npm run bench -- --only busy large`).
 */
export class DescriptorSource implements ByteSource {
  inputBytesRead = 0;
  readonly inputBytes: number | undefined;
  readonly #descriptor: number;
  #closed = false;
  #hasSought = false;
  #bytesSinceYield = 0;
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

  /** Doesn't seek on standard input, whose starting position in its file is unknown. */
  seek(bytes: number): number {
    if (this.inputBytes === undefined || this.#descriptor === STANDARD_INPUT) return 0;
    const moved = Math.max(0, Math.min(bytes, this.inputBytes - this.inputBytesRead));
    this.inputBytesRead += moved;
    this.#hasSought = true;
    return moved;
  }

  async #readFile(target: Uint8Array, start: number, end: number): Promise<number> {
    const bytesRead = readSync(this.#descriptor, target, start, end - start, this.#hasSought ? this.inputBytesRead : null);
    this.#bytesSinceYield += bytesRead;
    if (this.#bytesSinceYield >= YIELD_AFTER_BYTES) {
      this.#bytesSinceYield = 0;
      await yieldToEventLoop();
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
    // Standard input stays open, or the next opened file would get its number. For the same reason, a pending read must finish first.
    if (this.#descriptor === STANDARD_INPUT) return;
    const closing = this.#reading.then(() => closeDescriptor(this.#descriptor));
    // A read from a device may never finish, so only wait for files.
    if (this.inputBytes !== undefined) await closing;
  }
}
