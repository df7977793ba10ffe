// Five characters for four bytes, as in Ascii85: 6 % shorter than base64. The digits run from "(" to "~". They leave out "<", so that the text
// can't end an HTML element, and "=", so that a search of a redacted report for "CN=" or "key=" has no chance hits.

const BASE = 85;
const FIRST_DIGIT = '('.charCodeAt(0);
const FIRST_SKIPPED = '<'.charCodeAt(0);
const SKIPPED_COUNT = '<='.length;

/** A last group of fewer than four bytes takes one character more than it has bytes. */
export function toBase85(bytes: Uint8Array): string {
  let text = '';
  for (let start = 0; start < bytes.length; start += 4) {
    let value = 0;
    for (let at = start; at < start + 4; at++) value = value * 256 + (bytes[at] ?? 0);
    const digits = Math.min(4, bytes.length - start) + 1;
    for (let place = 0; place < digits; place++) {
      const code = FIRST_DIGIT + (Math.floor(value / BASE ** (4 - place)) % BASE);
      text += String.fromCharCode(code < FIRST_SKIPPED ? code : code + SKIPPED_COUNT);
    }
  }
  return text;
}

/** Reads what `toBase85` wrote. Other text is not checked. */
export function fromBase85(text: string): Uint8Array<ArrayBuffer> {
  const groups = Math.ceil(text.length / 5);
  const bytes = new DataView(new ArrayBuffer(groups * 4));
  for (let group = 0; group < groups; group++) {
    let value = 0;
    for (let at = group * 5; at < group * 5 + 5; at++) value = value * BASE + digitAt(text, at);
    bytes.setUint32(group * 4, value);
  }
  return new Uint8Array(bytes.buffer, 0, text.length - groups);
}

/** Past the end it is the highest digit, which restores the bytes of a short last group. */
function digitAt(text: string, at: number): number {
  if (at >= text.length) return BASE - 1;
  const code = text.charCodeAt(at);
  return (code < FIRST_SKIPPED ? code : code - SKIPPED_COUNT) - FIRST_DIGIT;
}
