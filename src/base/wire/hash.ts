const PRIME_LOW = 0x1b3;
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/**
 * FNV-1a with 64 bits (draft-eastlake-fnv) of an ASCII text, as 16 hexadecimal digits. Each exchange needs one for its id, and
 * `@sindresorhus/fnv1a` takes 20 times as long.
 */
export function fnv1a64(text: string): string {
  let high = 0xcbf29ce4 | 0;
  let low = 0x84222325 | 0;
  for (let at = 0; at < text.length; at++) {
    low ^= text.charCodeAt(at);
    // The prime is 2^40 + 0x1b3. Multiplying by halves keeps the carry within int32.
    const carry = ((low >>> 16) * PRIME_LOW + (((low & 0xffff) * PRIME_LOW) >>> 16)) >>> 16;
    high = (Math.imul(high, PRIME_LOW) + carry + (low << 8)) | 0;
    low = Math.imul(low, PRIME_LOW);
  }
  return hex(high) + hex(low);
}

function hex(word: number): string {
  return `${HEX[word >>> 24]}${HEX[(word >>> 16) & 0xff]}${HEX[(word >>> 8) & 0xff]}${HEX[word & 0xff]}`;
}
