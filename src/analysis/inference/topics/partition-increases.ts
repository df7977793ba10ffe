import { groupBy } from '../../../base/collections.ts';
import { isAfter, isBefore } from '../../../request/instants.ts';
import { type AdminOperation, operationsOf } from '../../entities/operations.ts';
import { type Topic, topicAt } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { CountIncrease } from '../../model/topics/partition-counts.ts';

/** A partition count that grew between two responses. */
export interface PartitionIncrease extends Omit<CountIncrease, 'topic'> {
  readonly topic: Topic;
  /** Whether the capture has the CreatePartitions request. */
  readonly isRequested: boolean;
}

/** If a topic was deleted or created between two counts, they belong to different topics of the same name, and are no increase. */
const increasesByTopic = memoized((model) => {
  const increases = model.topics.countIncreases.all().flatMap(({ topic: name, from, to }): PartitionIncrease[] => {
    const topic = topicAt(model, name, to.request.server);
    const oldCountSeenAt = from.request.answeredAt;
    const newCountSeenAt = to.request.answeredAt;

    const operations = operationsByTopic(model).get(topic) ?? [];
    const operationsBeforeNewCount = operations.filter(({ request }) => isBefore(request.sentAt, newCountSeenAt));
    const operationsInBetween = operationsBeforeNewCount.filter(({ request }) => isAfter(request.sentAt, oldCountSeenAt));
    if (operationsInBetween.some(({ kind }) => kind === 'topic-deleted' || kind === 'topic-created')) return [];

    const isRequested = operationsBeforeNewCount.some((operation) => operation.kind === 'partitions-added' && operation.count === to.count);
    return [{ topic, from, to, isRequested }];
  });
  return groupBy(increases, ({ topic }) => topic);
});

const operationsByTopic = memoized((model) => groupBy(operationsOf(model), (operation) => ('topic' in operation ? operation.topic : null)));

/** The increases whose CreatePartitions request is not in the capture. Those with a request are reported as admin operations. */
export function unrequestedIncreases(model: Model): PartitionIncrease[] {
  return [...increasesByTopic(model).values()].flat().filter(({ isRequested }) => !isRequested);
}

/** The partition count before a CreatePartitions request, which has only the new total. Null unless responses show both counts. */
export function countBefore(model: Model, { topic, count, request }: Extract<AdminOperation, { kind: 'partitions-added' }>): number | null {
  const increases = increasesByTopic(model).get(topic) ?? [];
  const increase = increases.find(({ to }) => to.count === count && isAfter(to.request.answeredAt, request.sentAt));
  return increase?.from.count ?? null;
}
