import { utf8Text } from '../../base/wire/text.ts';
import { exchangeId } from '../../contract/exchange-id.ts';
import type { BatchMembers, RecordMembers } from '../../contract/record-row.ts';
import type { CarriedPartition, RecordSink } from '../../contract/record-sink.ts';
import { isoTime } from '../../contract/time.ts';
import type { ValueKind } from '../../contract/value-kind.ts';
import type { DecodedExchange } from '../../pipeline/kafka/decoded-exchange.ts';
import { type Frame, type KafkaConnection, principalOf } from '../../pipeline/kafka/exchange.ts';
import { contentBytes, type Int64 } from '../../protocol/decode/content.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import type { MessageContext } from '../../protocol/decode/message-context.ts';
import { fetcherRole, type Outline, outlineOf, type PartitionOutline, type TopicOutline } from '../../protocol/decode/outline.ts';
import { FetchOffsets } from '../../protocol/decode/records/fetch-offsets.ts';
import type { BatchRecord, RecordBatch } from '../../protocol/decode/records/record-batch.ts';
import { type RecordsShown, showsBytes } from '../../protocol/decode/records/record-values.ts';
import type { RecordsField } from '../../protocol/decode/records/records-field.ts';
import { AbortedTransactions, AcquiredOffsets } from '../../protocol/decode/records/skipped-batches.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY, nextAt } from '../../protocol/decode/walk.ts';
import { FETCH, PRODUCE, recordRowApis, SHARE_FETCH } from '../../protocol/schema/api-keys.ts';
import { codeName } from '../../protocol/schema/enums.ts';
import { errorNames } from '../../protocol/schema/error-codes.ts';

/** After 2^31 - 1, a producer's sequence continues at 0 (`DefaultRecordBatch.incrementSequence`). */
const SEQUENCE_MODULUS = 2 ** 31;

export interface RecordRowReaderOptions extends RecordsShown {
  /** The names of the captures, by index. */
  readonly captures: readonly string[];
  readonly isChosen?: ((partition: CarriedPartition) => boolean) | undefined;
  /** With a redactor, rows have pseudonyms and no contents. */
  readonly redactor: { connection(connection: KafkaConnection): KafkaConnection; value(kind: ValueKind, value: string): string } | null;
}

/** The message of an exchange that has records. */
interface RecordsMessage {
  readonly decoded: DecodedExchange;
  readonly context: MessageContext;
  readonly message: Decoded;
  readonly frame: Frame;
}

/** What the rest of an exchange says about the records of a partition. */
interface PartitionContext {
  /** Produce: the offset that the broker gave to the first record, or -1 without a successful response. Null for the other APIs. */
  readonly baseOffset: number | null;
  /** Fetch: the offset that the client asked for. -1 if that offset is unknown, and for the other APIs. */
  readonly fetchOffset: number;
  readonly aborted: AbortedTransactions | null;
  readonly acquired: AcquiredOffsets | null;
}

/** What the rest of an exchange says about the records of a batch. */
interface BatchContext {
  readonly partition: PartitionContext;
  readonly isAborted: boolean;
  /** The number of records in the partition's earlier batches, without control records. */
  readonly recordsBefore: number;
}

/** Finds the records in Produce, Fetch and ShareFetch exchanges. Unreadable batches are reported to the exchange's context. */
export class RecordRowReader {
  /**
   * Counts what the rows lack: exchanges whose message with the records is missing or only partly decoded, batches whose records were
   * removed by redaction, and records of internal topics, whose contents are shown only with `showSecrets`.
   */
  readonly missing = { incompleteExchanges: 0, redactedBatches: 0, internalRecords: 0 };
  readonly #options: RecordRowReaderOptions;
  readonly #sink: RecordSink;
  #fetchOffsets = new FetchOffsets();

  constructor(options: RecordRowReaderOptions, sink: RecordSink) {
    this.#options = options;
    this.#sink = sink;
  }

  /** Call this if the captures are read again, since the TCP streams, by which fetch offsets are remembered, then get new numbers. */
  forgetStreams(): void {
    this.#fetchOffsets = new FetchOffsets();
  }

