// This folder reads the record batches in a `records` field.
//
// - `records-field.ts` and `batch-split.ts` split a field into batches, and this file reads one batch and its records.
// - `batch-headers.ts` reads only the headers, for counting; `skipped-batches.ts` finds markers and aborted batches; `resends.ts` finds
//   retries. `fetch-offsets.ts` finds the offset before which a consumer drops the records of a response.
// - `legacy-wrapper.ts` computes the offsets in compressed messages of formats 0 and 1.
// - `internal-records.ts` decodes the records that Kafka itself writes; `logged-configs.ts` finds config changes among them.
// - `record-values.ts` converts batches and records to JSON. `wrong-checksums.ts` describes wrong CRCs, for `decode`.
// - `batch-memo.ts` ensures that a batch which followers and consumers fetch again is checked and decompressed only once.
// - `unpack.ts` decompresses: gzip and zstd with Node's zlib, and the start of a damaged zstd frame with fzstd. `lz4.ts` and
//   `snappy.ts` are our own code, because the packages lz4js and snappyjs loop forever on some damaged input
//   (test/protocol/decode/records/codecs.slow.test.ts has five such inputs for snappyjs), and accept truncated data without an error.

import { crc32 } from '../../../base/platform/zlib.ts';
import { uint32 } from '../../../base/wire/bytes.ts';
import { BATCH_HEADER_BYTES, isRedactedAt, MAGIC_OFFSET } from '../../schema/batch-layout.ts';
import { compressionTypes } from '../../schema/enums.ts';
import { LEGACY_MAGIC_MAX, legacyMessage, MAGIC, record, recordBatch } from '../../schema/record-batch.ts';
import { addIntegers, contentBuffer, type Int64, integerAt, varlongAt } from '../content.ts';
import type { DataDecoder } from '../data-decoder.ts';
import { type Decoded, Word } from '../decoded.ts';
import type { StructValue } from '../values.ts';
import { auxAt, bodyEntry, memberEntry } from '../walk.ts';
import type { BatchMemo } from './batch-memo.ts';
import { BatchSplit } from './batch-split.ts';
import { wrappedMessages } from './legacy-wrapper.ts';
import { type Unpacked, unpack } from './unpack.ts';
import type { UnpackedBytes } from './unpacked-bytes.ts';

const BATCH_CRC_OFFSET = 17;
const BATCH_ATTRIBUTES_OFFSET = 21;
const MESSAGE_CRC_OFFSET = 12;

const CODEC_MASK = 0x07;
const LOG_APPEND_TIME = 0x08;
const TRANSACTIONAL = 0x10;
const CONTROL = 0x20;
const DELETE_HORIZON = 0x40;

/** One record of a batch. Its tape is valid until the next one is read. */
export interface BatchRecord {
  /** A `Record`, or a `Message` in formats 0 and 1. */
  readonly decoded: Decoded;
  readonly offset: Int64;
  /** Milliseconds since 1970; null for magic 0, which has none. */
  readonly timestamp: Int64 | null;
  /** Nothing follows it in its batch. */
  readonly isLast: boolean;
}

/** The decoders and buffers that all records fields share, and the decompression budget of the current message. */
export interface BatchDecoders {
  readonly headers: DataDecoder;
  readonly records: DataDecoder;
  readonly unpacked: UnpackedBytes;
  readonly memo: BatchMemo;
  /** Bytes decompressed for the message so far, including its earlier records fields. */
  unpackedBytes: number;
  /** Once this many bytes are decompressed, only the headers of further compressed batches are read. */
  readonly maxUnpackedBytes: number;
}

/** A record batch (magic 2), or a legacy message (magic 0 or 1). */
export class RecordBatch {
  /** The batch header, or the whole legacy message. Offsets are those of the enclosing frame. Valid until the next batch is read. */
  readonly header: Decoded;
  readonly magic: number;
  readonly attributes: number;
  /** Nothing follows it in its field. */
  readonly isLast: boolean;
  /** Why not all records could be read; known when {@link records} has ended. */
  error: string | null = null;
  readonly #decoders: BatchDecoders;
  readonly #start: number;
  readonly #end: number;
  #isChecksumValid: boolean | undefined;

