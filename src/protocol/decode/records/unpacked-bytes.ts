import { viewOf } from '../../../base/wire/bytes.ts';
import { MAX_UNPACKED_BATCH_BYTES } from '../../../limits.ts';

const FIRST_BYTES = 1 << 16;
/** A buffer that one batch grew beyond this is not kept for the next. */
const KEPT_BYTES = 1 << 22;
/** From this length on, a native copy is faster than a loop. */
const LONG_COPY_BYTES = 128;
/** Short copies move this many bytes at a time, so they read and write past their end. */
const STRIDE = 8;

/** The compressed data are corrupt, or decompress to more than the limit. */
export class UnpackError extends Error {}

/** The output buffer of a codec, reused from batch to batch. It grows on demand, up to {@link MAX_UNPACKED_BATCH_BYTES}. */
export class UnpackedBytes {
  #data: Buffer = Buffer.allocUnsafe(FIRST_BYTES);
  #view = viewOf(this.#data);
  #length = 0;
  #input = this.#data;
  #inputView = this.#view;

  /** The output so far. Valid until the next write. */
  get bytes(): Buffer {
    return this.#data.subarray(0, this.#length);
  }

  /** Starts over with the compressed bytes of another batch. */
  begin(input: Buffer): void {
    if (this.#data.length > KEPT_BYTES) this.#use(Buffer.allocUnsafe(FIRST_BYTES));
    this.#length = 0;
    this.#input = input;
    this.#inputView = viewOf(input);
  }

  /** Uses these bytes as the output, without copying them. */
  takeOver(bytes: Buffer): void {
    this.#use(bytes);
    this.#length = bytes.length;
  }

  /** Discards the output after its first `length` bytes. */
  truncate(length: number): void {
    this.#length = length;
  }

  append(bytes: Uint8Array): void {
    const to = this.#extend(bytes.length);
    this.#data.set(bytes, to);
  }

  /** Appends `[start, end)` of the input. */
  literals(start: number, end: number): void {
    if (end - start < LONG_COPY_BYTES && end + STRIDE <= this.#input.length) {
      const to = this.#extend(end - start);
      copy(this.#inputView, start, this.#view, to, end - start);
    } else if (end <= this.#input.length) this.append(this.#input.subarray(start, end));
    else throw new UnpackError('the compressed data end too early');
  }

  /** Appends `length` bytes, copied from `distance` bytes before the end of the output. If `length` exceeds `distance`, they repeat. */
  repeat(distance: number, length: number): void {
    if (distance === 0 || distance > this.#length) throw new UnpackError('the compressed data refer to bytes before their beginning');
    const to = this.#extend(length);
    const from = to - distance;
    const data = this.#data;
    if (length >= LONG_COPY_BYTES && distance >= length) data.copyWithin(to, from, from + length);
    else if (distance >= STRIDE) copy(this.#view, from, this.#view, to, length);
    else for (let i = 0; i < length; i++) data[to + i] = data[from + i] as number;
  }

  /** Adds `bytes` to the length, and returns where they start. */
  #extend(bytes: number): number {
    const start = this.#length;
    if (start + bytes + STRIDE > this.#data.length) this.#grow(start + bytes);
    this.#length = start + bytes;
    return start;
  }

  #grow(needed: number): void {
    if (needed > MAX_UNPACKED_BATCH_BYTES) throw new UnpackError(`more than ${MAX_UNPACKED_BATCH_BYTES} bytes when unpacked`);
    const grown = Buffer.allocUnsafe(Math.min(MAX_UNPACKED_BATCH_BYTES, Math.max(2 * this.#data.length, needed)) + STRIDE);
    grown.set(this.bytes);
    this.#use(grown);
  }

  #use(data: Buffer): void {
    this.#data = data;
    this.#view = viewOf(data);
  }
}

function copy(source: DataView, from: number, target: DataView, to: number, length: number): void {
  let i = 0;
  do {
    target.setInt32(to + i, source.getInt32(from + i, true), true);
    target.setInt32(to + i + 4, source.getInt32(from + i + 4, true), true);
    i += STRIDE;
  } while (i < length);
}
