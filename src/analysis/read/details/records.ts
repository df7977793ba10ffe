import { crc32 } from '../../../base/platform/zlib.ts';
import { contentBuffer, contentBytes } from '../../../protocol/decode/content.ts';
import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from '../../../protocol/decode/walk.ts';
import { FETCH, PRODUCE, SHARE_FETCH } from '../../../protocol/schema/api-keys.ts';
import type { Details } from '../../model/details/details.ts';
import type { RecordTally } from '../../model/details/record-counts.ts';
import type { Produced } from '../../model/traffic/traffic-events.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { followerIdOf, type Handler, type ReadExchange } from '../handler.ts';
import { batchesOf, type ProducedPartition } from '../traffic/partitions.ts';

/** Keys up to this size are compared whole. A longer key is identified by its length, its CRC and this many of its last bytes. */
const WHOLE_KEY_BYTES = 40;

/** Counts the keys and values in the records of the chosen topic. Fetched records are read only until a producer is seen. */
export function recordDetails({ records: counts }: Details, choice: SubjectChoice, scope: Scope): Handler {
  let hasSeenProducer = false;

  /** Adds the records of one partition to a tally. `recordsEntry` locates their field in the decoded message. */
  function tallyRecords(
    { request, decoded }: ReadExchange,
    message: Decoded,
    partition: number,
    recordsEntry: number,
    tally: RecordTally,
  ): void {
    for (const batch of decoded.context?.records(message, recordsEntry)?.batches() ?? []) {
      if (batch.isControl || !batch.holdsRecords || counts.isFull) continue;
      // Several consumers may fetch the same batch. The tally remembers each fetched batch, so that its records are counted once.
      const wasReadBefore = tally.source === 'read' && !tally.addBatchIfNew(partition, batch.baseOffset);
      if (wasReadBefore) continue;

      for (const { decoded: record } of batch.records()) {
        if (counts.isFull) return;
        const keyBytes = sizeOfField(record, 'key');
        const valueBytes = sizeOfField(record, 'value');
        counts.countInspected((keyBytes ?? 0) + (valueBytes ?? 0));
        tally.add(partition, keyDigestOf(record), valueBytes, request.sentAt);
      }
    }
  }

  function readFetch(exchange: ReadExchange): void {
    const { request, decoded, requestOutline, responseOutline } = exchange;
    if (hasSeenProducer || counts.isFull || !scope.isInWindow(request.sentAt)) return;
    if (decoded.response === null || responseOutline === null) return;

    const isConsumer = followerIdOf(requestOutline) === null;
    const hasOnlyBatchHeaders = Boolean(decoded.exchange.response?.omittedBytes);
    if (!isConsumer || hasOnlyBatchHeaders) return;

    for (const { topic, partitions } of responseOutline.topics) {
      if (!choice.hasTopic(topic)) continue;

      for (const result of partitions) {
        if (batchesOf(decoded, 'response', result).records === 0) continue;
        const tally = counts.ensureTally(scope.model.topics.name(topic), request.server, 'read');
        tallyRecords(exchange, decoded.response, result.partition, result.records, tally);
      }
    }
  }

  function readProduced(event: ProducedPartition, exchange: ReadExchange): void {
    const { request, decoded } = exchange;
    if (counts.isFull || !isWritten(event)) return;
    if (decoded.request === null || !hasKeptRecords(exchange)) return;
    if (!scope.isInWindow(request.sentAt) || !choice.hasTopic(event.topic)) return;

    hasSeenProducer = true;
    const tally = counts.ensureTally(scope.model.topics.name(event.topic), request.server, 'written');
    const isRetry = tally.trackRetry(event);
    if (!isRetry) tallyRecords(exchange, decoded.request, event.partition, event.recordsEntry, tally);
  }

  /** Tells the pipeline whether to keep the records of a large message, instead of only its batch headers. */
  function readsRecords(apiKey: number): boolean {
    if (counts.isFull) return false;
    if (apiKey === FETCH || apiKey === SHARE_FETCH) return !hasSeenProducer;
    return apiKey === PRODUCE;
  }

  return { readsRecords, Fetch: readFetch, ShareFetch: readFetch, partitions: { produced: readProduced } };
}

/** Whether the broker accepted the records, or wasn't asked to say so. */
export function isWritten({ errorCode, acks }: Produced): boolean {
  return errorCode === 0 || acks === 0;
}

/** Whether the pipeline kept the records of a request. Of a large one, it may keep only the batch headers. */
export function hasKeptRecords({ decoded }: ReadExchange): boolean {
  return !decoded.exchange.request?.omittedBytes;
}

/** The size of a record's key or value in bytes; null if that field is null. */
function sizeOfField(record: Decoded, name: 'key' | 'value'): number | null {
  const entry = fieldOf(record, name);
  return entry === NO_ENTRY ? null : contentBytes(record, entry);
}

/** The index of a record's key or value among its decoded fields; NO_ENTRY if it is null. */
function fieldOf(record: Decoded, name: 'key' | 'value'): number {
  const entry = memberEntry(record, bodyEntry(record), name);
  if (entry === NO_ENTRY) return NO_ENTRY;

  // The decoder stores a field's length prefix as its auxiliary value. A negative length encodes null.
  const length = auxAt(record, entry);
  return length < 0 ? NO_ENTRY : entry;
}

/** A text that is equal for equal keys; null for a record without a key. */
export function keyDigestOf(record: Decoded): string | null {
  const entry = fieldOf(record, 'key');
  if (entry === NO_ENTRY) return null;
  const key = contentBuffer(record, entry);
  if (key.length <= WHOLE_KEY_BYTES) return key.toString('latin1');
  return `${key.length} ${crc32(key)} ${key.toString('latin1', key.length - WHOLE_KEY_BYTES)}`;
}
