import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Partition } from '../../entities/topics.ts';
import type { PartitionIncrease } from '../../inference/requests/partition-increases.ts';
import { hasSameId } from '../../model/partition-counts.ts';
import * as say from '../../wording/say.ts';
import type { Sentences } from '../rule.ts';

/** The increases between the same counts in one cluster. One sentence describes them all. */
export function alikeIncreases(increases: readonly PartitionIncrease[]): NonEmpty<PartitionIncrease>[] {
  return groupByFields(increases, ({ topic, from, to }) => [topic.clusterId, from.count, to.count, hasSameId(from, to)]);
}

/** `topic "orders" went from 3 to 4 partitions` */
export function increaseMessage(alike: NonEmpty<PartitionIncrease>): Message {
  const [{ topic, from, to }] = alike;
  const topics = alike.length === 1 ? say.topic(topic) : say.pluralize(alike.length, 'topic');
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
export function newPartitionsSentence(used: readonly Partition[]): Message | false {
  return (
    used.length > 0 && message`producers then wrote to ${say.partitions(used)}, so record keys can map to different partitions than before`
  );
}
