import { Socket } from 'node:net';
import { type ByteSource, causedBy, SourceError } from './byte-source.ts';

/** A pipe of Linux holds this much (pipe(7)). */
const BUFFER_BYTES = 1 << 16;

/** Reads a pipe or a socket into one buffer. A stream would allocate a new one for each read. Closing the source closes the descriptor. */
export class PipeSource implements ByteSource {
  inputBytesRead = 0;
  readonly inputBytes = undefined;
  readonly #socket: Socket;
  readonly #buffer = new Uint8Array(BUFFER_BYTES);
  #unread = this.#buffer.subarray(0, 0);
  #isClosed = false;
  #error: Error | null = null;
  #wake = () => {};

  constructor(descriptor: number) {
    const callback = (bytes: number) => {
      this.#unread = this.#buffer.subarray(0, bytes);
      this.#wake();
      // Pauses the socket until the buffer is free again.
      return false;
    };
    this.#socket = new Socket({ fd: descriptor, readable: true, writable: false, onread: { buffer: this.#buffer, callback } });
    this.#socket.on('error', (error) => {
      this.#error = error;
    });
    this.#socket.on('close', () => {
      this.#isClosed = true;
      this.#wake();
    });
  }

  /** Whether bytes arrive in time, and before the pipe ends or fails. {@link read} still returns them. */
  async hasBytesWithin(millis: number): Promise<boolean> {
    const timer = setTimeout(() => this.#wake(), millis);
    await this.#waitForBytes();
    clearTimeout(timer);
    return this.#unread.length > 0;
  }

  async read(target: Uint8Array, start: number, end: number): Promise<number> {
    await this.#waitForBytes();
    if (this.#unread.length === 0 && this.#error !== null)
      throw new SourceError('capture-unreadable', `reading stopped: ${this.#error.message}`, causedBy(this.#error));

    const taken = this.#unread.subarray(0, end - start);
    target.set(taken, start);
    this.#unread = this.#unread.subarray(taken.length);
    this.inputBytesRead += taken.length;
    return taken.length;
  }

  async close(): Promise<void> {
    this.#socket.destroy();
  }

  async #waitForBytes(): Promise<void> {
    if (this.#unread.length > 0 || this.#isClosed) return;

    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      this.#socket.resume();
    });
  }
}
