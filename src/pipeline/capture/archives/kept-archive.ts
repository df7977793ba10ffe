import type { ByteSource } from '../../../base/platform/byte-source.ts';
import type { SlidingWindow } from '../sliding-window.ts';
import { restOf } from './archive-end.ts';

/**
 * Passes on the bytes of a decompressed archive, and keeps them if there are at most `maxBytes`. Its files can then be read in any order
 * without decompressing it again.
 */
export class KeptArchive implements ByteSource {
  readonly #input: SlidingWindow;
  readonly #rest: ByteSource;
  readonly #maxBytes: number;
  /** Null once the archive has turned out to be too large. */
  #chunks: Uint8Array[] | null = [];
  #bytes = 0;
  #isEnded = false;

  /** `input` must be at the start of the archive. This source owns it from now on. */
  constructor(input: SlidingWindow, maxBytes: number) {
    this.#input = input;
    this.#rest = restOf(input);
    this.#maxBytes = maxBytes;
  }

  get inputBytesRead(): number {
    return this.#rest.inputBytesRead;
  }

  get inputBytes(): number | undefined {
    return this.#rest.inputBytes;
  }

  async read(target: Uint8Array, start: number, end: number): Promise<number> {
    const bytes = await this.#rest.read(target, start, end);
    this.#bytes += bytes;
    if (bytes === 0) this.#isEnded = true;
    else if (this.#expectedBytes() > this.#maxBytes) this.#chunks = null;
    else this.#chunks?.push(target.slice(start, start + bytes));
    return bytes;
  }

  close(): Promise<void> {
    return this.#input.source.close();
  }

  /** A new source of the same bytes; null unless they were read to their end without an error, and kept. */
  reopen(): ByteSource | null {
    return this.#isEnded && this.#chunks !== null ? chunkSource(this.#chunks, this.inputBytesRead) : null;
  }

  /** The archive's size at the compression ratio so far. It lets a large archive be given up before it has filled the memory. */
  #expectedBytes(): number {
    const { inputBytesRead, inputBytes = inputBytesRead } = this;
    return this.#bytes * Math.max(1, inputBytes / inputBytesRead);
  }
}

/** Reads `chunks`. Its progress is counted in shares of `inputBytes`, their compressed size. */
function chunkSource(chunks: readonly Uint8Array[], inputBytes: number): ByteSource {
  let index = 0;
  let used = 0;

  function take(maxBytes: number): Uint8Array {
    const chunk = chunks[index];
    if (chunk === undefined) return new Uint8Array(0);

    const piece = chunk.subarray(used, used + maxBytes);
    used += piece.length;
    if (used === chunk.length) {
      index++;
      used = 0;
    }
    return piece;
  }

  return {
    async read(target, start, end) {
      const piece = take(end - start);
      target.set(piece, start);
      return piece.length;
    },
    seek(bytes) {
      let moved = 0;
      while (moved < bytes && index < chunks.length) moved += take(bytes - moved).length;
      return moved;
    },
    async close() {},
    get inputBytesRead() {
      return Math.round((inputBytes * index) / chunks.length);
    },
    inputBytes,
  };
}
