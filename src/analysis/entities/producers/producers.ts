import { groupBy, sumOf, unique } from '../../../base/collections.ts';
import type { TimestampType } from '../../../contract/traffic-rows.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Transaction } from '../../model/producers/transactions/transaction.ts';
import type { TransactionalWriter } from '../../model/producers/transactions/transactional-writer.ts';
import type { FetchPosition } from '../consumers/positions.ts';
import { type Group, groupAt } from '../groups/groups.ts';
import { type InPartition, inPartition, logsOf, type Partition, type Topic, topicAt } from '../topics/topics.ts';

/** A transactional producer in one partition. */
export type PartitionWriter = InPartition<TransactionalWriter>;

export const writersOf = memoized((model): PartitionWriter[] =>
  Array.from(model.transactions.writers.values(), (each) => inPartition(model, each)),
);

/** The topics to which a transaction wrote. */
export function topicsWrittenBy(model: Model, { writes }: Transaction): Topic[] {
  return Array.from(writes.keys(), ({ nameOrId, server }) => topicAt(model, nameOrId, server));
}

/** The partitions to which a transaction wrote. One that had several leaders meanwhile is listed once. */
export function partitionsWrittenBy(model: Model, { writes }: Transaction): Partition[] {
  return unique([...writes.keys()], ({ nameOrId, server, index }) => topicAt(model, nameOrId, server).partition(index));
}

/** The group whose offsets a transaction commits. */
export function groupCommittedBy(model: Model, { groupId, request }: Transaction): Group | null {
  return groupId === null ? null : groupAt(model, groupId, request.server);
}

const abortedWritesByPartition = memoized((model) =>
  groupBy(model.transactions.abortedWrites(), ({ log }) => topicAt(model, log.nameOrId, log.server).partition(log.index)),
);

/**
 * How many records of aborted transactions a connection fetched, at least. Brokers list aborted transactions only for read_committed
 * (`LocalLog.read`), so this uses the aborts that the capture shows at the producers.
 */
export function abortedRecordsRead(model: Model, position: FetchPosition): number {
  const isStartUnknown = position.firstOffset < 0;
  if (isStartUnknown || hasSkippedOffsets(position)) return 0;

  const abortedWrites = abortedWritesByPartition(model).get(position.partition) ?? [];
  // A transaction's records may be mixed with those of other producers. For a lower bound, every unread offset is assumed to hold one of
  // them: of 8 aborted records within the offsets 100 to 109, a consumer that began at 103 read at least 8 - 3 = 5.
  return sumOf(abortedWrites, (write) => {
    const unreadBefore = Math.max(0, position.firstOffset - write.firstOffset);
    const unreadAfter = Math.max(0, write.nextOffset - position.furthestOffset);
    return Math.max(0, write.records - (unreadBefore + unreadAfter));
  });
}

/** `readsWithoutSkipSince` begins as the time of the first Fetch, and moves whenever the consumer skips offsets. */
function hasSkippedOffsets(position: FetchPosition): boolean {
  const firstFetchAt = position.request.sentAt;
  return position.readsWithoutSkipSince !== firstFetchAt;
}

/** The records whose timestamps are far from the capture's clock and were not replaced by the broker, by client and topic. */
export function skewedRecordsOf(model: Model) {
  const skewedRecords = Array.from(model.producers.skewed.values(), (each) => inPartition(model, each));
  return skewedRecords.filter(({ hasResponse, topic }) => hasResponse || !topicsWithLogAppendTime(model).has(topic));
}

/** The topics for which Produce or Fetch responses show LogAppendTime, and never CreateTime. */
const topicsWithLogAppendTime = memoized((model): ReadonlySet<Topic> => {
  const logs = [...logsOf(model).values()];
  const topicsWith = (type: TimestampType) => new Set(logs.filter((log) => log.timestampType === type).map((log) => log.partition.topic));
  return topicsWith('LogAppendTime').difference(topicsWith('CreateTime'));
});

/** The Produce requests with acks=0 that were the last request of their connection. */
export function unacknowledgedWrites(model: Model): { readonly request: RequestInfo; readonly topics: readonly Topic[] }[] {
  return [...model.connections.closeTriggers.values()]
    .filter((trigger) => trigger.kind === 'acks-0')
    .map(({ request, topics }) => ({ request, topics: topics.map((topic) => topicAt(model, topic, request.server)) }));
}
