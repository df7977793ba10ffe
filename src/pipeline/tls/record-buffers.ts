import { MAX_TLS_RECORDS_BYTES } from '../../limits.ts';
import { HEAD_BYTES, MAX_BODY_BYTES } from './record-keys.ts';

const FIRST_BYTES = 2048;
/** Buffers for whole records that wait to be used again, over all connections. */
const MAX_SPARE = 16;

/** Memory for records that come in parts. It grows as their bytes arrive, whatever their length claims, and is used again. */
export class RecordBuffers {
  readonly #spare: Buffer[] = [];
  /** Bytes of the buffers in use. */
  #used = 0;

  /** A buffer with room for `needed` bytes, and with the first `held` ones of `old`; null where all connections together use too much. */
  grown(old: Buffer | null, held: number, needed: number): Buffer | null {
    if (old !== null && old.length >= needed) return old;
    if (this.#used + needed > MAX_TLS_RECORDS_BYTES) return null;
    const buffer = this.#spare.pop() ?? Buffer.allocUnsafeSlow(Math.min(HEAD_BYTES + MAX_BODY_BYTES, Math.max(FIRST_BYTES, 4 * needed)));
    this.#used += buffer.length;
    if (old !== null) {
      old.copy(buffer, 0, 0, held);
      this.giveBack(old);
    }
    return buffer;
  }

  /** Nobody needs it any more. */
  giveBack(buffer: Buffer): void {
    this.#used -= buffer.length;
    if (buffer.length === HEAD_BYTES + MAX_BODY_BYTES && this.#spare.length < MAX_SPARE) this.#spare.push(buffer);
  }
}
