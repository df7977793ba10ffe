import { SourceError, type SourceWarning } from '../../../base/platform/byte-source.ts';
import type { SlidingWindow } from '../sliding-window.ts';
import { DeflateStream, InflatingSource } from './inflating-source.ts';
import { skipTrailer } from './trailer.ts';

const HEADER_BYTES = 10;
const TRAILER_BYTES = 8;
/** Header flags of RFC 1952, section 2.3.1. */
const HEADER_CRC = 0x02;
const EXTRA = 0x04;
const NAME = 0x08;
const COMMENT = 0x10;
const RESERVED = 0xe0;

/**
 * Decompresses gzip (RFC 1952), including several members in a row, as pigz and bgzip write them. Headers and trailers are parsed here and
 * only the deflate streams go to zlib, because zlib's gzip mode drops good output when other data follows a member in the same read.
 */
export class GzipSource extends InflatingSource {
  #member: DeflateStream | null = null;
  #members = 0;

  constructor(input: SlidingWindow, warn: SourceWarning) {
    super('gzip', input, warn);
  }

  protected override release(): void {
    this.#member?.close();
  }

  protected override async step(): Promise<void> {
    if (this.#member === null) {
      if (this.#members > 0 && !(await this.#nextMember())) {
        this.ended = true;
        return;
      }
      await this.#skipHeader();
      this.#member = new DeflateStream(this.enqueue);
      this.#members++;
    }
    const member = this.#member;
    await this.inflate(member);
    if (!member.ended) return;
    this.#member = null;
    await this.#checkTrailer(member);
  }

  /** True if another member follows. Trailing zeros are padding, as on tapes. */
  async #nextMember(): Promise<boolean> {
    const { input } = this;
    if ((await input.require(2)) && input.bytes[input.start] === 0x1f && input.bytes[input.start + 1] === 0x8b) return true;
    await skipTrailer(input, 'gzip', this.warn);
    return false;
  }

  async #skipHeader(): Promise<void> {
    const { input } = this;
    if (!(await input.require(HEADER_BYTES))) throw this.truncationError();
    const flags = input.bytes[input.start + 3] as number;
    if (input.bytes[input.start + 2] !== 8 || (flags & RESERVED) !== 0) {
      throw new SourceError('capture-corrupt', 'the gzip stream is damaged (invalid member header); what follows is lost');
    }
    input.start += HEADER_BYTES;
    if ((flags & EXTRA) !== 0) {
      if (!(await input.require(2))) throw this.truncationError();
      const extraBytes = (input.bytes[input.start] as number) | ((input.bytes[input.start + 1] as number) << 8);
      await this.skip(2 + extraBytes);
    }
    if ((flags & NAME) !== 0) await this.#skipText();
    if ((flags & COMMENT) !== 0) await this.#skipText();
    if ((flags & HEADER_CRC) !== 0) await this.skip(2);
  }

  /** Skips a zero-terminated string of any length. */
  async #skipText(): Promise<void> {
    const { input } = this;
    for (;;) {
      if (!(await input.require(1))) throw this.truncationError();
      if (input.bytes[input.start++] === 0) return;
    }
  }

  async #checkTrailer(member: DeflateStream): Promise<void> {
    const { input } = this;
    if (!(await input.require(TRAILER_BYTES))) throw this.truncationError();
    const trailer = new DataView(input.bytes.buffer, input.bytes.byteOffset + input.start, TRAILER_BYTES);
    input.start += TRAILER_BYTES;
    if (trailer.getUint32(0, true) === member.checksum && trailer.getUint32(4, true) === member.lengthBytes % 2 ** 32) return;
    this.warnOfChecksum(member.lengthBytes);
  }
}
