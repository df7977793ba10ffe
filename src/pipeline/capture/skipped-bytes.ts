/** At most this many bytes of a text are quoted in a diagnostic. */
const SHOWN_BYTES = 60;
/** Fewer bytes may look like text by chance. */
const LEAST_TEXT_BYTES = 8;

/** Classifies bytes between records, or after the last one, that are not a record. Only the beginning of a text is stored. */
export class SkippedBytes {
  length = 0;
  #zeros = true;
  #text = true;
  #beginning: number[] = [];

  add(byte: number): void {
    this.length++;
    this.#zeros &&= byte === 0;
    this.#text &&= byte < 0x80 && isTextByte(byte);
    if (this.#text && this.length <= SHOWN_BYTES) this.#beginning.push(byte);
  }

  addZeros(count: number): void {
    this.length += count;
    this.#text = false;
  }

  get isZeros(): boolean {
    return this.#zeros;
  }

  /** The bytes are text that a program wrote to the same file, such as the packet counts that tcpdump prints when it exits. */
  get isText(): boolean {
    return this.#text && this.length >= LEAST_TEXT_BYTES;
  }

  get beginning(): string {
    return quoted(Uint8Array.from(this.#beginning), this.length);
  }
}

/** True for any byte but a control character. White space and ESC, which starts a terminal's escape sequences, count as text. */
export function isTextByte(byte: number): boolean {
  return byte >= 0x20 || (byte >= 0x09 && byte <= 0x0d) || byte === 0x1b;
}

/** The text in quotes, on one line, and shortened to `SHOWN_BYTES`. */
export function quoted(text: Uint8Array, length = text.length): string {
  const line = Buffer.from(text.subarray(0, SHOWN_BYTES)).toString().trim().replace(/\s+/g, ' ');
  return `"${line}${length > SHOWN_BYTES ? '…' : ''}"`;
}
