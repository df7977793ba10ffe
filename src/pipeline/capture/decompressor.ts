import type { createInflateRaw } from '../../base/platform/zlib.ts';

/** A stream of zlib's that decompresses. */
export type DecompressingStream = ReturnType<typeof createInflateRaw>;

/** Feeds such a stream piece by piece. */
export class Decompressor {
  #failure: Error | null = null;
  #wake: () => void = () => {};
  readonly #stream: DecompressingStream;

  /** What is decompressed goes to `take`, before the `push` that it comes of resolves. */
  constructor(stream: DecompressingStream, take: (chunk: Uint8Array) => void) {
    this.#stream = stream;
    stream.on('data', take);
    stream.on('error', (error) => {
      this.#failure = error;
      this.#wake();
    });
    stream.on('end', () => this.#wake());
    stream.on('close', () => this.#wake());
  }

  /** Decompresses `bytes`, which are borrowed until it resolves, to how many of them were part of the stream. Rejects where they are damaged. */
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
