import type { TopicMembers } from '../../../../contract/traffic-rows.ts';
import type { Partition, Topic } from '../../../entities/topics/topics.ts';

/** The fields that identify a topic in a row. */
export function topicFields({ name: topic, id: topicId, clusterId, isNameInferred }: Topic): TopicMembers {
  return { topic, topicId, ...(clusterId !== null && { clusterId }), ...(isNameInferred && { isNameInferred }) };
}

/** Like {@link topicFields}, with the partition's index before the optional fields. */
export function partitionFields(partition: Partition) {
  const { topic, topicId, ...optionalMembers } = topicFields(partition.topic);
  return { topic, topicId, partition: partition.index, ...optionalMembers };
}