  /** The batch is `bytes[start, end)`; offsets count from `origin`. */
  constructor(decoders: BatchDecoders, bytes: Uint8Array, origin: number, start: number, end: number, isLast: boolean) {
    const magic = bytes[start + MAGIC_OFFSET] as number;
    const definition = magic === MAGIC ? recordBatch : legacyMessage;
    this.header = decoders.headers.decode(definition, magic, bytes, origin, start, end) as Decoded;
    this.magic = magic;
    this.isLast = isLast;
    this.attributes = this.int('attributes');
    this.#decoders = decoders;
    this.#start = start;
    this.#end = end;
  }

  get isLegacy(): boolean {
    return this.magic <= LEGACY_MAGIC_MAX;
  }

  /** For a compressed message of format 0 or 1, the offset of its last record. */
  get baseOffset(): number {
    return Number(this.number(this.isLegacy ? 'offset' : 'baseOffset'));
  }

  get lastOffset(): number {
    return this.baseOffset + (this.isLegacy ? 0 : this.int('lastOffsetDelta'));
  }

  /** Code of `compressionTypes`. */
  get codec(): number {
    return this.attributes & CODEC_MASK;
  }

  /** The codec as Kafka's configs name it: `none`, `gzip`. */
  get compression(): string {
    return (compressionTypes.get(this.codec) ?? `unknown(${this.codec})`).toLowerCase();
  }

  /** Whether the batch has bytes after its header or claims to have records. False for a redacted batch. */
  get holdsRecords(): boolean {
    if (this.isRedacted) return false;
    return this.isLegacy || this.#end > this.#start + BATCH_HEADER_BYTES || this.int('recordsCount') > 0;
  }

