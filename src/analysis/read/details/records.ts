import { crc32 } from '../../../base/platform/zlib.ts';
import { contentBuffer, contentBytes } from '../../../protocol/decode/content.ts';
import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from '../../../protocol/decode/walk.ts';
import { FETCH, PRODUCE, SHARE_FETCH } from '../../../protocol/schema/api-keys.ts';
import type { Details } from '../../model/details/details.ts';
import type { RecordTally } from '../../model/details/record-counts.ts';
import type { Produced } from '../../model/traffic-events.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import { batchesOf } from '../partitions.ts';

/** A longer key is told apart from others by its length, its CRC and this many of its last bytes. */
const WHOLE_KEY_BYTES = 40;

/** Counts the keys and values in the records of the chosen topic. Fetched records are read only until a producer is seen. */
export function recordDetails({ records: counts }: Details, choice: SubjectChoice, scope: Scope): Handler {
  let hasWrites = false;

  function inspect({ request, decoded }: ReadExchange, message: Decoded, partition: number, entry: number, tally: RecordTally): void {
    for (const batch of decoded.context?.records(message, entry)?.batches() ?? []) {
      if (batch.isControl || !batch.holdsRecords || counts.isFull) continue;
      if (tally.source === 'read' && !tally.isNewBatch(partition, batch.baseOffset)) continue;
      for (const { decoded: record } of batch.records()) {
        if (counts.isFull) return;
        const key = fieldOf(record, 'key');
        const value = fieldOf(record, 'value');
        const valueBytes = value === NO_ENTRY ? null : contentBytes(record, value);
        counts.inspected((key === NO_ENTRY ? 0 : contentBytes(record, key)) + (valueBytes ?? 0));
        tally.add(partition, keyDigestOf(record), valueBytes, request.sentAt);
      }
    }
  }

  function readFetch(exchange: ReadExchange): void {
    const { request, decoded, requestOutline, responseOutline } = exchange;
    if (hasWrites || counts.isFull || decoded.response === null || decoded.exchange.response?.omittedBytes) return;
    if ((requestOutline?.replicaId ?? -1) >= 0 || !scope.overlaps(request.sentAt)) return;
    for (const { topic, partitions } of responseOutline?.topics ?? []) {
      for (const data of choice.hasTopic(topic) ? partitions : []) {
        if (batchesOf(decoded, 'response', data).records === 0) continue;
        inspect(
          exchange,
          decoded.response,
          data.partition,
          data.records,
          counts.of(scope.model.topics.name(topic), request.server, 'read'),
        );
      }
    }
  }

  return {
    readsRecords: (apiKey) => !counts.isFull && (apiKey === PRODUCE || (!hasWrites && (apiKey === FETCH || apiKey === SHARE_FETCH))),
    Fetch: readFetch,
    ShareFetch: readFetch,
    partitions: {
      produced(event, exchange) {
        const { request, decoded } = exchange;
        if (counts.isFull || decoded.request === null || !isWritten(event) || !hasKeptRecords(exchange)) return;
        if (!scope.overlaps(request.sentAt) || !choice.hasTopic(event.topic)) return;
        hasWrites = true;
        const tally = counts.of(scope.model.topics.name(event.topic), request.server, 'written');
        if (!tally.isRetry(event)) inspect(exchange, decoded.request, event.partition, event.recordsEntry, tally);
      },
    },
  };
}

/** Whether the broker accepted the records, or wasn't asked to say so. */
export function isWritten({ errorCode, acks }: Produced): boolean {
  return errorCode === 0 || acks === 0;
}

export function hasKeptRecords({ decoded }: ReadExchange): boolean {
  return !decoded.exchange.request.omittedBytes;
}

/** The tape entry of a record's key or value; NO_ENTRY if it is null. */
function fieldOf(record: Decoded, name: 'key' | 'value'): number {
  const entry = memberEntry(record, bodyEntry(record), name);
  return entry === NO_ENTRY || auxAt(record, entry) < 0 ? NO_ENTRY : entry;
}

/** A text that is equal for equal keys; null for a record without a key. */
export function keyDigestOf(record: Decoded): string | null {
  const entry = fieldOf(record, 'key');
  if (entry === NO_ENTRY) return null;
  const key = contentBuffer(record, entry);
  if (key.length <= WHOLE_KEY_BYTES) return key.toString('latin1');
  return `${key.length} ${crc32(key)} ${key.toString('latin1', key.length - WHOLE_KEY_BYTES)}`;
}
