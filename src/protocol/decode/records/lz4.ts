import { UnpackError, type UnpackedBytes } from './unpacked-bytes.ts';

const FRAME_MAGIC = 0x184d2204;
const BLOCK_CHECKSUMS = 0x10;
const CONTENT_SIZE = 0x08;
const DICTIONARY_ID = 0x01;
/** Magic number, flags, block size, and the checksum of the header. */
const HEADER_BYTES = 7;
/** Flag in a block's size: the block is stored uncompressed. */
const UNCOMPRESSED_BLOCK = 0x80000000;
const MIN_MATCH_BYTES = 4;
/** A length of 15 continues in the bytes that follow, up to one that isn't 255. */
const CONTINUED = 15;

/**
 * Decompresses an LZ4 frame (lz4_Frame_format.md 1.6.4). Its checksums are ignored: the batch has its own CRC, and old clients wrote
 * incorrect ones (KAFKA-3160).
 */
export function unpackLz4(bytes: Buffer, into: UnpackedBytes): void {
  if (bytes.length < HEADER_BYTES || bytes.readUInt32LE(0) !== FRAME_MAGIC) throw new UnpackError('no LZ4 frame');
  const flags = bytes[4] as number;
  let at = HEADER_BYTES + ((flags & CONTENT_SIZE) === 0 ? 0 : 8) + ((flags & DICTIONARY_ID) === 0 ? 0 : 4);
  for (;;) {
    if (at + 4 > bytes.length) throw new UnpackError('the LZ4 frame ends too early');
    const word = bytes.readUInt32LE(at);
    if (word === 0) return;
    const start = at + 4;
    const end = start + (word % UNCOMPRESSED_BLOCK);
    if (word >= UNCOMPRESSED_BLOCK) into.literals(start, end);
    else unpackBlock(bytes, start, end, into);
    at = end + ((flags & BLOCK_CHECKSUMS) === 0 ? 0 : 4);
  }
}

/** A block is a sequence of literals and of matches that refer to earlier output (lz4_Block_format.md). */
function unpackBlock(bytes: Buffer, start: number, end: number, into: UnpackedBytes): void {
  if (end > bytes.length) throw new UnpackError('an LZ4 block ends too early');
  let at = start;
  while (at < end) {
    const token = bytes[at++] as number;
    let literals = token >> 4;
    for (let more = literals === CONTINUED; more; more = bytes[at++] === 255) literals += lengthByte(bytes, at, end);
    if (at + literals > end) throw new UnpackError('literals of an LZ4 block end too early');
    into.literals(at, at + literals);
    at += literals;
    if (at === end) return;
    if (at + 2 > end) throw new UnpackError('an LZ4 block ends in a match');
    const distance = (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
    at += 2;
    let length = token & 15;
    for (let more = length === CONTINUED; more; more = bytes[at++] === 255) length += lengthByte(bytes, at, end);
    into.repeat(distance, length + MIN_MATCH_BYTES);
  }
}

function lengthByte(bytes: Buffer, at: number, end: number): number {
  if (at >= end) throw new UnpackError('an LZ4 block ends in a length');
  return bytes[at] as number;
}