  get isRedacted(): boolean {
    return !this.isLegacy && isRedactedAt(this.header.bytes, this.#start + BATCH_HEADER_BYTES, this.#end);
  }

  /** The records' timestamps are the time at which the broker appended them. */
  get isLogAppendTime(): boolean {
    return this.magic > 0 && (this.attributes & LOG_APPEND_TIME) !== 0;
  }

  /** Kafka's names (`TimestampType.java`). */
  get timestampType(): string {
    if (this.magic === 0) return 'NoTimestampType';
    return this.isLogAppendTime ? 'LogAppendTime' : 'CreateTime';
  }

  get isTransactional(): boolean {
    return !this.isLegacy && (this.attributes & TRANSACTIONAL) !== 0;
  }

  /** A control batch holds Kafka's own records, such as transaction markers and leader changes. */
  get isControl(): boolean {
    return !this.isLegacy && (this.attributes & CONTROL) !== 0;
  }

  /** `baseTimestamp` holds the time at which compaction may remove the batch's tombstones (KIP-534). */
  get hasDeleteHorizon(): boolean {
    return !this.isLegacy && (this.attributes & DELETE_HORIZON) !== 0;
  }

  get isChecksumValid(): boolean {
    const { bytes } = this.header;
    const start = this.#start;
    this.#isChecksumValid ??= this.isLegacy
      ? crc32(bytes.subarray(start + MAGIC_OFFSET, this.#end)) === uint32(bytes, start + MESSAGE_CRC_OFFSET)
      : this.#decoders.memo.check(uint32(bytes, start + BATCH_CRC_OFFSET), bytes, start + BATCH_ATTRIBUTES_OFFSET, this.#end);
    return this.#isChecksumValid;
  }

  /** The offset after the batch's last byte, counted from the header's origin. */
  get endOffset(): number {
    return this.#end - this.header.origin;
  }

  /** The value of an int64 field of the header. */
  number(member: string): Int64 {
    return integerAt(this.header, this.#member(member));
  }

  /** The value of a smaller integer field of the header. */
  int(member: string): number {
    return auxAt(this.header, this.#member(member));
  }

  /** The records up to the first invalid one. For a compressed batch, their offsets on the tape refer to the decompressed bytes. */
  records(): Generator<BatchRecord, void> {
    return this.isLegacy ? this.#messages() : this.#records();
  }

  *#records(): Generator<BatchRecord, void> {
    if (this.isRedacted) return;
    const count = this.int('recordsCount');
    const baseOffset = this.number('baseOffset');
    const baseTimestamp = this.number('baseTimestamp');
    const appendTime = this.isLogAppendTime ? this.number('maxTimestamp') : null;
    const { bytes, origin, start, end } = this.#content(this.header.bytes, this.header.origin, this.#start + BATCH_HEADER_BYTES, this.#end);
    let at = start;
    for (let index = 0; index < count; index++) {
      const decoded = this.#decoders.records.decode(record, MAGIC, bytes, origin, at, end) as Decoded;
      const body = bodyEntry(decoded);
      const problem = decoded.error?.message ?? sizeProblem(decoded, body);
      if (problem !== null) {
        this.error ??= `record ${index} of ${count}: ${problem}`;
        return;
      }
      const offset = addIntegers(baseOffset, auxAt(decoded, memberEntry(decoded, body, 'offsetDelta')));
      const timestamp = appendTime ?? addIntegers(baseTimestamp, varlongAt(decoded, memberEntry(decoded, body, 'timestampDelta')));
      at = origin + (decoded.tape[body + Word.end] as number);
      yield { decoded, offset, timestamp, isLast: at >= end && index === count - 1 && this.error === null };
    }
    if (at < end) this.error ??= `${end - at} bytes are left over after the last record`;
  }

  /** An uncompressed legacy message is itself the only record. A compressed one wraps other messages. */
  *#messages(): Generator<BatchRecord, void> {
    const { header } = this;
    const offset = this.number('offset');
    const timestamp = this.magic === 0 ? null : this.number('timestamp');
    if (header.error !== null) this.error = header.error.message;
    else if (this.codec === 0) yield { decoded: header, offset, timestamp, isLast: true };
    else {
      const packed = contentBuffer(header, this.#member('value'));
      if (isRedactedAt(packed, 0, packed.length)) return;
      const { bytes, start, end } = this.#content(packed, 0, 0, packed.length);
      const { shift, offsetError } = wrappedMessages(this.magic, offset, bytes, start, end);
      this.error ??= offsetError;
      const appendTime = this.isLogAppendTime ? timestamp : null;
      const split = new BatchSplit(bytes, start, end);
      while (split.next()) {
        const decoded = this.#decoders.records.decode(legacyMessage, this.magic, bytes, 0, split.start, split.end) as Decoded;
        if (decoded.error !== null || bytes[split.start + MAGIC_OFFSET] !== this.magic) {
          this.error ??= decoded.error?.message ?? 'messages of another format in it';
          return;
        }
        const body = bodyEntry(decoded);
        const own = this.magic === 0 ? null : integerAt(decoded, memberEntry(decoded, body, 'timestamp'));
        const inner = integerAt(decoded, memberEntry(decoded, body, 'offset'));
        yield {
          decoded,
          offset: addIntegers(inner, shift),
          timestamp: appendTime ?? own,
          isLast: split.end === end && this.error === null,
        };
      }
      if (split.error !== null || split.start < end) this.error ??= split.error ?? 'the last message is cut off';
    }
  }

  /** The bytes of the records: a range of the frame, or the decompressed copy. */
  #content(bytes: Uint8Array, origin: number, start: number, end: number) {
    if (this.codec === 0) return { bytes, origin, start, end };
    const decoders = this.#decoders;
    if (decoders.unpackedBytes >= decoders.maxUnpackedBytes) {
      this.error = `not unpacked: the message holds more than ${decoders.maxUnpackedBytes} bytes of records`;
      return { bytes, origin: 0, start: 0, end: 0 };
    }
    const unpacked = this.#unpack(Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start));
    decoders.unpackedBytes += unpacked.bytes.length;
    this.error = unpacked.error;
    return { bytes: unpacked.bytes, origin: 0, start: 0, end: unpacked.bytes.length };
  }

  #unpack(compressed: Buffer): Unpacked {
    const memo = !this.isLegacy && this.isChecksumValid ? this.#decoders.memo : null;
    if (memo?.records) return { bytes: memo.records, error: null };
    const unpacked = unpack(this.codec, compressed, this.#decoders.unpacked);
    if (unpacked.error === null) memo?.keep(unpacked.bytes);
    return unpacked;
  }

  /** The JSON members that follow the batch's records. Valid after {@link records} has ended. */
  get tail(): StructValue | null {
    return this.error === null ? null : { recordsError: this.error };
  }

  #member(name: string): number {
    return memberEntry(this.header, bodyEntry(this.header), name);
  }
}

/** Checks that a record's length field equals the size of its other fields. */
function sizeProblem(decoded: Decoded, body: number): string | null {
  const length = memberEntry(decoded, body, 'length');
  const stated = auxAt(decoded, length);
  const found = (decoded.tape[body + Word.end] as number) - (decoded.tape[length + Word.end] as number);
  return stated === found ? null : `its fields have ${found} bytes, but its length says ${stated}`;
}
