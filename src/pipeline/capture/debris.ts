/** Bytes of a text that are shown of it. */
const SHOWN_BYTES = 60;
/** Fewer bytes may look like text by chance. */
const LEAST_TEXT_BYTES = 8;

/** Bytes between records, or behind the last one, that are none: what they are, without keeping them. */
export class Debris {
  length = 0;
  #zeros = true;
  #text = true;
  #beginning: number[] = [];

  pass(byte: number): void {
    this.length++;
    this.#zeros &&= byte === 0;
    this.#text &&= byte < 0x80 && isTextByte(byte);
    if (this.#text && this.length <= SHOWN_BYTES) this.#beginning.push(byte);
  }

  passZeros(count: number): void {
    this.length += count;
    this.#text = false;
  }

  get isZeros(): boolean {
    return this.#zeros;
  }

  /** What a program said into the same file, such as tcpdump's counts at its end. */
  get isText(): boolean {
    return this.#text && this.length >= LEAST_TEXT_BYTES;
  }

  get beginning(): string {
    return quoted(Uint8Array.from(this.#beginning), this.length);
  }
}

/** Not a control character, but for white space and the escapes of a terminal. */
export function isTextByte(byte: number): boolean {
  return byte >= 0x20 || (byte >= 0x09 && byte <= 0x0d) || byte === 0x1b;
}

/** The text in quotes, on one line and cut. */
export function quoted(text: Uint8Array, length = text.length): string {
  const line = Buffer.from(text.subarray(0, SHOWN_BYTES)).toString().trim().replace(/\s+/g, ' ');
  return `"${line}${length > SHOWN_BYTES ? '…' : ''}"`;
}
