/** What is needed of a decompressing stream of Node's zlib module. */
export interface DecompressingStream {
  readonly bytesWritten: number;
  on(event: 'data', listener: (chunk: Uint8Array) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'end' | 'close', listener: () => void): unknown;
  write(bytes: Uint8Array, done: () => void): unknown;
  destroy(): void;
}

/** Feeds a zlib stream piece by piece. */
export class Decompressor {
  #failure: Error | null = null;
  #wake: () => void = () => {};
  readonly #stream: DecompressingStream;

  /** `onOutput` receives the output of each `push` before that `push` resolves. */
  constructor(stream: DecompressingStream, onOutput: (chunk: Uint8Array) => void) {
    this.#stream = stream;
    stream.on('data', onOutput);
    stream.on('error', (error) => {
      this.#failure = error;
      this.#wake();
    });
    stream.on('end', () => this.#wake());
    stream.on('close', () => this.#wake());
  }

  /**
   * Decompresses `bytes`, and resolves to how many of them belonged to the stream. They are borrowed until then. Rejects on damaged data.
   */
  async push(bytes: Uint8Array): Promise<number> {
    const before = this.#stream.bytesWritten;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      this.#stream.write(bytes, () => resolve());
    });
    if (this.#failure !== null) throw this.#failure;
    return this.#stream.bytesWritten - before;
  }

  close(): void {
    this.#stream.destroy();
  }
}