  read(decoded: DecodedExchange): void {
    const { exchange, request, context } = decoded;
    if (context === null || !recordRowApis.has(exchange.apiKey)) return;
    if (exchange.apiKey === FETCH && request !== null) this.#fetchOffsets.requested(exchange.connection.stream, outlineOf(request));

    const side = exchange.apiKey === PRODUCE ? 'request' : 'response';
    const message = decoded[side];
    const frame = exchange[side];
    const isIncomplete = frame === null ? exchange.responseState === 'not-captured' : message?.error !== null;
    if (isIncomplete) this.missing.incompleteExchanges++;
    if (frame !== null && message !== null) this.#readMessage({ decoded, context, message, frame });
  }

  #readMessage(source: RecordsMessage): void {
    const { decoded, context, message, frame } = source;
    const produceResults = message === decoded.request && decoded.response !== null ? byPartition(outlineOf(decoded.response)) : null;

    for (const topic of outlineOf(message).topics) {
      for (const data of topic.partitions) {
        if (data.records === NO_ENTRY || contentBytes(message, data.records) === 0) continue;

        const result = produceResults?.get(`${data.partition} ${topic.topic}`);
        const appendTime = result?.logAppendTimeMs ?? -1;
        const carried: CarriedPartition = {
          name: topic.isId ? context.topics.get(topic.topic) : topic.topic,
          id: topic.isId ? topic.topic : null,
          partition: data.partition,
          errorCode: result?.errorCode ?? 0,
          appendTime: appendTime < 0 ? null : appendTime,
          at: frame.first,
          start: decoded.start,
        };

        const field = this.#options.isChosen?.(carried) === false ? null : context.records(message, data.records);
        if (field !== null) this.#readPartition(source, carried, field, this.#partitionContext(source, topic, data, result));
      }
    }
  }

  #partitionContext(
    { decoded, message }: RecordsMessage,
    { topic }: TopicOutline,
    data: PartitionOutline,
    result?: PartitionOutline,
  ): PartitionContext {
    const { apiKey, connection } = decoded.exchange;
    const baseOffset = result?.errorCode === 0 ? result.offset : -1;
    return {
      baseOffset: apiKey === PRODUCE ? baseOffset : null,
      fetchOffset: apiKey === FETCH ? this.#fetchOffsets.of(connection.stream, topic, message, data) : -1,
      aborted: AbortedTransactions.of(message, data),
      acquired: apiKey === SHARE_FETCH ? AcquiredOffsets.of(message, data) : null,
    };
  }

  #readPartition(source: RecordsMessage, carried: CarriedPartition, field: RecordsField, partitionContext: PartitionContext): void {
    const { context, message } = source;
    const { aborted } = partitionContext;
    this.#sink.partition?.(carried, message.plan.apiKey);

    let recordsBefore = 0;
    for (const batch of field.batches()) {
      const members = this.#batchMembers(source, carried, batch);
      const isAborted = (aborted?.startOf(Number(members.producerId ?? -1), batch.lastOffset, batch.isControl) ?? null) !== null;
      if (batch.isRedacted) this.missing.redactedBatches++;
      if (batch.isControl) this.#readControlRecords(context, field, batch, members);
      else recordsBefore += this.#readDataRecords(field, batch, members, { partition: partitionContext, isAborted, recordsBefore });
      if (!batch.isChecksumValid) batch.error ??= 'wrong checksum, so its records may be corrupt';
    }
  }

  #readControlRecords(context: MessageContext, field: RecordsField, batch: RecordBatch, members: BatchMembers): void {
    for (const record of batch.records()) {
      const type = context.meaningOf(field, batch, record)?.key?.type ?? 'UNKNOWN';
      this.#sink.control?.(members, recordMembers(record, record.offset, null, null), type);
    }
  }

  /** Returns the number of records. */
  #readDataRecords(field: RecordsField, batch: RecordBatch, members: BatchMembers, batchContext: BatchContext): number {
    const { partition, isAborted, recordsBefore } = batchContext;
    const { showRecords, redactor } = this.#options;
    const isShown = redactor === null && showsBytes(field.topic, this.#options);
    const baseSequence = batch.isLegacy ? -1 : batch.int('baseSequence');
    const firstOffset = batch.baseOffset;

    let count = 0;
    for (const record of batch.records()) {
      // The broker numbers written records itself, whatever offsets the producer gave them (`LogValidator`).
      const offset = partition.baseOffset === null ? record.offset : writtenOffset(partition.baseOffset, recordsBefore + count);
      const sequence = baseSequence < 0 ? null : (baseSequence + Number(record.offset) - firstOffset) % SEQUENCE_MODULUS;
      const skipReason = isAborted ? 'aborted' : skipReasonOf(record, partition);

      if (showRecords && !isShown && redactor === null) this.missing.internalRecords++;
      this.#sink.record(members, recordMembers(record, offset, sequence, skipReason), record.decoded, isShown);
      count++;
    }
    return count;
  }

  #batchMembers(
    { decoded, context }: RecordsMessage,
    { name, id, partition, errorCode, at }: CarriedPartition,
    batch: RecordBatch,
  ): BatchMembers {
    const { captures, redactor } = this.#options;
    const redacted = (kind: ValueKind, text: string) => redactor?.value(kind, text) ?? text;
    const exchange = redactor ? { ...decoded.exchange, connection: redactor.connection(decoded.exchange.connection) } : decoded.exchange;
    const { connection, clientId } = exchange;
    const producerId = batch.isLegacy ? -1 : batch.number('producerId');

    return {
      type: 'record',
      time: isoTime(at),
      packet: at.number,
      capture: captures.length > 1 ? captures[at.capture] : undefined,
      id: exchangeId(exchange),
      role: roleOf(decoded),
      clientId: clientId && redacted('client', utf8Text(clientId)),
      principal: principalOf(connection, exchange.apiKey),
      client: connection.client,
      server: connection.server,
      topic: redacted('topic', id === null ? (name ?? '') : context.topics.shown(id)),
      topicId: id && redacted('topic', id),
      isTopicInferred: id !== null && context.topics.isInferred(id),
      partition,
      errorName: errorCode === 0 ? null : codeName(errorNames, errorCode),
      compression: batch.compression,
      producerId: producerId < 0 ? null : producerId,
      producerEpoch: producerId < 0 ? null : batch.int('producerEpoch'),
      duplicateOf: exchange.duplicateOf?.stream ?? null,
    };
  }
}

