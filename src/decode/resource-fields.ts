import { GROUP, TOPIC } from '../schema/enums.ts';
import { Kind, type PlanNode } from '../schema/plan.ts';

/** What the strings of fields with these names are called, whatever the message: fields themselves, or arrays of them. */
const namedTypes: ReadonlyMap<string, number> = new Map([
  ...['topic', 'topicName', 'topicNames', 'topics', 'subscribedTopicNames'].map((name) => [name, TOPIC] as const),
  ...['group', 'groupId', 'groups', 'groupIds', 'groupsNames', 'coordinatorKeys'].map((name) => [name, GROUP] as const),
]);

/** Of what type the resource is that a field names; null where it names none. */
export function resourceTypeOf(node: PlanNode, holder: PlanNode): number | null {
  if (node.kind === Kind.uuid) return node.jsonName === 'topicId' ? TOPIC : null;
  if (node.kind !== Kind.string) return null;
  const field = holder.kind === Kind.array ? holder : node;
  // A topic among topics is called `name`.
  if (field.jsonName === 'name') return /Topic(?!Config)/.test(holder.type) ? TOPIC : null;
  return namedTypes.get(field.jsonName) ?? null;
}
