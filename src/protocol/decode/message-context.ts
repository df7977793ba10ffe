import { MAX_UNPACKED_BYTES } from '../../limits.ts';
import { Kind } from '../schema/plan.ts';
import { contentBuffer, int64At, textAt, uuidAt } from './content.ts';
import { DataDecoder } from './data-decoder.ts';
import { type Decoded, ENTRY_WORDS, Word } from './decoded.ts';
import { BatchMemo } from './records/batch-memo.ts';
import { ConsumerProtocol, type Meaning, OwnRecords, ownSecrets, type RecordMeaning } from './records/own-records.ts';
import type { BatchDecoders, BatchRecord, RecordBatch } from './records/record-batch.ts';
import { batchValue, meaningValue, type RecordsShown, recordValue, showsBytes } from './records/record-values.ts';
import { RecordsField } from './records/records-field.ts';
import { UnpackedBytes } from './records/unpacked-bytes.ts';
import { METADATA_TOPIC, TopicNames } from './topic-names.ts';
import type { StructValue } from './values.ts';
import { auxAt, nodeAt } from './walk.ts';

/** Fields of bytes in which groups of consumers exchange what Kafka's clients agree on. */
const consumerData: ReadonlyMap<string, 'ConsumerProtocolSubscription' | 'ConsumerProtocolAssignment'> = new Map([
  ['metadata', 'ConsumerProtocolSubscription'],
  ['memberMetadata', 'ConsumerProtocolSubscription'],
  ['assignment', 'ConsumerProtocolAssignment'],
  ['memberAssignment', 'ConsumerProtocolAssignment'],
]);

/** What stands before a field in its message, and says how to read it. */
interface Surroundings {
  readonly message: Decoded | null;
  /** Where on the tape looking ended. */
  at: number;
  topic: string | null;
  protocolType: string | null;
  position: bigint;
  /** Bytes unpacked of the fields of records before it. */
  unpackedBytes: number;
  /** Reads the field itself, if it is one of records: anew each time it is asked for, so that its bytes count once. */
  decoders: BatchDecoders | null;
}

/**
 * What fields mean by what stands around them, or by what was said before in the capture: ids of topics, records, data of groups. Made once a
 * run, and loaded only where other APIs than DescribeConfigs are decoded.
 */
export class MessageContext {
  readonly topics = new TopicNames();
  /** Told of records that can't be read, each time they are looked at. */
  report: ((message: Decoded, problem: string, offset: number | null) => void) | null = null;
  readonly #own = new OwnRecords();
  readonly #consumers = new ConsumerProtocol();
  readonly #headers = new DataDecoder();
  readonly #records = new DataDecoder();
  readonly #unpacked = new UnpackedBytes();
  readonly #memo = new BatchMemo();
  readonly #maxUnpackedBytes: number;
  #around: Surroundings = nothingAround(null);

  /** Of one message no more than about `maxUnpackedBytes` of records are unpacked. */
  constructor(maxUnpackedBytes = MAX_UNPACKED_BYTES) {
    this.#maxUnpackedBytes = maxUnpackedBytes;
  }

  /** Learns from a message what it tells about others. */
  learn(decoded: Decoded): void {
    this.#around = nothingAround(null);
    if (!decoded.plan.hasContext) return;
    this.topics.learn(decoded);
    const { tapeLength } = decoded;
    if (!decoded.plan.nodes.some(({ kind }) => kind === Kind.records)) return;
    for (let index = 0; index < tapeLength; index += ENTRY_WORDS) {
      if (nodeAt(decoded, index).kind !== Kind.records || !this.holdsMetadata(decoded, index)) continue;
      for (const { meaning } of this.ownRecords(decoded, index)) {
        if (meaning.value?.type === 'TOPIC_RECORD' && meaning.value.data !== null) this.topics.learn(meaning.value.data);
      }
    }
  }

  /** The name of the topic whose id the entry at `index` is; null where it isn't one, or nothing told its name. */
  topicName(decoded: Decoded, index: number): string | null {
    return nodeAt(decoded, index).role === 'topicId' ? this.topics.get(uuidAt(decoded, index)) : null;
  }

  /** The records of the entry at `index`; null where they are null, or begin in the midst of a batch. */
  records(decoded: Decoded, index: number): RecordsField | null {
    const around = this.#lookAround(decoded, index);
    const { topic, position, unpackedBytes } = around;
    if (auxAt(decoded, index) < 0) return null;
    const { bytes, origin, tape } = decoded;
    const end = origin + (tape[index + Word.end] as number);
    const report = (problem: string, offset: number) => this.report?.(decoded, problem, offset);
    const decoders = {
      headers: this.#headers,
      records: this.#records,
      unpacked: this.#unpacked,
      memo: this.#memo,
      unpackedBytes,
      maxUnpackedBytes: this.#maxUnpackedBytes,
    };
    around.decoders = decoders;
    const field = new RecordsField(topic, report, decoders, bytes, origin, origin + auxAt(decoded, index), end);
    // A part of a snapshot may begin anywhere (FetchSnapshot).
    return position === 0n || field.beginsWithBatch ? field : null;
  }

