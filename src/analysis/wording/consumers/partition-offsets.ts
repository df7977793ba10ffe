import { groupByFields, unique } from '../../../base/collections.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { Partition } from '../../entities/topics/topics.ts';
import * as say from '../../names/say.ts';

export interface PartitionOffset {
  readonly partition: Partition;
  readonly offset: number;
}

/** `offset 0 in partitions 0 and 1 of topic "a"`, `offset 23 in partition 0 and offset 13 in partition 1 of topic "a"` */
export function offsetsInPartitions(offsets: readonly PartitionOffset[]): Message {
  return say.list(groupByFields(offsets, ({ partition }) => partition.topic).map(inOneTopic));
}

function inOneTopic(offsets: readonly [PartitionOffset, ...PartitionOffset[]]): Message {
  const [{ offset, partition }] = offsets;
  if (unique(offsets, (each) => each.offset).length === 1)
    return message`offset ${offset} in ${say.partitions(offsets.map((each) => each.partition))}`;

  const sorted = offsets.toSorted((one, other) => one.partition.index - other.partition.index);
  const clauses = sorted.map((each) => message`offset ${each.offset} in partition ${each.partition.index}`);
  return message`${say.list(clauses)} of ${say.topic(partition.topic)}`;
}
