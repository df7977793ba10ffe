import { groupBy } from '../../base/collections.ts';
import type { Acl } from '../../protocol/schema/acls.ts';
import { type Model, memoized } from '../model/model.ts';
import type { StoredOperation } from '../model/operations.ts';
import { type Group, groupAt } from './groups/groups.ts';
import { type AnyResource, resourceAt } from './resources.ts';
import { type Topic, topicAt } from './topics/topics.ts';

interface Entities {
  topic: Topic;
  group: Group;
  topics: readonly Topic[];
}

/** A stored fact whose members `topic`, `group` and `topics` hold resolved objects instead of names. */
type WithEntities<Fact> = { readonly [Key in keyof Fact]: Key extends keyof Entities ? Entities[Key] : Fact[Key] };

/** The creation or deletion of an ACL, with the resource that the ACL applies to. */
type AclOperation = Extract<StoredOperation, { acl: Acl }> & { readonly target: AnyResource };

/** An admin action that a broker accepted, other than a change of configs. */
export type AdminOperation = WithEntities<Exclude<StoredOperation, { acl: Acl }>> | AclOperation;

/** All operations in order of time, with their topics, groups and ACL resources resolved. */
export function operationsOf(model: Model): AdminOperation[] {
  return model.operations.all().map((operation): AdminOperation => {
    const { server } = operation.request;
    if ('topic' in operation) return { ...operation, topic: topicAt(model, operation.topic, server) };
    if ('acl' in operation) return { ...operation, target: resourceAt(model, operation.acl, server) };
    if (!('group' in operation)) return operation;

    const group = groupAt(model, operation.group, server);
    if (operation.kind === 'group-deleted') return { ...operation, group };
    return { ...operation, group, topics: operation.topics.map((topic) => topicAt(model, topic, server)) };
  });
}

const byTopic = memoized((model) => groupBy(operationsOf(model), (each) => ('topic' in each ? each.topic : null)));

/** The operations of one kind on a topic, in order of time. */
export function operationsOnTopic(model: Model, topic: Topic, kind: AdminOperation['kind']): AdminOperation[] {
  return (byTopic(model).get(topic) ?? []).filter((each) => each.kind === kind);
}
