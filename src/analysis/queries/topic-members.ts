import type { TopicMembers } from '../../contract/traffic-rows.ts';
import type { Partition, Topic } from '../entities/topics.ts';

/** The members that identify a topic in a row. */
export function topicMembers({ name: topic, id: topicId, clusterId, isNameInferred }: Topic): TopicMembers {
  return { topic, topicId, ...(clusterId !== null && { clusterId }), ...(isNameInferred && { isNameInferred }) };
}

/** Like {@link topicMembers}, with the partition's index before the optional members. */
export function partitionMembers(partition: Partition) {
  const { topic, topicId, ...optionalMembers } = topicMembers(partition.topic);
  return { topic, topicId, partition: partition.index, ...optionalMembers };
}
