import type { StructValue } from '../values.ts';
import { BatchSplit } from './batch-split.ts';
import { type BatchDecoders, RecordBatch } from './record-batch.ts';

/** Receives a problem with records, and the offset of their batch in the frame. */
export type ReportRecords = (problem: string, offset: number) => void;

/** A field of type `records`: the batches in `bytes[start, end)`. */
export class RecordsField {
  /** The name of the records' topic; null if it isn't known. */
  readonly topic: string | null;
  /** The size of a truncated last batch, which brokers send at the fetch size limit. Set when {@link batches} has ended. */
  partialBytes = 0;
  /** Why the bytes after the last batch are not a batch. Set when {@link batches} has ended. */
  error: string | null = null;
  /** Called for each batch that can't be read to its end, and for bytes that are not a batch. */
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

  /** Whether the first batch is complete and has a valid CRC. */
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
  /** The JSON members that follow the field's batches. Valid after {@link batches} has ended. */
  get tail(): StructValue | null {
    if (this.error !== null) return { recordsError: this.error };
    return this.partialBytes === 0 ? null : { partialBatchBytes: this.partialBytes };
  }
}
