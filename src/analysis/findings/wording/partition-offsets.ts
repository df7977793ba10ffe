import { groupByFields, unique } from '../../../base/collections.ts';
import { type Message, message, typed } from '../../../contract/message.ts';
import type { Partition, Topic } from '../../entities/topics.ts';
import * as say from '../say.ts';

export interface PartitionOffset {
  readonly partition: Partition;
  readonly offset: number;
}

/** `offset 0 in partitions 0 and 1 of topic "a"`, `offset 23 in partition 0 and 13 in partition 1 of topic "a"` */
export function offsetsInPartitions(all: readonly PartitionOffset[]): Message {
  return say.list(
    groupByFields(all, ({ partition }) => partition.topic).map(
      (same) => message`${inOneTopic(same)}${likelyName(same[0].partition.topic)}`,
    ),
  );
}

/** ` (inferred name "a")` for a topic that the capture has only by its id, if its consumer's other requests imply the name. */
function likelyName(topic: Topic): Message {
  return topic.likely === topic ? [] : message` (inferred name ${typed('topic', topic.likely.name)})`;
}

function inOneTopic(all: readonly [PartitionOffset, ...PartitionOffset[]]): Message {
  const [{ offset, partition }] = all;
  if (unique(all, (each) => each.offset).length === 1)
    return message`offset ${offset} in ${say.partitions(all.map((each) => each.partition))}`;
  const sorted = all.toSorted((one, other) => one.partition.index - other.partition.index);
  return message`${say.list(sorted.map((each) => message`offset ${each.offset} in partition ${each.partition.index}`))} of ${say.topic(partition.topic)}`;
}