function byPartition({ topics }: Outline): Map<string, PartitionOutline> {
  const outlines = new Map<string, PartitionOutline>();
  for (const { topic, partitions } of topics) for (const each of partitions) outlines.set(`${each.partition} ${topic}`, each);
  return outlines;
}

function roleOf({ exchange: { apiKey }, request }: DecodedExchange): BatchMembers['role'] {
  if (apiKey === PRODUCE) return 'producer';
  if (apiKey === SHARE_FETCH) return 'consumer';
  return request && fetcherRole(outlineOf(request), request.error !== null);
}

function writtenOffset(baseOffset: number, index: number): number | null {
  return baseOffset < 0 ? null : baseOffset + index;
}

function skipReasonOf({ offset }: BatchRecord, { fetchOffset, acquired }: PartitionContext): RecordMembers['skipReason'] {
  if (offset < fetchOffset) return 'before-fetch-offset';
  return acquired === null || acquired.has(Number(offset)) ? null : 'not-acquired';
}

function recordMembers(
  { decoded, timestamp }: BatchRecord,
  offset: Int64 | null,
  sequence: number | null,
  skipReason: RecordMembers['skipReason'],
): RecordMembers {
  const key = memberEntry(decoded, bodyEntry(decoded), 'key');
  const keyBytes = sizeAt(decoded, key);
  const valueBytes = sizeAt(decoded, nextAt(decoded, key));
  return { offset, timestamp: timestamp === -1 ? null : timestamp, sequence, skipReason, keyBytes, valueBytes };
}

/** The length of a record's key or value; null if the key or value is null. */
function sizeAt(record: Decoded, entry: number): number | null {
  return auxAt(record, entry) < 0 ? null : contentBytes(record, entry);
}
