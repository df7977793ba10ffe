import { groupBy, groupByFields, type NonEmpty, sumOf } from '../../base/collections.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import { type Model, memoized } from '../model/model.ts';
import type { Produced } from '../model/traffic-events.ts';
import type { Transaction } from '../model/transaction.ts';
import type { TransactionalWriter } from '../model/transactional-writer.ts';
import type { FetchPosition } from './positions.ts';
import { isRemoved, mayBeRemoved } from './removed-batches.ts';
import { type InPartition, inPartition, type Topic, topicAt } from './topics.ts';

/** A transactional producer in one partition. */
export type PartitionWriter = InPartition<TransactionalWriter>;

export const writersOf = memoized((model): PartitionWriter[] =>
  Array.from(model.transactions.writers.values(), (each) => inPartition(model, each)),
);

/** The topics to which a transaction wrote. */
export function topicsWrittenBy(model: Model, { writes }: Transaction): Topic[] {
  return Array.from(writes.keys(), ({ nameOrId, server }) => topicAt(model, nameOrId, server));
}

const abortedWritesByPartition = memoized((model) =>
  groupBy(model.transactions.abortedWrites(), ({ log }) => topicAt(model, log.nameOrId, log.server).partition(log.index)),
);

/**
 * How many records of aborted transactions a connection fetched, at least. Brokers list aborted transactions only for read_committed
 * (`LocalLog.read`), so this uses the aborts that the capture shows at the producers.
 */
export function abortedRecordsRead(model: Model, position: FetchPosition): number {
  // `position.since` is the time of the first Fetch (`position.request`), or of the latest Fetch that skipped offsets. After a skip, it is
  // unknown which offsets were read. The same holds if `firstOffset` is -1 (unknown).
  const hasSkippedOffsets = position.since !== position.request.sentAt;
  if (position.firstOffset < 0 || hasSkippedOffsets) return 0;

  const abortedWrites = abortedWritesByPartition(model).get(position.partition) ?? [];
  // A transaction's records may be mixed with those of other producers. For a lower bound, every unread offset is assumed to hold one of
  // them: of 8 aborted records within the offsets 100 to 109, a consumer that began at 103 read at least 8 - 3 = 5.
  return sumOf(abortedWrites, (write) => {
    const unreadBefore = Math.max(0, position.firstOffset - write.firstOffset);
    const unreadAfter = Math.max(0, write.nextOffset - position.furthestOffset);
    return Math.max(0, write.records - (unreadBefore + unreadAfter));
  });
}

/** The records whose timestamps are far from the capture's clock, by client and topic. */
export function skewedRecordsOf(model: Model) {
  return Array.from(model.producers.skewed.values(), (each) => inPartition(model, each));
}

/** Two copies of one batch, neither of which is known to have left the log. */
interface DuplicatedBatch {
  readonly original: Produced;
  readonly retry: InPartition<Produced>;
  /** The broker acknowledged both copies, and no leader change may have removed one. */
  readonly isProven: boolean;
}

/** The first of several duplicated batches, with the totals of them all. */
interface Duplicates extends DuplicatedBatch {
  readonly batches: number;
  /** The number of extra copies. A record that was written three times counts twice here, and once in `distinctRecords`. */
  readonly records: number;
  readonly distinctRecords: number;
  readonly lastRequest: RequestInfo;
}

/** The duplicates of each client in each topic. The proven ones are counted separately from the possible ones. */
export const duplicatesOf = memoized((model): Duplicates[] => {
  const groups = groupByFields(duplicatedBatches(model), ({ retry, isProven }) => [retry.request.client.serial, retry.topic, isProven]);
  return groups.map(totalOf);
});

function duplicatedBatches(model: Model): DuplicatedBatch[] {
  // A broker doesn't process a request that arrives after the SASL session has expired (KIP-368).
  const unprocessedRequests = model.connections.unanswered.all().filter(({ login }) => login === 'expired');
  const unprocessedPackets = new Set(unprocessedRequests.map(({ request }) => request.sentAt));

  return model.producers.repeats
    .all()
    .filter(({ original }) => !unprocessedPackets.has(original.request.sentAt))
    .filter(({ original, retry }) => !isRemoved(model, original) && !isRemoved(model, retry))
    .map(({ original, retry, isProven: areBothAcknowledged }) => {
      const isProven = areBothAcknowledged && !mayBeRemoved(model, original, retry);
      return { original, retry: inPartition(model, retry), isProven };
    });
}

function totalOf(duplicates: NonEmpty<DuplicatedBatch>): Duplicates {
  const [first] = duplicates;
  const last = duplicates.at(-1) ?? first;
  const retries = duplicates.map(({ retry }) => retry);
  const retriesByBatch = groupByFields(retries, ({ partition, batches }) => [partition.index, batches.checksum, batches.maxTimestamp]);

  return {
    ...first,
    batches: retriesByBatch.length,
    records: sumOf(retries, ({ batches }) => batches.records),
    distinctRecords: sumOf(retriesByBatch, ([firstRetry]) => firstRetry.batches.records),
    lastRequest: last.retry.request,
  };
}

/** The Produce requests with acks=0 that were the last request of their connection. */
export function unacknowledgedWrites(model: Model): { readonly request: RequestInfo; readonly topics: readonly Topic[] }[] {
  return [...model.connections.closeTriggers.values()]
    .filter((trigger) => trigger.kind === 'acks-0')
    .map(({ request, topics }) => ({ request, topics: topics.map((topic) => topicAt(model, topic, request.server)) }));
}
