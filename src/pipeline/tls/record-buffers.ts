import { MAX_TLS_RECORDS_BYTES } from '../../limits.ts';
import { MAX_BODY_BYTES, RECORD_HEADER_BYTES } from './record-keys.ts';

const FIRST_BYTES = 2048;
/** So much of each buffer is not counted, so that every connection has room for a small record however many there are. */
const UNCOUNTED_BYTES = 8192;
/** Most full-size buffers that are pooled for reuse, over all connections. */
const MAX_SPARE = 16;

/**
 * Buffers for records that span packets. A buffer grows with the bytes that arrive, not with the record's declared length, and is reused.
 */
export class RecordBuffers {
  readonly #spare: Buffer[] = [];
  /** The counted bytes of the buffers in use. */
  #used = 0;

  /**
   * Returns a buffer for `needed` bytes that begins with the first `held` bytes of `old`. Null if all connections together would exceed the
   * limit.
   */
  grown(old: Buffer | null, held: number, needed: number): Buffer | null {
    if (old !== null && old.length >= needed) return old;
    const isFull = this.#used >= MAX_TLS_RECORDS_BYTES;
    if (isFull && needed > UNCOUNTED_BYTES) return null;
    const length = Math.min(RECORD_HEADER_BYTES + MAX_BODY_BYTES, Math.max(FIRST_BYTES, 4 * needed));
    const buffer = isFull ? Buffer.allocUnsafeSlow(UNCOUNTED_BYTES) : (this.#spare.pop() ?? Buffer.allocUnsafeSlow(length));
    this.#used += countedBytes(buffer);
    if (old !== null) {
      old.copy(buffer, 0, 0, held);
      this.release(old);
    }
    return buffer;
  }

  /** Returns a buffer that is no longer in use. */
  release(buffer: Buffer): void {
    this.#used -= countedBytes(buffer);
    if (buffer.length === RECORD_HEADER_BYTES + MAX_BODY_BYTES && this.#spare.length < MAX_SPARE) this.#spare.push(buffer);
  }
}

function countedBytes(buffer: Buffer): number {
  return Math.max(0, buffer.length - UNCOUNTED_BYTES);
}