  /** What a record means that Kafka wrote itself; null for users' own. */
  meaningOf(field: RecordsField, batch: RecordBatch, record: BatchRecord): RecordMeaning | null {
    return this.#own.meaningOf(batch, record, field.topic);
  }

  /** Whether Kafka itself wrote a batch: control records, or those of an internal topic. */
  isInternal({ topic }: RecordsField, batch: RecordBatch): boolean {
    return batch.isControl || (topic !== null && OwnRecords.topics.has(topic));
  }

  /** Whether a message holds records of Kafka's own topics. */
  holdsOwnRecords(decoded: Decoded): boolean {
    for (let index = 0; index < decoded.tapeLength; index += ENTRY_WORDS) {
      if (nodeAt(decoded, index).kind === Kind.records && OwnRecords.topics.has(this.#lookAround(decoded, index).topic ?? '')) return true;
    }
    return false;
  }

  /** Whether keys, values and headers of these records are shown as they are. */
  showsBytes(field: RecordsField, shown: RecordsShown): boolean {
    return showsBytes(field.topic, shown);
  }

  /** The entries of data that must not be shown. */
  secretsOf({ data }: Meaning, { showSecrets }: RecordsShown): ReadonlySet<number> | null {
    return data === null || showSecrets ? null : ownSecrets(data);
  }

  /** A batch's members before its records. */
  batchValue(batch: RecordBatch): StructValue {
    return batchValue(batch);
  }

  /** A record's members. */
  recordValue(field: RecordsField, batch: RecordBatch, record: BatchRecord, shown: RecordsShown): StructValue {
    return recordValue(record, this.meaningOf(field, batch, record), field.topic, shown);
  }

  /** The members that stand beside that of the entry at `index`, and say what it means; null where there are none. */
  membersBeside(decoded: Decoded, index: number, shown: RecordsShown): StructValue | null {
    const { kind, jsonName } = nodeAt(decoded, index);
    if (kind === Kind.records) return this.#recordsValue(decoded, index, shown);
    if (kind === Kind.uuid) {
      const name = this.topicName(decoded, index);
      return name === null ? null : { [`${jsonName}Name`]: name };
    }
    const meaning = kind === Kind.bytes ? this.consumerData(decoded, index) : null;
    return meaning && { [`${jsonName}Decoded`]: meaningValue(meaning, shown) };
  }

  #recordsValue(decoded: Decoded, index: number, shown: RecordsShown): StructValue | null {
    const field = this.records(decoded, index);
    if (field === null) return null;
    const recordBatches = Array.from(field.batches(), (batch) => {
      const value = batchValue(batch);
      value['records'] = Array.from(batch.records(), (record) => this.recordValue(field, batch, record, shown));
      return { ...value, ...batch.tail };
    });
    return { recordBatches, ...field.tail };
  }

  /** Whether the records at `index` are of KRaft's metadata log. */
  holdsMetadata(decoded: Decoded, index: number): boolean {
    return this.#lookAround(decoded, index).topic === METADATA_TOPIC;
  }

  /** The records at `index` that Kafka wrote itself, each valid until the next one. */
  *ownRecords(decoded: Decoded, index: number): Generator<{ readonly record: BatchRecord; readonly meaning: RecordMeaning }, void> {
    const field = this.records(decoded, index);
    if (field === null) return;
    for (const batch of field.batches()) {
      for (const record of batch.records()) {
        const meaning = this.meaningOf(field, batch, record);
        if (meaning !== null) yield { record, meaning };
      }
    }
  }

  /** What consumers exchange by a group, if that is what the bytes at `index` are. */
  consumerData(decoded: Decoded, index: number): Meaning | null {
    const name = consumerData.get(nodeAt(decoded, index).jsonName);
    if (name === undefined || auxAt(decoded, index) < 0) return null;
    const { protocolType } = this.#lookAround(decoded, index);
    return protocolType === null || protocolType === 'consumer' ? this.#consumers.decode(name, contentBuffer(decoded, index)) : null;
  }

  /** Goes on from the field that was asked for before, since they are asked for in their order. */
  #lookAround(decoded: Decoded, index: number): Surroundings {
    if (this.#around.message !== decoded || this.#around.at > index) this.#around = nothingAround(decoded);
    const around = this.#around;
    if (around.at < index && around.decoders !== null) {
      around.unpackedBytes = around.decoders.unpackedBytes;
      around.decoders = null;
    }
    for (; around.at < index; around.at += ENTRY_WORDS) {
      const { kind, jsonName, role } = nodeAt(decoded, around.at);
      if (role === 'topicName') around.topic = textAt(decoded, around.at);
      else if (role === 'topicId') around.topic = this.topics.get(uuidAt(decoded, around.at));
      else if (jsonName === 'protocolType') around.protocolType = textAt(decoded, around.at);
      else if (kind === Kind.int64 && jsonName === 'position') around.position = int64At(decoded, around.at);
    }
    return around;
  }
}

function nothingAround(message: Decoded | null): Surroundings {
  return { message, at: 0, topic: null, protocolType: null, position: 0n, unpackedBytes: 0, decoders: null };
}
