import type { StructValue } from '../values.ts';
import { BatchSplit } from './batch-split.ts';
import { type BatchDecoders, RecordBatch } from './record-batch.ts';

/** Takes what is wrong with records, and the offset of their batch. */
export type ReportRecords = (problem: string, offset: number) => void;

/** A field of records: the batches that stand in `bytes[start, end)`. */
export class RecordsField {
  /** The topic that they are of; null where it isn't known. */
  readonly topic: string | null;
  /** Bytes of a last batch that is cut off, as brokers do at the fetch size limit; known behind the batches. */
  partialBytes = 0;
  /** Why what follows the batches is none; known behind them. */
  error: string | null = null;
  /** Told of each batch that can't be read to its end, and of what is none. */
  readonly #report: ReportRecords;
  readonly #decoders: BatchDecoders;
  readonly #bytes: Uint8Array;
  readonly #origin: number;
  readonly #start: number;
  readonly #end: number;

  /** Offsets count from `origin`. */
  constructor(
    topic: string | null,
    report: ReportRecords,
    decoders: BatchDecoders,
    bytes: Uint8Array,
    origin: number,
    start: number,
    end: number,
  ) {
    this.topic = topic;
    this.#report = report;
    this.#decoders = decoders;
    this.#bytes = bytes;
    this.#origin = origin;
    this.#start = start;
    this.#end = end;
  }

  /** Whether the first batch is whole and has the checksum that it says. */
  get beginsWithBatch(): boolean {
    for (const batch of this.batches()) return batch.isChecksumValid;
    return false;
  }

  /** Each batch is valid until the next one. */
  *batches(): Generator<RecordBatch, void> {
    const split = new BatchSplit(this.#bytes, this.#start, this.#end);
    while (split.next()) {
      const batch = new RecordBatch(this.#decoders, this.#bytes, this.#origin, split.start, split.end, split.end === this.#end);
      yield batch;
      if (batch.error !== null) this.#report(batch.error, split.start - this.#origin);
    }
    if (split.error !== null) this.#report(split.error, split.start - this.#origin);
    this.error = split.error;
    this.partialBytes = this.#end - split.start;
  }
  /** The members that stand behind its batches in JSON; known behind them. */
  get tail(): StructValue | null {
    if (this.error !== null) return { recordsError: this.error };
    return this.partialBytes === 0 ? null : { partialBatchBytes: this.partialBytes };
  }
}
