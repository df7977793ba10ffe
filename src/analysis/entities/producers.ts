import { groupBy, groupByFields, sumOf } from '../../base/collections.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { type Model, memoized } from '../model/model.ts';
import type { Transaction } from '../model/transaction.ts';
import type { TransactionalWriter } from '../model/transactions.ts';
import { isRemoved, mayBeRemoved } from './losses.ts';
import type { FetchPosition } from './positions.ts';
import { type InPartition, inPartition, type Topic, topicAt } from './topics.ts';

/** A transactional producer in one partition. */
export type Writer = InPartition<TransactionalWriter>;

export const writersOf = memoized((model): Writer[] => Array.from(model.transactions.writers.values(), (each) => inPartition(model, each)));

/** The topics to which a transaction wrote. */
export function topicsWrittenBy(model: Model, { writes }: Transaction): Topic[] {
  return Array.from(writes.keys(), ({ nameOrId, server }) => topicAt(model, nameOrId, server));
}

const abortedWritesIn = memoized((model) =>
  groupBy(model.transactions.abortedWrites(), ({ log }) => topicAt(model, log.nameOrId, log.server).partition(log.index)),
);

/**
 * How many records of aborted transactions a connection fetched, at least. Brokers list aborted transactions only for read_committed
 * (`LocalLog.read`), so this uses the aborts that the capture shows at the producers.
 */
export function abortedRecordsRead(model: Model, { request, partition, since, firstOffset, furthest }: FetchPosition): number {
  // The offsets that a consumer has skipped are not known.
  if (firstOffset < 0 || since !== request.sentAt) return 0;
  return sumOf(abortedWritesIn(model).get(partition) ?? [], (write) => {
    const unread = Math.max(0, firstOffset - write.firstOffset) + Math.max(0, write.nextOffset - furthest);
    return Math.max(0, write.records - unread);
  });
}

/** The records whose timestamps are far from the capture's clock, by client and topic. */
export function skewedRecordsOf(model: Model) {
  return Array.from(model.producers.skewed.values(), (each) => inPartition(model, each));
}

/**
 * The batches that were sent again and of which no copy is known to have left the log, by client, topic and certainty. `original` and
 * `retry` are the copies of the first batch. `records` counts the extra copies, and `distinctRecords` counts each record once.
 */
export const duplicatesOf = memoized((model) => {
  // A broker doesn't process a request that arrives after the SASL session has expired (KIP-368).
  const ignored = new Set(model.connections.unanswered.all().flatMap(({ login, request }) => (login === 'expired' ? request.sentAt : [])));
  const repeats = model.producers.repeats
    .all()
    .filter(({ original }) => !ignored.has(original.request.sentAt))
    .filter(({ original, retry }) => !isRemoved(model, original) && !isRemoved(model, retry))
    .map(({ original, retry, isProven: areAcknowledged }) => {
      const isProven = areAcknowledged && !mayBeRemoved(model, original, retry);
      return { original, retry: inPartition(model, retry), isProven };
    });
  return groupByFields(repeats, ({ retry, isProven }) => [retry.request.client.serial, retry.topic, isProven]).map((group) => {
    const batches = groupByFields(group, ({ retry: { partition, batches } }) => [partition.index, batches.checksum, batches.maxTimestamp]);
    return {
      ...group[0],
      batches: batches.length,
      records: sumOf(group, ({ retry }) => retry.batches.records),
      distinctRecords: sumOf(batches, ([{ retry }]) => retry.batches.records),
      lastRequest: (group.at(-1) ?? group[0]).retry.request,
    };
  });
});

/** The Produce requests with acks=0 that were the last request of their connection. */
export function unacknowledgedWrites(model: Model): { readonly request: RequestInfo; readonly topics: readonly Topic[] }[] {
  return [...model.connections.closeTriggers.values()]
    .filter((trigger) => trigger.kind === 'acks-0')
    .map(({ request, topics }) => ({ request, topics: topics.map((topic) => topicAt(model, topic, request.server)) }));
}
