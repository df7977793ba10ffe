import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Partition } from '../../entities/topics/topics.ts';
import type { Sentences } from '../../findings/rule.ts';
import type { PartitionIncrease } from '../../inference/topics/partition-increases.ts';
import { hasSameId } from '../../model/topics/partition-counts.ts';
import * as say from '../../names/say.ts';

/** Groups the increases that have the same old and new partition count in one cluster, so that one sentence can describe each group. */
export function groupIncreasesByCounts(increases: readonly PartitionIncrease[]): NonEmpty<PartitionIncrease>[] {
  return groupByFields(increases, ({ topic, from, to }) => [topic.clusterId, from.count, to.count, hasSameId(from, to)]);
}

/** `topic "orders" went from 3 to 4 partitions` */
export function increaseMessage(increases: NonEmpty<PartitionIncrease>): Message {
  const [{ topic, from, to }] = increases;
  const topics = increases.length === 1 ? say.topic(topic) : say.pluralize(increases.length, 'topic');
  return message`${topics} went from ${say.number(from.count)} to ${say.pluralize(to.count, 'partition')}`;
}

/** What the capture shows of how the count changed. */
export function increaseSourceSentences([{ from, to }]: NonEmpty<PartitionIncrease>): Sentences {
  return [
    message`the capture does not show a CreatePartitions request that made this change`,
    !hasSameId(from, to) && message`without topic ids to compare, a topic that was deleted and created again would look the same`,
  ];
}

/** A producer maps keys to the new partitions only after its next metadata refresh. */
export function newPartitionsSentence(newPartitionsInUse: readonly Partition[]): Message | false {
  return (
    newPartitionsInUse.length > 0 &&
    message`producers then wrote to ${say.partitions(newPartitionsInUse)}, so record keys can map to different partitions than before`
  );
}
