import { SourceError, type SourceWarning } from '../../../base/platform/byte-source.ts';
import { ZstdFrame } from '../../../base/platform/zstd.ts';
import {
  CHECKSUM_BYTES,
  CHECKSUM_FLAG,
  DESCRIPTOR_OFFSET,
  FRAME_MAGIC,
  isSkippableMagic,
  MAX_BLOCK_BYTES,
  RLE_BLOCK,
} from '../../../base/wire/zstd-frame.ts';
import { MAX_ZSTD_WINDOW_BYTES } from '../../../limits.ts';
import type { SlidingWindow } from '../sliding-window.ts';
import { DecompressedSource } from './decompressed-source.ts';
import { skipTrailer } from './trailer.ts';

const RESERVED_BLOCK = 3;

/**
 * Decompresses Zstandard (RFC 8878): a sequence of frames, including skippable ones. Frame and block headers are parsed here, and the
 * decoder gets one block of at most 128 KiB at a time. So a decompression bomb needs constant memory, an oversized window is rejected
 * before it is allocated, and a truncated stream yields every block before the cut.
 */
export class ZstdSource extends DecompressedSource {
  #frame: ZstdFrame | null = null;
  #hasChecksum = false;

  constructor(input: SlidingWindow, warn: SourceWarning) {
    super('zstd', input, warn);
  }

  protected override release(): void {
    this.#frame?.close();
  }

  protected override async step(): Promise<void> {
    if (this.#frame !== null) await this.#nextBlock(this.#frame);
    else if (!(await this.#nextFrame())) this.ended = true;
  }

  /** Opens the next frame with content; false if there is none. */
  async #nextFrame(): Promise<boolean> {
    const { input } = this;
    for (;;) {
      const magic = (await input.require(4)) ? uint32(input.bytes, input.start) : 0;
      if (magic === FRAME_MAGIC) {
        await this.#openFrame();
        return true;
      }
      if (!isSkippableMagic(magic)) break;
      if (!(await input.require(8))) throw this.truncationError();
      await this.skip(8 + uint32(input.bytes, input.start + 4));
    }
    await skipTrailer(input, 'zstd', this.warn);
    return false;
  }

  /** Checks the frame header (RFC 8878, section 3.1.1.1) and passes it to the decoder. */
  async #openFrame(): Promise<void> {
    const { input } = this;
    if (!(await input.require(6))) throw this.truncationError();
    const descriptor = input.bytes[input.start + DESCRIPTOR_OFFSET] as number;
    const singleSegment = (descriptor & 0x20) !== 0;
    const sizeFlag = descriptor >> 6;
    const sizeBytes = sizeFlag === 0 ? Number(singleSegment) : 1 << sizeFlag;
    if ((descriptor & 0x03) !== 0) throw unsupported('needs a dictionary');
    const headerBytes = 5 + (singleSegment ? 0 : 1) + sizeBytes;
    if (!(await input.require(headerBytes))) throw this.truncationError();
    const header = input.bytes.subarray(input.start, input.start + headerBytes);
    const windowBytes = singleSegment ? contentBytes(header, sizeBytes) : windowOf(header[5] as number);
    if (windowBytes > MAX_ZSTD_WINDOW_BYTES) {
      throw unsupported(`needs a window of ${windowBytes} bytes, more than the limit of ${MAX_ZSTD_WINDOW_BYTES}`);
    }
    this.#hasChecksum = (descriptor & CHECKSUM_FLAG) !== 0;
    this.#frame = new ZstdFrame(this.enqueue);
    await this.#frame.push(header, false).catch(rethrowDamage);
    input.start += headerBytes;
  }

  async #nextBlock(frame: ZstdFrame): Promise<void> {
    const { input } = this;
    if (!(await input.require(3))) throw this.truncationError();
    const header =
      (input.bytes[input.start] as number) |
      ((input.bytes[input.start + 1] as number) << 8) |
      ((input.bytes[input.start + 2] as number) << 16);
    const last = (header & 1) !== 0;
    const type = (header >> 1) & 3;
    const size = header >> 3;
    if (type === RESERVED_BLOCK || size > MAX_BLOCK_BYTES) throw damaged('invalid block header');
    const blockBytes = 3 + (type === RLE_BLOCK ? 1 : size);
    if (!(await input.require(blockBytes))) throw this.truncationError();
    await frame.push(input.bytes.subarray(input.start, input.start + blockBytes), last).catch(rethrowDamage);
    input.start += blockBytes;
    if (last) await this.#endFrame(frame);
  }

  async #endFrame(frame: ZstdFrame): Promise<void> {
    const { input } = this;
    this.#frame = null;
    try {
      if (!this.#hasChecksum) return;
      if (!(await input.require(CHECKSUM_BYTES))) throw this.truncationError();
      const matches = await frame.matches(input.bytes.subarray(input.start, input.start + CHECKSUM_BYTES));
      input.start += CHECKSUM_BYTES;
      if (matches === false) this.warnOfChecksum(frame.lengthBytes);
      if (matches === null) this.warn('record-suspicious', "the zstd checksum can't be verified without WebAssembly", frame.lengthBytes);
    } finally {
      frame.close();
    }
  }
}

/** Window_Size of a window descriptor. */
function windowOf(descriptor: number): number {
  const base = 2 ** (10 + (descriptor >> 3));
  return base + (base / 8) * (descriptor & 7);
}

/** Frame_Content_Size, the last field of the header. */
function contentBytes(header: Uint8Array, sizeBytes: number): number {
  let value = sizeBytes === 2 ? 256 : 0;
  for (let index = 0; index < sizeBytes; index++) value += (header[header.length - sizeBytes + index] as number) * 256 ** index;
  return value;
}

function uint32(bytes: Uint8Array, offset: number): number {
  return (
    ((bytes[offset] as number) |
      ((bytes[offset + 1] as number) << 8) |
      ((bytes[offset + 2] as number) << 16) |
      ((bytes[offset + 3] as number) << 24)) >>>
    0
  );
}

function unsupported(what: string): SourceError {
  return new SourceError('capture-unreadable', `the zstd stream ${what}; decompress it first (zstd -d --long=31)`);
}

function rethrowDamage(error: Error): never {
  throw damaged(error.message);
}

function damaged(what: string): SourceError {
  return new SourceError('capture-corrupt', `the zstd stream can't be decompressed (${what}); what follows is lost`);
}
