import { type Flow, logsOf, type Partition, type Topic } from '../../entities/topics.ts';
import { firstValueOf } from './partition-offsets.ts';
import { count, type Quantity } from './quantity.ts';
import type { ScopeFacts } from './scope-facts.ts';

/** A count of partitions comes from the wire, and may be absurd. */
const MAX_PARTITIONS = 100_000;

export function partitionsOf(facts: ScopeFacts, topic: Topic): Partition[] {
  const length = Math.min(facts.partitionCountOf(topic)?.value ?? 0, MAX_PARTITIONS);
  return facts.visit(Array.from({ length }, (_, index) => topic.partition(index)));
}

/** By how many offsets a log grew in the time window, at least. */
export function growthOf(facts: ScopeFacts, partition: Partition): number {
  const gauge = facts.logOf(partition)?.highWatermark;
  const first = firstValueOf(facts, gauge);
  return first === null || first.bound ? 0 : Math.max(0, (gauge?.value ?? 0) - first.value);
}

/** Returns a lookup of the records that were appended to a partition, as far as responses confirm that. `flows` are those of its topic. */
export function writtenCounter(facts: ScopeFacts, topic: Topic, flows: readonly Flow[]): (partition: Partition) => Quantity | null {
  const traffic = logsOf(facts.model, facts.scope.filteredCounts.volumes.traffic);
  const isUndercounted = flows.some((flow) => flow.role === 'producer' && facts.isUndercounted(flow));
  const hasMarkers = topic.hasTransactions;
  return (partition) => {
    const { recordsProduced = null, recordsUnconfirmed } = traffic.get(partition) ?? {};
    const hasOtherWriters = !hasMarkers && growthOf(facts, partition) > (recordsProduced ?? 0);
    return count(recordsProduced, isUndercounted || hasOtherWriters || Boolean(recordsUnconfirmed));
  };
}
