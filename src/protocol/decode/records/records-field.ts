import { pluralizeRaw } from '../../../base/text/quantities.ts';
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
  #endsInBatch = false;
  readonly #isProduced: boolean;
  readonly #origin: number;
  readonly #start: number;
  readonly #end: number;

  /** Offsets count from `origin`. */
  constructor(
    topic: string | null,
    isProduced: boolean,
    report: ReportRecords,
    decoders: BatchDecoders,
    bytes: Uint8Array,
    origin: number,
    start: number,
    end: number,
  ) {
    this.topic = topic;
    this.#isProduced = isProduced;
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
    this.partialBytes = this.#end - split.start;
    this.#endsInBatch = split.error === null && this.partialBytes > 0;
    this.error = split.error ?? this.#partialBatchError();
    if (this.error !== null) this.#report(this.error, split.start - this.#origin);
  }

  /** A broker cuts the last batch at the size limit of a Fetch, but a producer must send whole batches. */
  #partialBatchError(): string | null {
    if (!this.#isProduced || !this.#endsInBatch) return null;
    return `a batch is cut off after ${pluralizeRaw(this.partialBytes, 'byte')}, so a BatchLength is probably wrong`;
  }

  /** The JSON members that follow the field's batches. Valid after {@link batches} has ended. */
  get tail(): StructValue | null {
    const partial = this.#endsInBatch ? { partialBatchBytes: this.partialBytes } : null;
    return this.error === null ? partial : { ...partial, recordsError: this.error };
  }
}
