import { int16, int32, int64 } from '../../../base/wire/bytes.ts';
import {
  Attribute,
  batchProblem,
  countedBytes,
  isRedactedAt,
  LENGTH_OFFSET,
  LOG_OVERHEAD,
  MAGIC_OFFSET,
  MARKER_BYTES,
  MESSAGE_ATTRIBUTES_OFFSET,
  MESSAGE_HEADER_BYTES,
  REDACTED_MARK,
} from '../../schema/batch-layout.ts';
import { MAGIC } from '../../schema/record-batch.ts';
import { contentBytes } from '../content.ts';
import type { Decoded } from '../decoded.ts';
import { auxAt, NO_ENTRY } from '../walk.ts';
import { wrappedMessages } from './legacy-wrapper.ts';
import { unpack } from './unpack.ts';

/** Offsets in a batch header (`DefaultRecordBatch.java`). */
const At = {
  leaderEpoch: 12,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  count: 57,
};
const MESSAGE_TIMESTAMP_OFFSET = 18;
/** The type in the key of a transaction marker, which follows five fields of one byte and the key's version (`ControlRecordType`). */
const MARKER_TYPE_OFFSET = 68;
const ABORT = 0;

/** Totals over the complete batches of a records field. Values that aren't available are -1. */
export interface Batches {
  /** The numbers of batches and of records, excluding transaction markers. */
  count: number;
  records: number;
  /** Size on the wire, including transaction markers. */
  bytes: number;
  firstOffset: number;
  nextOffset: number;
  firstLeaderEpoch: number;
  /** Of the last batch. */
  leaderEpoch: number;
  /** A bit for each code of `compressionTypes`. */
  codecs: number;
  /** Of the last batch that is no marker; null for message format 0, which has no timestamps. */
  isLogAppendTime: boolean | null;
  /** The CRC and the latest timestamp of the first batch. */
  checksum: number;
  maxTimestamp: number;
  /** The lowest {@link BatchHeaders.oldestTimestamp}. It is set only for responses. */
  oldestTimestamp: number;
  /** This and the next four members are set only for Produce, which has one batch per partition (`ProduceRequest.validateRecords`). */
  magic: number;
  baseTimestamp: number;
  producerId: number;
  producerEpoch: number;
  baseSequence: number;
  /** Why a batch couldn't be counted; null if all were. */
  problem: string | null;
}

const NO_BATCHES = noBatches();
const CUT = 'a batch is cut off';

/** Whether a field ends inside a batch although it must not, as in a Produce request whose BatchLength is wrong. */
export function hasPartialBatch({ problem }: Batches): boolean {
  return problem === CUT;
}

/** Sums the records field at a tape entry. `isScanned`: the frame has `omittedBytes`, so the field holds only batch headers. */
export function batchesAt(message: Decoded | null, entry: number, isScanned: boolean): Batches {
  if (message === null || entry === NO_ENTRY) return NO_BATCHES;
  const isProduced = message.plan.side === 'request';
  const length = contentBytes(message, entry);
  if (length === 0) return NO_BATCHES;
  const start = message.origin + auxAt(message, entry);
  const batch = new BatchHeaders(message.bytes, start, start + length, isScanned);
  const sum = noBatches();
  while (batch.next()) {
    if (sum.bytes === 0) {
      sum.firstOffset = batch.baseOffset;
      sum.firstLeaderEpoch = batch.leaderEpoch;
      sum.checksum = batch.checksum;
      sum.maxTimestamp = batch.maxTimestamp;
    }
    if (sum.bytes === 0 && isProduced) {
      sum.magic = batch.magic;
      sum.baseTimestamp = batch.baseTimestamp;
      sum.producerId = batch.producerId;
      sum.producerEpoch = batch.producerEpoch;
      sum.baseSequence = batch.baseSequence;
    }
    sum.bytes += batch.bytes;
    sum.nextOffset = batch.lastOffset + 1;
    sum.leaderEpoch = batch.leaderEpoch;
    if (batch.isControl) continue;
    sum.count++;
    sum.isLogAppendTime = batch.magic === 0 ? null : batch.isLogAppendTime;
    sum.records += batch.records;
    sum.codecs |= 1 << batch.codec;
    if (!isProduced && batch.records > 0) sum.oldestTimestamp = olderOf(sum.oldestTimestamp, batch.oldestTimestamp);
  }
  sum.problem = batch.problem ?? (isProduced && batch.isPartial ? CUT : null);
  return sum;
}

