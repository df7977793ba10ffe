import { MAX_TLS_RECORDS_BYTES } from '../../limits.ts';
import { MAX_BODY_BYTES, RECORD_HEADER_BYTES } from './record-keys.ts';

const FIRST_BYTES = 2048;
/** Most full-size buffers that are pooled for reuse, over all connections. */
const MAX_SPARE = 16;

/**
 * Buffers for records that span packets. A buffer grows with the bytes that arrive, not with the record's declared length, and is reused.
 */
export class RecordBuffers {
  readonly #spare: Buffer[] = [];
  /** Bytes of the buffers in use. */
  #used = 0;

  /**
   * Returns a buffer for `needed` bytes that begins with the first `held` bytes of `old`. Null if all connections together would exceed the
   * limit.
   */
  grown(old: Buffer | null, held: number, needed: number): Buffer | null {
    if (old !== null && old.length >= needed) return old;
    if (this.#used + needed > MAX_TLS_RECORDS_BYTES) return null;
    const buffer =
      this.#spare.pop() ?? Buffer.allocUnsafeSlow(Math.min(RECORD_HEADER_BYTES + MAX_BODY_BYTES, Math.max(FIRST_BYTES, 4 * needed)));
    this.#used += buffer.length;
    if (old !== null) {
      old.copy(buffer, 0, 0, held);
      this.release(old);
    }
    return buffer;
  }

  /** Returns a buffer that is no longer in use. */
  release(buffer: Buffer): void {
    this.#used -= buffer.length;
    if (buffer.length === RECORD_HEADER_BYTES + MAX_BODY_BYTES && this.#spare.length < MAX_SPARE) this.#spare.push(buffer);
  }
}
