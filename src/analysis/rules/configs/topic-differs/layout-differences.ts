// A topic's "layout" is its partition count and replication factor. `write` is the part of a CreateTopics request for one topic.

import type { ConfigWrite } from '../../../../configs/messages/facts.ts';
import { isAccepted } from '../../../../configs/messages/writes.ts';
import { literal, message } from '../../../../wording/message.ts';
import type { AdminOperation } from '../../../entities/operations.ts';
import { topicOfConfig } from '../../../entities/resources.ts';
import { adminOperations } from '../../../inference/admin/operations.ts';
import { unrequestedIncreases } from '../../../inference/topics/partition-increases.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { TopicDifference } from './topic-differences.ts';

/** The differences in the numbers of partitions and replicas. */
export function* layoutDifferences(write: ConfigWrite, model: Model): Generator<TopicDifference> {
  const { layout } = write;
  if (layout === null) return;

  const actualLayout = isAccepted(write)
    ? { partitions: layout.reportedPartitions, replicas: layout.reportedReplicas }
    : existingLayout(write, model);
  if (actualLayout === null) return;

  const counts = [
    { setting: 'partition count', noun: 'partition', actual: actualLayout.partitions, requested: layout.partitions },
    { setting: 'replication factor', noun: 'replica', actual: actualLayout.replicas, requested: layout.replicas },
  ];
  for (const { setting, noun, actual, requested } of counts) {
    if (!actual || !requested || actual === requested) continue;
    const sentence = message`there ${say.be(actual, 'past')} ${say.pluralize(actual, noun)} instead of ${requested}`;
    yield { key: null, setting: literal(setting), sentence };
  }
}

/** Only a topic's last layout is known, so this is null if the layout changed during the capture. */
function existingLayout(write: ConfigWrite, model: Model) {
  const topic = topicOfConfig(model, write);
  if (topicsWithChangedLayout(model).has(topic)) return null;
  return { partitions: topic.partitionCount, replicas: topic.stateOf(0)?.replicas.length };
}

const LAYOUT_OPERATIONS = new Set<AdminOperation['kind']>(['partitions-added', 'reassigned', 'topic-deleted']);

const topicsWithChangedLayout = memoized((model) => {
  const topics = new Set(unrequestedIncreases(model).map(({ topic }) => topic));
  for (const operation of adminOperations(model)) {
    if ('topic' in operation && LAYOUT_OPERATIONS.has(operation.kind)) topics.add(operation.topic);
  }
  return topics;
});
