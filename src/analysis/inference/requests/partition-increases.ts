import { groupBy } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import { type Operation, operationsOf } from '../../entities/operations.ts';
import { type Topic, topicAt } from '../../entities/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { CountIncrease } from '../../model/partition-counts.ts';

/** A partition count that grew between two responses. */
export interface PartitionIncrease extends Omit<CountIncrease, 'topic'> {
  readonly topic: Topic;
  /** Whether the capture has the CreatePartitions request. */
  readonly isRequested: boolean;
}

/** By topic, without the topics that were deleted or created in between. */
const increasesByTopic = memoized((model) => {
  const increases = model.topics.countIncreases.all();
  const operations = groupBy(increases.length > 0 ? operationsOf(model) : [], (each) => ('topic' in each ? each.topic : null));
  const all = increases.flatMap(({ topic: name, from, to }): PartitionIncrease[] => {
    const topic = topicAt(model, name, to.request.server);
    const earlier = (operations.get(topic) ?? []).filter(({ request }) => isAfter(to.request.answeredAt, request.sentAt));
    const isReplaced = earlier.some(
      ({ kind, request }) => (kind === 'topic-deleted' || kind === 'topic-created') && isAfter(request.sentAt, from.request.answeredAt),
    );
    const isRequested = earlier.some((each) => each.kind === 'partitions-added' && each.count === to.count);
    return isReplaced ? [] : [{ topic, from, to, isRequested }];
  });
  return groupBy(all, ({ topic }) => topic);
});

/** The increases that only responses show. The others are admin operations. */
export function unrequestedIncreases(model: Model): PartitionIncrease[] {
  return [...increasesByTopic(model).values()].flat().filter(({ isRequested }) => !isRequested);
}

/** The partition count before a CreatePartitions request, which has only the new total. Null unless responses show both. */
export function countBefore(model: Model, { topic, count, request }: Extract<Operation, { kind: 'partitions-added' }>): number | null {
  const increases = increasesByTopic(model).get(topic);
  return increases?.find(({ to }) => to.count === count && isAfter(to.request.answeredAt, request.sentAt))?.from.count ?? null;
}
