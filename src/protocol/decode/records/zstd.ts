import { Decompress } from 'fzstd';
import { zstdDecompressSync } from '../../../base/platform/zlib.ts';
import { MAX_UNPACKED_BATCH_BYTES } from '../../../limits.ts';
import { UnpackError, type UnpackedBytes } from './unpacked-bytes.ts';

const FRAME_MAGIC = 0xfd2fb528;
const SINGLE_SEGMENT = 0x20;
const CONTENT_CHECKSUM = 0x04;
const WINDOW_OFFSET = 5;
const MAX_BLOCK_BYTES = 1 << 17;
const RLE_BLOCK = 1;
/**
 * fzstd moves its whole window once per block. This limits the total to about half a second of work, which only blocks far smaller than the
 * 128 KiB of Kafka's clients can reach.
 */
const MAX_MOVED_BYTES = 2 ** 32;

/** Decompresses a Zstandard frame (RFC 8878). Kafka's clients don't declare the content size, so it is limited during decompression. */
export function unpackZstd(bytes: Buffer, into: UnpackedBytes): void {
  if (bytes.length < 6 || bytes.readUInt32LE(0) !== FRAME_MAGIC) throw new UnpackError('no zstd frame');
  const frame = new Uint8Array(bytes);
  const { blocksAt, contentBytes } = readHeader(bytes);
  const { blocks, isWhole } = walkBlocks(bytes, blocksAt);
  let windowBytes = contentBytes;
  if (((bytes[4] as number) & SINGLE_SEGMENT) === 0) {
    // fzstd allocates the whole declared window at once. A frame can't refer back further than its own content, so shrink the window.
    const needed = Math.ceil(Math.log2(blocks * MAX_BLOCK_BYTES)) - 10;
    const descriptor = Math.min(frame[WINDOW_OFFSET] as number, needed << 3);
    frame[WINDOW_OFFSET] = descriptor;
    windowBytes = 2 ** (11 + (descriptor >> 3));
  }
  if (windowBytes > 2 * MAX_UNPACKED_BATCH_BYTES) throw new UnpackError(`a zstd window of ${windowBytes} bytes is more than is unpacked`);
  if (blocks * windowBytes > MAX_MOVED_BYTES) throw new UnpackError(`a zstd frame of ${blocks} blocks, too small for its window`);
  const unpacked = isWhole ? unpackNatively(frame) : undefined;
  if (unpacked !== undefined) into.takeOver(unpacked);
  else new Decompress((part) => into.append(part)).push(frame, true);
}

/**
 * Node's zstd is four times as fast as fzstd, but returns nothing for a damaged or oversized frame. fzstd then recovers its first blocks.
 */
function unpackNatively(frame: Uint8Array): Buffer | undefined {
  try {
    return zstdDecompressSync?.(frame, { maxOutputLength: MAX_UNPACKED_BATCH_BYTES });
  } catch {
    return undefined;
  }
}

/** The offset of the first block, and the declared content size, or 0 if there is none (RFC 8878, section 3.1.1.1). */
function readHeader(bytes: Buffer): { readonly blocksAt: number; readonly contentBytes: number } {
  const flags = bytes[4] as number;
  const isSingleSegment = (flags & SINGLE_SEGMENT) !== 0;
  const dictionaryBytes = [0, 1, 2, 4][flags & 3] as number;
  const sizeBytes = flags >> 6 === 0 ? Number(isSingleSegment) : 1 << (flags >> 6);
  const sizeAt = WINDOW_OFFSET + Number(!isSingleSegment) + dictionaryBytes;
  let contentBytes = sizeBytes === 2 ? 256 : 0;
  for (let i = 0; i < sizeBytes; i++) contentBytes += (bytes[sizeAt + i] ?? 0) * 2 ** (8 * i);
  return { blocksAt: sizeAt + sizeBytes, contentBytes };
}

/** Counts the blocks. `isWhole`: the bytes are exactly one frame. Node's zstd reports neither a truncated frame nor trailing bytes. */
function walkBlocks(bytes: Buffer, start: number): { readonly blocks: number; readonly isWhole: boolean } {
  const end = bytes.length - (((bytes[4] as number) & CONTENT_CHECKSUM) === 0 ? 0 : 4);
  let blocks = 1;
  for (let at = start; at + 3 <= bytes.length; blocks++) {
    const header = bytes.readUIntLE(at, 3);
    at += 3 + (((header >> 1) & 3) === RLE_BLOCK ? 1 : header >> 3);
    if ((header & 1) !== 0) return { blocks, isWhole: at === end };
  }
  return { blocks, isWhole: false };
}
