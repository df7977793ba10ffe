import { SourceError } from '../../../base/platform/byte-source.ts';
import { Decompressor } from '../../../base/platform/decompressor.ts';
import { crc32, createInflateRaw } from '../../../base/platform/zlib.ts';
import { INFLATE_BYTES } from '../../../limits.ts';
import { DecompressedSource } from './decompressed-source.ts';

/** Size of zlib's output chunks. Up to this much good output before damage is lost, since zlib doesn't return it with the error. */
const OUTPUT_BYTES = 1 << 16;
/** If one piece of input inflates to more than this, the next piece is made smaller. */
const INFLATED_BYTES = 1 << 20;
const LEAST_PIECE_BYTES = 512;

/** Base class of the formats that contain deflate streams (RFC 1951). */
export abstract class InflatingSource extends DecompressedSource {
  /** Compressed bytes to inflate next. Starts small, until the compression ratio is known. */
  #pieceBytes = LEAST_PIECE_BYTES;

  /** Inflates the next piece of input, up to the end of the deflate stream. */
  protected async inflate(stream: DeflateStream): Promise<void> {
    const { input } = this;
    if (!(await input.require(1))) throw this.truncationError();
    const before = stream.lengthBytes;
    const piece = input.bytes.subarray(input.start, Math.min(input.end, input.start + this.#pieceBytes));
    const taken = await stream.inflate(piece).catch((error: Error) => {
      throw new SourceError('capture-corrupt', `the ${this.format} stream is damaged (${error.message}); what follows is lost`);
    });
    input.start += taken;
    this.#fitPiece(taken, stream.lengthBytes - before);
  }

  /** Adapts the piece size to the compression ratio, so that highly compressed data doesn't fill the memory. */
  #fitPiece(taken: number, inflated: number): void {
    if (inflated > INFLATED_BYTES) this.#pieceBytes = Math.max(LEAST_PIECE_BYTES, Math.floor((taken * INFLATED_BYTES) / inflated));
    else this.#pieceBytes = Math.min(INFLATE_BYTES, 2 * this.#pieceBytes);
  }
}

/** A deflate stream, with the CRC-32 and the length of its output. */
export class DeflateStream {
  ended = false;
  checksum = 0;
  lengthBytes = 0;
  readonly #inflate: Decompressor;

  constructor(onOutput: (bytes: Uint8Array) => void) {
    this.#inflate = new Decompressor(createInflateRaw({ chunkSize: OUTPUT_BYTES }), (chunk) => {
      onOutput(chunk);
      this.checksum = crc32(chunk, this.checksum);
      this.lengthBytes += chunk.length;
    });
  }

  /** Inflates `bytes`, and resolves to how many of them belonged to the stream. They are borrowed until then. */
  async inflate(bytes: Uint8Array): Promise<number> {
    const taken = await this.#inflate.push(bytes);
    this.ended = taken < bytes.length;
    if (this.ended) this.close();
    return taken;
  }

  close(): void {
    this.#inflate.close();
  }
}