/** A negative timestamp means that there is none. */
function olderOf(one: number, other: number): number {
  return one < 0 || other < 0 ? Math.max(one, other) : Math.min(one, other);
}

/** A cursor over the records field at a tape entry. */
export function headersAt(message: Decoded, entry: number, isScanned: boolean): BatchHeaders {
  const start = message.origin + auxAt(message, entry);
  return new BatchHeaders(message.bytes, start, start + contentBytes(message, entry), isScanned);
}

export function noBatches(): Batches {
  return {
    count: 0,
    records: 0,
    bytes: 0,
    firstOffset: -1,
    nextOffset: -1,
    firstLeaderEpoch: -1,
    leaderEpoch: -1,
    codecs: 0,
    isLogAppendTime: null,
    magic: -1,
    maxTimestamp: -1,
    oldestTimestamp: -1,
    baseTimestamp: -1,
    producerId: -1,
    producerEpoch: -1,
    baseSequence: -1,
    checksum: -1,
    problem: null,
  };
}

/**
 * A cursor over the batch headers of a records field, which it borrows: `while (batches.next())`. Fields that message formats 0 and 1 lack
 * are -1.
 */
export class BatchHeaders {
  /** The size of the whole current batch on the wire. */
  bytes = 0;
  records = 0;
  /** Why some batch was not counted; known when {@link next} has returned false. */
  problem: string | null = null;
  #at = 0;
  #next: number;
  #magic = MAGIC;
  #attributes = 0;
  /** The offset of the first record in a message of format 0 or 1. */
  #legacyBaseOffset = 0;
  readonly #field: Uint8Array;
  readonly #end: number;
  readonly #isScanned: boolean;

  /** The field's content is `field[start, end)`. `isScanned`: the frame has `omittedBytes`, so the field holds only batch headers. */
  constructor(field: Uint8Array, start: number, end: number, isScanned: boolean) {
    this.#field = field;
    this.#next = start;
    this.#end = end;
    this.#isScanned = isScanned;
  }

