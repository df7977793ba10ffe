import { viewOf } from './bytes.ts';

/** CRC-32C (RFC 3720, appendix B.4), whose polynomial is reflected here. */
const POLYNOMIAL = 0x82f63b78;
const STRIDE = 16;
/** Below this length, making a DataView costs more than it saves. */
const MIN_SLICED_BYTES = 128;

/** Entry `256 * n + byte` is the CRC of that byte followed by `n` zero bytes ("slicing": Kounavis and Berry, 2005). */
const TABLE = new Int32Array(256 * STRIDE);
for (let i = 0; i < TABLE.length; i++) {
  let value = i < 256 ? i : (TABLE[i - 256] as number);
  for (let bit = 0; bit < 8; bit++) value = (value & 1) === 0 ? value >>> 1 : POLYNOMIAL ^ (value >>> 1);
  TABLE[i] = value;
}

/** The checksum of `bytes[start, end)`, 0 to 4,294,967,295. */
export function crc32c(bytes: Uint8Array, start: number, end: number): number {
  let crc = -1;
  let at = start;
  if (end - start >= MIN_SLICED_BYTES) {
    const view = viewOf(bytes);
    for (; at + STRIDE <= end; at += STRIDE) {
      const rest = slice(view.getInt32(at + 4, true), 8) ^ slice(view.getInt32(at + 8, true), 4) ^ slice(view.getInt32(at + 12, true), 0);
      crc = slice(crc ^ view.getInt32(at, true), 12) ^ rest;
    }
  }
  for (; at < end; at++) crc = (TABLE[(crc ^ (bytes[at] as number)) & 0xff] as number) ^ (crc >>> 8);
  return ~crc >>> 0;
}

/** The CRC of a little-endian word followed by `zeros` zero bytes. */
function slice(word: number, zeros: number): number {
  const row = 256 * zeros;
  return (
    (TABLE[row + 768 + (word & 0xff)] as number) ^
    (TABLE[row + 512 + ((word >>> 8) & 0xff)] as number) ^
    (TABLE[row + 256 + ((word >>> 16) & 0xff)] as number) ^
    (TABLE[row + (word >>> 24)] as number)
  );
}
