import { Decompress } from 'fzstd';
import { decompressFrame } from '../../../base/platform/zstd.ts';
import {
  CHECKSUM_BYTES,
  CHECKSUM_FLAG,
  DESCRIPTOR_OFFSET,
  FRAME_MAGIC,
  isSkippableMagic,
  MAX_BLOCK_BYTES,
  RLE_BLOCK,
} from '../../../base/wire/zstd-frame.ts';
import { MAX_UNPACKED_BATCH_BYTES } from '../../../limits.ts';
import { UnpackError, type UnpackedBytes } from './unpacked-bytes.ts';

const SINGLE_SEGMENT = 0x20;
const WINDOW_OFFSET = 5;
const SKIPPABLE_HEADER_BYTES = 8;
/**
 * fzstd moves its whole window once per block. This limits the total to about half a second of work, which only blocks far smaller than the
 * 128 KiB of Kafka's clients can reach.
 */
const MAX_MOVED_BYTES = 2 ** 32;

/** Decompresses Zstandard frames (RFC 8878). Kafka's clients don't declare the content size, so it is limited during decompression. */
export function unpackZstd(bytes: Buffer, into: UnpackedBytes): void {
  let rest = bytes;
  do {
    const isSkippable = rest.length >= SKIPPABLE_HEADER_BYTES && isSkippableMagic(rest.readUInt32LE(0));
    const frameBytes = isSkippable ? SKIPPABLE_HEADER_BYTES + rest.readUInt32LE(4) : unpackFrame(rest, into);
    rest = rest.subarray(frameBytes);
  } while (rest.length > 0);
}

/** Appends the content of the frame with which the bytes begin, and returns the frame's length. */
function unpackFrame(bytes: Buffer, into: UnpackedBytes): number {
  if (bytes.length < 6 || bytes.readUInt32LE(0) !== FRAME_MAGIC) throw new UnpackError('no zstd frame');

  const { blocksAt, contentBytes } = readHeader(bytes);
  const { blocks, end } = walkBlocks(bytes, blocksAt);
  const frame = new Uint8Array(bytes.subarray(0, end));
  limitWindow(frame, blocks, contentBytes);

  let content: Buffer;
  try {
    if (end > bytes.length) throw new UnpackError('the zstd frame ends too early');
    content = decompressFrame(frame, MAX_UNPACKED_BATCH_BYTES);
  } catch (error) {
    recoverFirstBlocks(frame, into);
    throw error;
  }

  if (into.bytes.length === 0) into.takeOver(content);
  else into.append(content);
  return end;
}

/** fzstd allocates the whole declared window at once. A frame can't refer back further than its own content, so this shrinks the window. */
function limitWindow(frame: Uint8Array, blocks: number, contentBytes: number): void {
  let windowBytes = contentBytes;
  if (((frame[DESCRIPTOR_OFFSET] as number) & SINGLE_SEGMENT) === 0) {
    const needed = Math.ceil(Math.log2(blocks * MAX_BLOCK_BYTES)) - 10;
    const descriptor = Math.min(frame[WINDOW_OFFSET] as number, needed << 3);
    frame[WINDOW_OFFSET] = descriptor;
    windowBytes = 2 ** (11 + (descriptor >> 3));
  }

  if (windowBytes > 2 * MAX_UNPACKED_BATCH_BYTES) throw new UnpackError(`a zstd window of ${windowBytes} bytes is more than is unpacked`);
  if (blocks * windowBytes > MAX_MOVED_BYTES) throw new UnpackError(`a zstd frame of ${blocks} blocks, too small for its window`);
}

/** Node's zstd returns nothing of a damaged, truncated or oversized frame. fzstd delivers the blocks before the fault, and then throws. */
function recoverFirstBlocks(frame: Uint8Array, into: UnpackedBytes): void {
  const lengthBefore = into.bytes.length;
  new Decompress((block) => into.append(block)).push(frame, true);

  // fzstd found no fault, as with a wrong checksum. So any byte of the content may be wrong.
  into.truncate(lengthBefore);
}

/** The offset of the first block, and the declared content size, or 0 if there is none (RFC 8878, section 3.1.1.1). */
function readHeader(bytes: Buffer): { readonly blocksAt: number; readonly contentBytes: number } {
  const flags = bytes[DESCRIPTOR_OFFSET] as number;
  const isSingleSegment = (flags & SINGLE_SEGMENT) !== 0;
  const dictionaryBytes = [0, 1, 2, 4][flags & 3] as number;
  const sizeBytes = flags >> 6 === 0 ? Number(isSingleSegment) : 1 << (flags >> 6);
  const sizeAt = WINDOW_OFFSET + Number(!isSingleSegment) + dictionaryBytes;
  let contentBytes = sizeBytes === 2 ? 256 : 0;
  for (let i = 0; i < sizeBytes; i++) contentBytes += (bytes[sizeAt + i] ?? 0) * 2 ** (8 * i);
  return { blocksAt: sizeAt + sizeBytes, contentBytes };
}

/** Counts the blocks, and finds the frame's end. That lies beyond the bytes if the frame is truncated. */
function walkBlocks(bytes: Buffer, start: number): { readonly blocks: number; readonly end: number } {
  const checksumBytes = ((bytes[DESCRIPTOR_OFFSET] as number) & CHECKSUM_FLAG) === 0 ? 0 : CHECKSUM_BYTES;
  let blocks = 1;
  for (let at = start; at + 3 <= bytes.length; blocks++) {
    const header = bytes.readUIntLE(at, 3);
    at += 3 + (((header >> 1) & 3) === RLE_BLOCK ? 1 : header >> 3);
    if ((header & 1) !== 0) return { blocks, end: at + checksumBytes };
  }
  return { blocks, end: Number.POSITIVE_INFINITY };
}
