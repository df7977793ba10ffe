import { groupBy } from '../../../base/collections.ts';
import { isBefore } from '../../../request/instants.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { historiesOf } from '../../entities/replication/replicas.ts';
import { logsOf, type Partition, type Topic } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';

const writtenByTopic = memoized((model) => {
  const written = [...logsOf(model).values()].flatMap(({ partition, recordsProduced }) => (recordsProduced ? partition : []));
  return groupBy(written, ({ topic }) => topic);
});

/** The partitions from index `first` up to, but not including, `end` to which a producer has written. */
export function writtenPartitions(model: Model, topic: Topic, first: number, end: number): Partition[] {
  return (writtenByTopic(model).get(topic) ?? []).filter(({ index }) => index >= first && index < end);
}

/** The partitions that an operation added, and to which a producer has written. */
export function addedPartitionsInUse(model: Model, operation: AdminOperation): Partition[] {
  if (operation.kind !== 'partitions-added') return [];

  const { topic, count, request } = operation;
  // Whether a response listed the partition before the operation. A partition has one history for each time that its topic was created.
  const wasListedBefore = (partition: Partition) => {
    const firstListedAt = historiesOf(model, partition).at(-1)?.states[0]?.since;
    return firstListedAt !== undefined && isBefore(firstListedAt, request.sentAt);
  };

  // The request has only the new total, `count`. Every topic has a partition 0, so an earlier listing of that partition means that the old
  // partitions are known. Without such a listing, only the last partition is certainly new.
  const isOldCountKnown = wasListedBefore(topic.partition(0));
  return writtenPartitions(model, topic, 0, count).filter(
    (partition) => partition.index === count - 1 || (isOldCountKnown && !wasListedBefore(partition)),
  );
}
