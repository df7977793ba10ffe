import type { Committed } from '../model/traffic-events.ts';
import { ByPartition } from './partitions.ts';
import type { ReadExchange, Reader } from './reader.ts';

/** The committed offsets of groups. */
export const commits: Reader = {
  OffsetCommit(exchange, { offsets }) {
    for (const event of accepted(exchange)) offsets.committed(event);
  },
  TxnOffsetCommit(exchange, { offsets }) {
    if (exchange.request !== null) for (const event of accepted(exchange)) offsets.committedInTransaction(exchange.request, event);
  },
  EndTxn({ origin, request, response }, { offsets }) {
    if (request !== null && response?.errorCode === 0) offsets.transactionEnded(request.producerId, request.committed, origin);
  },
  // All that a capture at the group's coordinator shows of the end of a transaction.
  WriteTxnMarkers({ origin, request, response }, { offsets }) {
    if (request === null || response === null) return;
    for (const { producerId, transactionResult } of request.markers) offsets.transactionEnded(producerId, transactionResult, origin);
  },
  OffsetFetch({ origin, request, response }, { offsets }) {
    for (const { groupId: group, topics = [] } of response?.groups ?? [{ groupId: request?.groupId, topics: response?.topics }]) {
      if (group === undefined) continue;
      for (const each of topics) {
        const topic = topicOf(each);
        for (const { partitionIndex: partition, committedOffset: offset, errorCode } of each.partitions)
          if (errorCode === 0 && offset >= 0) offsets.listed({ origin, group, topic, partition, offset });
      }
    }
  },
};

function accepted({ origin, request, response }: ReadExchange<'OffsetCommit' | 'TxnOffsetCommit'>): Committed[] {
  if (request === null || response === null) return [];
  const errors = new ByPartition<number>();
  for (const each of response.topics)
    for (const { partitionIndex, errorCode } of each.partitions) errors.set(topicOf(each), partitionIndex, errorCode);
  const group = request.groupId;
  const events: Committed[] = [];
  for (const each of request.topics) {
    const topic = topicOf(each);
    for (const { partitionIndex: partition, committedOffset: offset } of each.partitions)
      if (errors.get(topic, partition) === 0 && offset >= 0) events.push({ origin, group, topic, partition, offset });
  }
  return events;
}

export function topicOf({ name, topicId }: { readonly name?: string; readonly topicId?: string }): string {
  return name ?? topicId ?? '';
}
