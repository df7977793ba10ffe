import { createZstdDecompress, zstdDecompressSync } from 'node:zlib';
import { MAX_BLOCK_BYTES } from '../wire/zstd-frame.ts';
import { Decompressor } from './decompressor.ts';

/** Decompresses one zstd frame, which is given to it as its header and then in whole blocks. */
export class ZstdFrame {
  /** Bytes that were decompressed so far. */
  lengthBytes = 0;
  readonly #decompressor: Decompressor;

  constructor(onOutput: (bytes: Uint8Array) => void) {
    this.#decompressor = new Decompressor(createZstdDecompress({ chunkSize: MAX_BLOCK_BYTES }), (chunk) => {
      this.lengthBytes += chunk.length;
      onOutput(chunk);
    });
  }

  /** The bytes are borrowed until the promise resolves. Rejects on damaged data. */
  async push(bytes: Uint8Array, _isLast: boolean): Promise<void> {
    await this.#decompressor.push(bytes);
  }

  /** Whether the four bytes after the last block are the checksum of the output. Null if that can't be verified, as in some browsers. */
  matches(checksum: Uint8Array): Promise<boolean | null> {
    return this.#decompressor.push(checksum).then(
      () => true,
      () => false,
    );
  }

  /** Frees zlib's resources. */
  close(): void {
    this.#decompressor.close();
  }
}

/** Decompresses a whole frame. Throws if it is damaged, has a wrong checksum, or holds more than `maxBytes`. */
export function decompressFrame(frame: Uint8Array, maxBytes: number): Buffer {
  return zstdDecompressSync(frame, { maxOutputLength: maxBytes });
}
