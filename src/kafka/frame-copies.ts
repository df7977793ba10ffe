import { copyBytes } from '../wire/bytes.ts';

const MAX_REUSED_BYTES = 2048;
/** With what a typed array takes besides its bytes. */
const MAX_POOL_BYTES = 2 << 20;
const ARRAY_BYTES = 256;

/** Reuses the copies of small frames, since a new typed array takes a malloc and a finalizer: `npm run bench -- --only chatty`. */
export class FrameCopies {
  readonly #byLength = new Map<number, Uint8Array[]>();
  #bytes = 0;

  copy(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const copy = this.#byLength.get(end - start)?.pop();
    if (copy === undefined) return new Uint8Array(bytes.subarray(start, end));
    this.#bytes -= ARRAY_BYTES + copy.length;
    copyBytes(bytes, start, end, copy, 0);
    return copy;
  }

  /** Nobody reads the copy any more. */
  release(copy: Uint8Array): void {
    const { length } = copy;
    if (length > MAX_REUSED_BYTES) return;
    if (this.#bytes > MAX_POOL_BYTES) {
      this.#byLength.clear();
      this.#bytes = 0;
    }
    this.#bytes += ARRAY_BYTES + length;
    const same = this.#byLength.get(length);
    if (same === undefined) this.#byLength.set(length, [copy]);
    else same.push(copy);
  }
}
