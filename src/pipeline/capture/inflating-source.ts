import { SourceError } from '../../base/platform/byte-source.ts';
import { crc32, createInflateRaw } from '../../base/platform/zlib.ts';
import { INFLATE_BYTES } from '../../limits.ts';
import { DecompressedSource } from './decompressed-source.ts';
import { Decompressor } from './decompressor.ts';

/** Output that one call of zlib fills. Up to so much good output in front of damage is lost: zlib doesn't hand it over with its error. */
const OUTPUT_BYTES = 1 << 16;
/** More output than this of one piece of input makes the next one smaller. */
const INFLATED_BYTES = 1 << 20;
const LEAST_PIECE_BYTES = 512;

/** What the formats have in common that hold deflate streams (RFC 1951). */
export abstract class InflatingSource extends DecompressedSource {
  /** Compressed bytes to inflate next: few until it is known how they swell. */
  #pieceBytes = LEAST_PIECE_BYTES;

  /** Inflates the next piece of the input, as far as it belongs to the stream. */
  protected async inflate(stream: DeflateStream): Promise<void> {
    const { input } = this;
    if (!(await input.require(1))) throw this.cut();
    const before = stream.lengthBytes;
    const piece = input.bytes.subarray(input.start, Math.min(input.end, input.start + this.#pieceBytes));
    const taken = await stream.inflate(piece).catch((error: Error) => {
      throw new SourceError('capture-corrupt', `the ${this.format} stream is damaged (${error.message}); what follows is lost`);
    });
    input.start += taken;
    this.#fitPiece(taken, stream.lengthBytes - before);
  }

  /** Takes less at once of what swells, so that it isn't held in memory, and more again of what doesn't. */
  #fitPiece(taken: number, inflated: number): void {
    if (inflated > INFLATED_BYTES) this.#pieceBytes = Math.max(LEAST_PIECE_BYTES, Math.floor((taken * INFLATED_BYTES) / inflated));
    else this.#pieceBytes = Math.min(INFLATE_BYTES, 2 * this.#pieceBytes);
  }
}

/** A deflate stream, with the checksum of what comes out of it. */
export class DeflateStream {
  ended = false;
  checksum = 0;
  lengthBytes = 0;
  readonly #inflate: Decompressor;

  constructor(give: (bytes: Uint8Array) => void) {
    this.#inflate = new Decompressor(createInflateRaw({ chunkSize: OUTPUT_BYTES }), (chunk) => {
      give(chunk);
      this.checksum = crc32(chunk, this.checksum);
      this.lengthBytes += chunk.length;
    });
  }

  /** Inflates `bytes`, which are borrowed until it resolves, to how many of them were part of the stream. */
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
