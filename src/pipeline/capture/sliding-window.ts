import { type ByteSource, SourceError } from '../../base/platform/byte-source.ts';
import { SummedBuffer } from '../../base/wire/summed-buffer.ts';

/**
 * The part of a source that is in memory: `bytes[start, end)`. Readers move `start` past what they used, and {@link fill} moves what they left over
 * to the front: slices of `bytes` are good until the next `fill` only. (One reused buffer reads at two to four times the speed of a read
 * stream; a second one, to read ahead into, made a run longer by a fifth where the system does that on another processor: what it brings is then
 * far from the one at work. `npm run bench -- --only mix-1500 mix-64k`.)
 */
export class SlidingWindow {
  /** Around `bytes`. */
  buffer: SummedBuffer;
  bytes: Uint8Array;
  start = 0;
  end = 0;
  /** Nothing follows `end`. */
  ended = false;
  /** Why the source ended before its time; null if it didn't. */
  failure: SourceError | null = null;
  /** Bytes read at once. */
  readonly readBytes: number;
  readonly source: ByteSource;
  /** Offset of `bytes[0]` in the source. */
  #offset = 0;

  /** `buffer` may have been that of a window which nobody uses any more: a new one takes half a millisecond. */
  constructor(source: ByteSource, readBytes: number, buffer = windowBuffer(readBytes)) {
    this.source = source;
    this.readBytes = readBytes;
    this.buffer = buffer;
    this.bytes = buffer.bytes;
  }

  /** Bytes of the source that the window has shown so far. */
  get bytesRead(): number {
    return this.#offset + this.end;
  }

  /** Offset in the source of `bytes[index]`. */
  offsetOf(index: number): number {
    return this.#offset + index;
  }

  /**
   * Shows more bytes, as many as one read gave. The buffer grows, by doubling, only when what is left over needs it: never because a length field
   * says so. Never rejects for what is wrong with the source: that ends it and stands in `failure`.
   */
  async fill(): Promise<void> {
    if (this.ended) return;
    if (this.end + this.readBytes > this.bytes.length) this.#makeRoom();
    try {
      const read = await this.source.read(this.bytes, this.end, this.end + this.readBytes);
      this.end += read;
      this.ended = read === 0;
    } catch (error) {
      if (!(error instanceof SourceError)) throw error;
      this.failure = error;
      this.ended = true;
    }
  }

  /** Fills until `bytes` bytes are there or the source has ended; true if they are. */
  async require(bytes: number): Promise<boolean> {
    while (this.end - this.start < bytes && !this.ended) await this.fill();
    return this.end - this.start >= bytes;
  }

  /** Moves `start` on, by more than the window holds where need be; false if the source ends before that. */
  async skip(bytes: number): Promise<boolean> {
    for (let left = bytes; left > 0; ) {
      if (!(await this.require(1))) return false;
      const skipped = Math.min(left, this.end - this.start);
      this.start += skipped;
      left -= skipped;
      const sought = left > 0 ? (this.source.seek?.(left) ?? 0) : 0;
      this.#offset += sought;
      left -= sought;
    }
    return true;
  }

  /** Moves what is left over to the front, of a larger buffer if it has to be. */
  #makeRoom(): void {
    const { bytes, start, end } = this;
    const left = end - start;
    if (left + this.readBytes <= bytes.length) bytes.copyWithin(0, start, end);
    else {
      this.buffer = SummedBuffer.allocate(2 * bytes.length);
      this.bytes = this.buffer.bytes;
      this.bytes.set(bytes.subarray(start, end));
    }
    this.#offset += start;
    this.start = 0;
    this.end = left;
  }
}

/** For a window that reads so many bytes at once. */
export function windowBuffer(readBytes: number): SummedBuffer {
  return SummedBuffer.allocate(readBytes + Math.ceil(readBytes / 4));
}
