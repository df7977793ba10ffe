import type { FieldDefinition } from './definition.ts';

/** What a field's value identifies. A `coordinatorKey` is a group or a transactional id, as the request's `keyType` says. */
export type Role = NonNullable<FieldDefinition['entityType']> | 'topicId' | 'partition' | 'coordinatorKey' | 'resourceName';

/** The roles of fields that have no `entityType` in Kafka's definitions. Patterns match `Message.Field type`. */
const unmarked: readonly (readonly [RegExp, Role])[] = [
  [/\.TopicId uuid$/, 'topicId'],
  [/\.(Index|Partition|PartitionIndex|PartitionId) int32$|\.(Partitions|PartitionIndexes) \[\]int32$/, 'partition'],
  [/^FindCoordinator\w+\.(Key|CoordinatorKeys) /, 'coordinatorKey'],
  [/\.ResourceName string$/, 'resourceName'],
  [/ShareGroupState\w+\.GroupId /, 'groupId'],
  [/^ConsumerProtocolSubscription\.Topics /, 'topicName'],
];

/** The role of a field of a message, or of each element if it is an array. */
export function roleOf(message: string, { name, type, entityType }: FieldDefinition): Role | null {
  const field = `${message}.${name} ${type}`;
  return entityType ?? unmarked.find(([pattern]) => pattern.test(field))?.[1] ?? null;
}