  /** Moves to the next batch that is complete and has a valid record count. */
  next(): boolean {
    const field = this.#field;
    for (let at = this.#next; at + MAGIC_OFFSET < this.#end; at = this.#next) {
      const length = int32(field, at + LENGTH_OFFSET);
      this.#magic = field[at + MAGIC_OFFSET] as number;
      const problem = batchProblem(this.#magic, length);
      this.problem ??= problem;
      this.bytes = LOG_OVERHEAD + length;
      const next = at + (this.#isScanned ? countedBytes(field, at, this.bytes) : this.bytes);
      if (problem !== null || next > this.#end) break;
      this.#at = at;
      this.#next = next;
      if (this.#magic === MAGIC ? this.#countBatch() : this.#countMessage()) return true;
    }
    return false;
  }

  /** The field ends inside a batch, as a Fetch response may at its size limit; known when {@link next} has returned false. */
  get isPartial(): boolean {
    return this.#next < this.#end;
  }

  get baseOffset(): number {
    return this.#magic === MAGIC ? this.#int64(0) : this.#legacyBaseOffset;
  }

  get lastOffset(): number {
    return this.#int64(0) + (this.#magic === MAGIC ? int32(this.#field, this.#at + At.lastOffsetDelta) : 0);
  }

  /** The version of the record format. */
  get magic(): number {
    return this.#magic;
  }

  get codec(): number {
    return this.#attributes & Attribute.codec;
  }

  get isControl(): boolean {
    return (this.#attributes & Attribute.control) !== 0;
  }

  /** Whether a transaction marker aborts or commits; null if only its header was kept, or if compaction has removed its record. */
  get isAbortMarker(): boolean | null {
    if (this.#isScanned || this.bytes !== MARKER_BYTES) return null;
    return int16(this.#field, this.#at + MARKER_TYPE_OFFSET) === ABORT;
  }

  get isLogAppendTime(): boolean {
    return (this.#attributes & Attribute.logAppendTime) !== 0;
  }

  /** Whether the header still has the producer's timestamps. Compaction changes them when it removes records or sets a delete horizon. */
  get hasCreateTimes(): boolean {
    return (
      (this.#attributes & (Attribute.logAppendTime | Attribute.deleteHorizon)) === 0 && this.records > this.lastOffset - this.baseOffset
    );
  }

  get leaderEpoch(): number {
    return this.#magic === MAGIC ? int32(this.#field, this.#at + At.leaderEpoch) : -1;
  }

  /** Milliseconds since 1970, by the producer's clock unless the topic has LogAppendTime. */
  get maxTimestamp(): number {
    if (this.#magic === 0) return -1;
    return this.#int64(this.#magic === MAGIC ? At.maxTimestamp : MESSAGE_TIMESTAMP_OFFSET);
  }

  get baseTimestamp(): number {
    return this.#magic === MAGIC ? this.#int64(At.baseTimestamp) : this.maxTimestamp;
  }

  /** The oldest timestamp that the header shows. With LogAppendTime, or after compaction, `baseTimestamp` may not be that of a record. */
  get oldestTimestamp(): number {
    return this.hasCreateTimes ? olderOf(this.baseTimestamp, this.maxTimestamp) : this.maxTimestamp;
  }

  get checksum(): number {
    return int32(this.#field, this.#at + (this.#magic === MAGIC ? MAGIC_OFFSET + 1 : LOG_OVERHEAD));
  }

  get producerId(): number {
    return this.#magic === MAGIC ? this.#int64(At.producerId) : -1;
  }

  get producerEpoch(): number {
    return this.#magic === MAGIC ? int16(this.#field, this.#at + At.producerEpoch) : -1;
  }

  get baseSequence(): number {
    return this.#magic === MAGIC ? int32(this.#field, this.#at + At.baseSequence) : -1;
  }

  #int64(offset: number): number {
    return int64(this.#field, this.#at + offset);
  }

  /** Reads the record count of a format 2 batch. After compaction a batch may have fewer records than offsets, but never more. */
  #countBatch(): boolean {
    this.#attributes = int16(this.#field, this.#at + At.attributes);
    this.records = int32(this.#field, this.#at + At.count);
    const offsets = int32(this.#field, this.#at + At.lastOffsetDelta) + 1;
    if (this.records >= 0 && this.records <= offsets) return true;
    this.problem ??= `a batch claims ${this.records} records in ${offsets} offsets`;
    return false;
  }

  /** Counts a message of format 0 or 1. A compressed message wraps other messages in its value, which must be decompressed. */
  #countMessage(): boolean {
    const field = this.#field;
    this.#attributes = (field[this.#at + MESSAGE_ATTRIBUTES_OFFSET] as number) & (Attribute.codec | Attribute.logAppendTime);
    const offset = this.#int64(0);
    this.records = 1;
    this.#legacyBaseOffset = offset;
    if (this.codec === 0) return true;
    const key = this.#at + (this.#magic === 0 ? MESSAGE_TIMESTAMP_OFFSET : MESSAGE_HEADER_BYTES);
    const value = Math.min(this.#next, key + 4 + Math.max(0, int32(field, key)) + 4);
    if (isRedactedAt(field, value, this.#next - 4)) {
      this.records = Math.max(0, int32(field, value + REDACTED_MARK.length));
      // Redaction keeps only the count, so the offsets are assumed to be consecutive.
      this.#legacyBaseOffset = Math.max(0, offset - this.records + 1);
      return true;
    }
    const { bytes, error } = unpack(this.codec, Buffer.from(field.buffer, field.byteOffset + value, this.#next - value));
    const { count, firstOffset, splitError } = wrappedMessages(this.#magic, offset, bytes, 0, bytes.length);
    this.records = count;
    this.#legacyBaseOffset = count === 0 ? offset + 1 : Number(firstOffset);
    this.problem ??= error ?? splitError;
    return error === null && splitError === null;
  }
}
