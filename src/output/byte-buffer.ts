import { viewOf } from '../base/wire/bytes.ts';
import { OUTPUT_SPILL_BYTES } from '../limits.ts';

const FIRST_BYTES = 1 << 16;
/** Size that {@link ByteBuffer.clear} keeps; what a rare giant needed beyond it is given back. */
const KEPT_BYTES = 1 << 22;
/** From this length on `set` is faster than a loop, where it needs no view of a part made first; with one, from 64. */
const SET_FROM_BYTES = 24;
const SET_PART_FROM_BYTES = 64;

const MINUS = 0x2d;
const ZERO = 0x30;
const BILLION = 1e9;

/** ASCII text that is appended often, prepared for {@link ByteBuffer.literal}. */
export interface Literal {
  /** Eight bytes each, little-endian. ASCII never forms a NaN, whose bits a copy might change. */
  readonly words: readonly number[];
  readonly length: number;
}

export function literal(text: string): Literal {
  const count = Math.ceil(text.length / 8);
  const view = viewOf(Buffer.from(text.padEnd(8 * count), 'latin1'));
  return { words: Array.from({ length: count }, (_, i) => view.getFloat64(8 * i, true)), length: text.length };
}

/** Bytes that grow at their end: what an output is built in before it is written. */
export class ByteBuffer {
  private data: Buffer = Buffer.allocUnsafe(FIRST_BYTES);
  private words = viewOf(this.data);
  length = 0;
  /** How often it was cleared: whether something stands yet where it was added. */
  clears = 0;
  /** Writes what is there and clears it, so that no record has to fit into memory. Null where nobody does. */
  drain: (() => void) | null = null;

  /** To be called inside records that may be long, where nothing refers to places in what is there. */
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

  /** Makes room for `bytes` more, for a caller that writes from {@link length} on itself and raises that. Valid until the next call. */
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

  /** Text of ASCII alone; other characters lose their high bits. */
  ascii(text: string): void {
    if (this.length + text.length > this.data.length) this.reserve(text.length);
    const { data } = this;
    let at = this.length;
    for (let i = 0; i < text.length; i++) data[at++] = text.charCodeAt(i);
    this.length = at;
  }

  utf8(text: string): void {
    const bytes = Buffer.byteLength(text);
    if (this.length + bytes > this.data.length) this.reserve(bytes);
    this.length += this.data.write(text, this.length);
  }

  /** What was added since the last {@link clear}; borrowed until the next call of any other method. */
  view(): Uint8Array {
    return this.data.subarray(0, this.length);
  }

  clear(): void {
    this.length = 0;
    this.clears++;
    if (this.data.length > KEPT_BYTES) this.use(Buffer.allocUnsafe(FIRST_BYTES));
  }

  /** A value below a billion, which keeps the arithmetic in int32, padded with zeros to `width`. */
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
