import { type ClientTopicTraffic, logsOf, type Partition, type Topic } from '../../../entities/topics/topics.ts';
import type { ScopeFacts } from '../scope-facts.ts';
import { countOrLowerBound, type Quantity } from '../tables/quantity.ts';
import { firstValueOf } from './partition-offsets.ts';

/** A count of partitions comes from the wire, and may be absurd. */
const MAX_PARTITIONS = 100_000;

export function partitionsOf(facts: ScopeFacts, topic: Topic): Partition[] {
  const length = Math.min(facts.partitionCountOf(topic)?.value ?? 0, MAX_PARTITIONS);
  return facts.countTowardsWorkLimit(Array.from({ length }, (_, index) => topic.partition(index)));
}

/** By how many offsets a log grew in the time window, at least. */
export function growthOf(facts: ScopeFacts, partition: Partition): number {
  const highWatermark = facts.logOf(partition)?.highWatermark;
  const first = firstValueOf(facts, highWatermark);
  // If the first value is only a lower bound, the difference could overstate the growth.
  if (first === null || first.bound) return 0;
  return Math.max(0, (highWatermark?.value ?? 0) - first.value);
}

/**
 * Returns a function that tells how many records were appended to a partition of `topic`, as far as Produce responses confirm them.
 * `traffic` is that of the topic.
 */
export function writtenCounter(
  facts: ScopeFacts,
  topic: Topic,
  traffic: readonly ClientTopicTraffic[],
): (partition: Partition) => Quantity | null {
  const logs = logsOf(facts.model, facts.scope.filteredCounts.volumes.traffic);
  const isUndercounted = traffic.some((each) => each.role === 'producer' && facts.isUndercounted(each));
  const { hasTransactions } = topic;

  return (partition) => {
    const log = logs.get(partition);
    const recordsProduced = log?.recordsProduced ?? null;
    // If the log grew by 100 offsets and the capture shows only 60 records, producers outside the capture wrote the rest. That doesn't
    // follow in a topic with transactions, because transaction markers take offsets too.
    const hasUncapturedWriters = !hasTransactions && growthOf(facts, partition) > (recordsProduced ?? 0);
    return countOrLowerBound(recordsProduced, isUndercounted || hasUncapturedWriters || Boolean(log?.recordsUnconfirmed));
  };
}
