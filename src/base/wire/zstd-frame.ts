// The header of a Zstandard frame and of its blocks (RFC 8878, section 3.1).

export const FRAME_MAGIC = 0xfd2fb528;
/** The offset of the frame header descriptor, and its bit that says that the frame ends with a checksum. */
export const DESCRIPTOR_OFFSET = 4;
export const CHECKSUM_FLAG = 0x04;
export const CHECKSUM_BYTES = 4;
export const MAX_BLOCK_BYTES = 1 << 17;
export const RLE_BLOCK = 1;

/** A skippable frame has its magic number, a 32-bit length, and that many bytes. */
export function isSkippableMagic(magic: number): boolean {
  return (magic & 0xfffffff0) === 0x184d2a50;
}
