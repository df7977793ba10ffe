import { int32 } from '../../../base/wire/bytes.ts';
import { batchProblem, LOG_OVERHEAD, MAGIC_OFFSET } from '../../schema/batch-layout.ts';

/** Splits a records field into batches, as `ByteBufferLogInputStream` does. */
export class BatchSplit {
  /** The current batch is `bytes[start, end)`. After the last batch, `start` is where the remaining bytes begin. */
  start: number;
  end: number;
  /** Why the remaining bytes are not a batch; null if there are none, or the last batch is merely truncated. */
  error: string | null = null;
  readonly #bytes: Uint8Array;
  readonly #until: number;

  constructor(bytes: Uint8Array, start: number, until: number) {
    this.#bytes = bytes;
    this.start = start;
    this.end = start;
    this.#until = until;
  }

  next(): boolean {
    const bytes = this.#bytes;
    const start = this.end;
    this.start = start;
    if (start + LOG_OVERHEAD > this.#until) return false;
    const size = int32(bytes, start + LOG_OVERHEAD - 4);
    const magic = start + MAGIC_OFFSET < this.#until ? (bytes[start + MAGIC_OFFSET] as number) : 0;
    this.error = batchProblem(magic, size);
    if (this.error !== null || start + LOG_OVERHEAD + size > this.#until) return false;
    this.end = start + LOG_OVERHEAD + size;
    return true;
  }
}
