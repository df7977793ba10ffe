import { viewOf } from '../base/wire/bytes.ts';
import { OUTPUT_SPILL_BYTES } from '../limits.ts';
import { ZERO } from './ascii.ts';

const FIRST_BYTES = 1 << 16;
/** {@link ByteBuffer.clear} keeps a buffer up to this size. It releases a larger one, which only a rare huge record needs. */
const KEPT_BYTES = 1 << 22;
/** The lengths from which `set` is faster than a loop: for a whole array, and for a part, which needs a `subarray` first. */
const SET_FROM_BYTES = 24;
const SET_PART_FROM_BYTES = 64;

/** A UTF-16 code unit takes at most this many bytes in UTF-8. */
const MAX_UTF8_BYTES_PER_UNIT = 3;

const MINUS = 0x2d;
const BILLION = 1e9;

/** ASCII text that is appended often, prepared for {@link ByteBuffer.literal}. */
export interface Literal {
  /** The text as little-endian float64 values of eight bytes each. ASCII never forms a NaN, whose bits could change when copied. */
  readonly words: readonly number[];
  readonly length: number;
}

export function literal(text: string): Literal {
  const count = Math.ceil(text.length / 8);
  const view = viewOf(Buffer.from(text.padEnd(8 * count), 'latin1'));
  return { words: Array.from({ length: count }, (_, i) => view.getFloat64(8 * i, true)), length: text.length };
}

/** A growable byte buffer in which output is built before it is written. */
export class ByteBuffer {
  private data: Buffer = Buffer.allocUnsafe(FIRST_BYTES);
  private words = viewOf(this.data);
  length = 0;
  /** Counts the calls of `clear`, so that a caller can check whether a saved position is still valid. */
  clears = 0;
  /** Writes out and clears the buffer, so that a record need not fit into memory. Null if the buffer has no writer. */
  drain: (() => void) | null = null;

  /** Drains the buffer if it is large. Call this inside long records, at points where no saved position in the buffer is still needed. */
  spill(): void {
    if (this.length >= OUTPUT_SPILL_BYTES && this.drain !== null) this.drain();
  }

  byte(value: number): void {
    if (this.length === this.data.length) this.reserve(1);
    this.data[this.length++] = value;
  }

  /** Copies `bytes[start, end)`. */
  bytes(bytes: Uint8Array, start: number, end: number): void {
    if (this.length + end - start > this.data.length) this.reserve(end - start);
    const { data } = this;
    let at = this.length;
    if (end - start >= SET_PART_FROM_BYTES) data.set(bytes.subarray(start, end), at);
    else for (let i = start; i < end; i++) data[at++] = bytes[i] as number;
    this.length += end - start;
  }

  /**
   * Reserves `bytes` more bytes and returns the backing array, which is valid until the next call. The caller writes from {@link length}
   * on, and then advances `length`.
   */
  room(bytes: number): Uint8Array {
    if (this.length + bytes > this.data.length) this.reserve(bytes);
    return this.data;
  }

  /** Copies all of `bytes`. */
  all(bytes: Uint8Array): void {
    const { length } = bytes;
    if (this.length + length > this.data.length) this.reserve(length);
    const { data } = this;
    let at = this.length;
    if (length >= SET_FROM_BYTES) data.set(bytes, at);
    else for (let i = 0; i < length; i++) data[at++] = bytes[i] as number;
    this.length += length;
  }

  literal({ words, length }: Literal): void {
    const at = this.length;
    if (at + length + 8 > this.data.length) this.reserve(length + 8);
    const target = this.words;
    for (let i = 0; i < words.length; i++) target.setFloat64(at + 8 * i, words[i] as number, true);
    this.length = at + length;
  }

  /** A safe integer or a bigint, in decimal. */
  integer(value: number | bigint): void {
    if (typeof value === 'bigint') {
      this.ascii(String(value));
      return;
    }
    if (value < 0) this.byte(MINUS);
    const size = Math.abs(value);
    if (size < BILLION) this.digits(size | 0, 1);
    else {
      const billions = Math.floor(size / BILLION);
      this.digits(billions | 0, 1);
      this.digits((size - billions * BILLION) | 0, 9);
    }
  }

  /** Appends ASCII text. Other characters would lose their high bits. */
  ascii(text: string): void {
    if (this.length + text.length > this.data.length) this.reserve(text.length);
    const { data } = this;
    let at = this.length;
    for (let i = 0; i < text.length; i++) data[at++] = text.charCodeAt(i);
    this.length = at;
  }

  utf8(text: string): void {
    const mayOverflow = this.length + MAX_UTF8_BYTES_PER_UNIT * text.length > this.data.length;
    if (mayOverflow) this.room(Buffer.byteLength(text));
    this.length += this.data.write(text, this.length);
  }

  /** The bytes added since the last {@link clear}. Valid only until the next call of any other method. */
  view(): Uint8Array {
    return this.data.subarray(0, this.length);
  }

  clear(): void {
    this.length = 0;
    this.clears++;
    if (this.data.length > KEPT_BYTES) this.use(Buffer.allocUnsafe(FIRST_BYTES));
  }

  /** Appends `value`, zero-padded to `width`. It must be below a billion, which keeps the arithmetic in int32. */
  private digits(value: number, width: number): void {
    let count = 1;
    for (let power = 10; power <= value; power *= 10) count++;
    count = Math.max(count, width);
    const data = this.room(count);
    const start = this.length;
    for (let at = start + count - 1, rest = value; at >= start; at--) {
      const tenth = (rest / 10) | 0;
      data[at] = ZERO + rest - 10 * tenth;
      rest = tenth;
    }
    this.length = start + count;
  }

  private reserve(bytes: number): void {
    const grown = Buffer.allocUnsafe(Math.max(2 * this.data.length, this.length + bytes));
    grown.set(this.data.subarray(0, this.length));
    this.use(grown);
  }

  private use(data: Buffer): void {
    this.data = data;
    this.words = viewOf(data);
  }
}
