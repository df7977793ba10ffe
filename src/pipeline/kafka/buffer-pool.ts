/** Smaller buffers are cheap to allocate and to collect, so they aren't pooled. */
const MIN_BYTES = 512;
const MAX_BYTES = 4 << 20;
const MAX_BUFFERS = 64;

/**
 * A pool of freed buffers. Without it, garbage of several times the live memory piles up before it is collected
 * (`test/hostile/worst-captures.ts`, cases undecided-long and frames).
 */
export class BufferPool {
  readonly #free: Uint8Array[] = [];
  #bytes = 0;

  /** A buffer of `length` bytes, or up to twice as many. It is not zeroed. */
  take(length: number): Uint8Array {
    let at = length < MIN_BYTES ? -1 : this.#free.length - 1;
    while (at >= 0 && !fits(this.#free[at] as Uint8Array, length)) at--;
    if (at < 0) return new Uint8Array(length);
    const found = (at === this.#free.length - 1 ? this.#free.pop() : this.#free.splice(at, 1)[0]) as Uint8Array;
    this.#bytes -= found.length;
    return found;
  }

  /** Returns a buffer to the pool. The caller must not use it afterwards. */
  give(buffer: Uint8Array): void {
    if (buffer.length < MIN_BYTES || buffer.length > MAX_BYTES) return;
    this.#free.push(buffer);
    this.#bytes += buffer.length;
    while (this.#bytes > MAX_BYTES || this.#free.length > MAX_BUFFERS) this.#bytes -= this.#free.shift()?.length ?? 0;
  }
}

function fits(spare: Uint8Array, length: number): boolean {
  return spare.length >= length && spare.length <= 2 * length;
}
