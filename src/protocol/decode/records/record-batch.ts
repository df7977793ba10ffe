import { crc32 } from '../../../base/platform/zlib.ts';
import { uint32 } from '../../../base/wire/bytes.ts';
import { BATCH_HEADER_BYTES, isRedactedAt, LOG_OVERHEAD, MAGIC_OFFSET } from '../../schema/batch-layout.ts';
import { compressionTypes } from '../../schema/enums.ts';
import { LEGACY_MAGIC_MAX, legacyMessage, MAGIC, record, recordBatch } from '../../schema/record-batch.ts';
import { addIntegers, contentBuffer, type Integer, integerAt, varlongAt } from '../content.ts';
import type { DataDecoder } from '../data-decoder.ts';
import { type Decoded, Word } from '../decoded.ts';
import type { StructValue } from '../values.ts';
import { auxAt, bodyEntry, memberEntry } from '../walk.ts';
import type { BatchMemo } from './batch-memo.ts';
import { BatchSplit } from './batch-split.ts';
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
  /** A `Record`, or a `Message` where the batch is one. */
  readonly decoded: Decoded;
  readonly offset: Integer;
  /** Milliseconds since 1970; null for magic 0, which has none. */
  readonly timestamp: Integer | null;
  /** Nothing follows it in its batch. */
  readonly isLast: boolean;
}

/** Reads the batches of one field of records, by decoders that all fields share. */
export interface BatchDecoders {
  readonly headers: DataDecoder;
  readonly records: DataDecoder;
  readonly unpacked: UnpackedBytes;
  readonly memo: BatchMemo;
  /** Bytes unpacked of the message so far, those of the fields before this one included. */
  unpackedBytes: number;
  /** When they are as many, further batches are told by their headers alone. */
  readonly maxUnpackedBytes: number;
}

/** A batch of records, or of the time before batches a message. */
export class RecordBatch {
  /** The batch's header, or the whole message, with the offsets of the frame that holds it. Valid until the next batch is read. */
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
    this.attributes = auxAt(this.header, this.#member('attributes'));
    this.#decoders = decoders;
    this.#start = start;
    this.#end = end;
  }

  get isLegacy(): boolean {
    return this.magic <= LEGACY_MAGIC_MAX;
  }

  /** Code of `compressionTypes`. */
  get codec(): number {
    return this.attributes & CODEC_MASK;
  }

  /** As Kafka's configs call it: `none`, `gzip`. */
  get compression(): string {
    return (compressionTypes.get(this.codec) ?? `unknown(${this.codec})`).toLowerCase();
  }

  /** Something stands behind the header, or should. */
  get holdsRecords(): boolean {
    if (this.#isRedacted) return false;
    return this.isLegacy || this.#end > this.#start + BATCH_HEADER_BYTES || auxAt(this.header, this.#member('recordsCount')) > 0;
  }

  get #isRedacted(): boolean {
    return !this.isLegacy && isRedactedAt(this.header.bytes, this.#start + BATCH_HEADER_BYTES, this.#end);
  }

  /** Records have the time when the broker appended them. */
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

  /** Its records are Kafka's own: ends of transactions, changes of leaders. */
  get isControl(): boolean {
    return !this.isLegacy && (this.attributes & CONTROL) !== 0;
  }

  /** In the place of the first timestamp stands when a compacted batch's tombstones go (KIP-534). */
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

  /** Offset behind its last byte, counted as the header's are. */
  get endOffset(): number {
    return this.#end - this.header.origin;
  }

  /** A number of the header. */
  number(member: string): Integer {
    return integerAt(this.header, this.#member(member));
  }

  /** The records as far as they are sound. Where they are compressed their tapes have offsets in what was unpacked. */
  records(): Generator<BatchRecord, void> {
    return this.isLegacy ? this.#messages() : this.#records();
  }

  *#records(): Generator<BatchRecord, void> {
    if (this.#isRedacted) return;
    const count = auxAt(this.header, this.#member('recordsCount'));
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

  /** A message is its own record, or holds others where it is compressed. */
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
      // Offsets inside magic 1 count from the first, and that of the whole is the last one's (KIP-31).
      const shift = this.magic === 0 ? 0 : addIntegers(offset, -lastOffset(bytes, start, end));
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

  /** Where the records stand: in the frame, or unpacked. */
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

  /** The members that stand behind its records in JSON; known when these were read. */
  get tail(): StructValue | null {
    return this.error === null ? null : { recordsError: this.error };
  }

  #member(name: string): number {
    return memberEntry(this.header, bodyEntry(this.header), name);
  }
}

/** A record's length must be that of its fields. */
function sizeProblem(decoded: Decoded, body: number): string | null {
  const length = memberEntry(decoded, body, 'length');
  const stated = auxAt(decoded, length);
  const found = (decoded.tape[body + Word.end] as number) - (decoded.tape[length + Word.end] as number);
  return stated === found ? null : `its fields have ${found} bytes, but its length says ${stated}`;
}

function lastOffset(bytes: Uint8Array, start: number, end: number): bigint {
  const split = new BatchSplit(bytes, start, end);
  let last = start;
  while (split.next()) last = split.start;
  return end - start < LOG_OVERHEAD ? 0n : Buffer.from(bytes.buffer, bytes.byteOffset + last, 8).readBigInt64BE();
}
