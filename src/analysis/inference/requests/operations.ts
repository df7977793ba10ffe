import { grouped, indexed } from '../../../base/collections.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { groupAt } from '../../entities/groups.ts';
import { membersOf } from '../../entities/memberships.ts';
import { type Topic, topicAt } from '../../entities/topics.ts';
import { flowsOf } from '../../entities/traffic.ts';
import { isAfter } from '../../instants.ts';
import type { Origin } from '../../model/clients.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import type { Operation } from '../../model/operations.ts';

/** The admin operations, sorted by time. Topic ids are replaced by names if the capture has them. */
export const adminOperations = derived((cluster) => {
  const seen = new Set<object | undefined>();
  return cluster.operations.all().flatMap((operation): Operation[] => {
    const { origin } = operation;
    if ('topic' in operation) return [{ ...operation, topic: topicAt(cluster, operation.topic, origin.server).name }];
    if (operation.kind !== 'offsets-set') return [operation];
    // How far the offsets moved is known only for a client's first commit to a group.
    const nonMember = cluster.offsets.nonMember(origin.client, operation.group);
    const moved = seen.has(nonMember) ? null : (nonMember?.moved ?? null);
    seen.add(nonMember);
    return isReset(cluster, origin, operation.group) ? [{ ...operation, moved }] : [];
  });
});

/**
 * Whether a non-member's commit is an offset reset by an operator. Consumers that assign their own partitions, and MirrorMaker, commit in
 * the same way, but regularly and only forward. A tool first describes the group, to make sure that it is empty
 * (`ConsumerGroupCommand.resetOffsets`).
 */
function isReset(cluster: Cluster, { client, endpoint, server }: Origin, group: string): boolean {
  const nonMember = cluster.offsets.nonMember(client, group);
  if (nonMember === undefined) return true;
  const members = membersOf(cluster, groupAt(cluster, group, server));
  if (nonMember.isRegular) return members.length > 0 && members.every(({ origin }) => origin.client !== client);
  if (nonMember.hasDescribed || nonMember.moved?.back) return true;
  return members.length > 0 && members.every(({ latest }) => latest.endpoint !== endpoint);
}

/** The topic of an operation on a single topic, else null. */
export function topicOfOperation(cluster: Cluster, operation: Operation): Topic | null {
  return 'topic' in operation ? topicAt(cluster, operation.topic, operation.origin.server) : null;
}

/** The CreateTopics operations of each topic. */
export const creations = derived((cluster) =>
  indexed(
    adminOperations(cluster).filter(({ kind }) => kind === 'topic-created'),
    (creation) => topicOfOperation(cluster, creation),
  ),
);

/**
 * For each operation that creates, changes or deletes a topic, ACL, quota or password: the previous and the next operation on the same
 * target.
 */
export const adjacentOperations = derived((cluster) => {
  const series = grouped(
    adminOperations(cluster).filter((each) => targetOf(each) !== null),
    (each) => [clusterIdOf(cluster, each.origin.server), targetOf(each)],
  );
  return new Map(series.flatMap((all) => all.map((each, index) => [each, { previous: all[index - 1], next: all[index + 1] }] as const)));
});

function targetOf(operation: Operation): unknown {
  if (operation.kind === 'quota') return [operation.entity, operation.key];
  if ('user' in operation) return [operation.user, operation.mechanism];
  if ('acl' in operation) return operation.acl;
  return operation.kind === 'topic-created' || operation.kind === 'topic-deleted' ? operation.topic : null;
}

const flowsByTopic = derived((cluster) => indexed(flowsOf(cluster), ({ topic, origin }) => topicAt(cluster, topic, origin.server)));

/** The producers and consumers that had used a topic before an operation on it. */
export function earlierUsers(cluster: Cluster, operation: Operation): Origin['client'][] {
  const topic = topicOfOperation(cluster, operation);
  const flows = (topic && flowsByTopic(cluster).get(topic)) ?? [];
  return flows.filter(({ role, first }) => role !== 'follower' && isAfter(operation.origin.last, first)).map(({ origin }) => origin.client);
}

/** Whether a client deleted a topic that it had created in the capture itself and that no other host had used, as tests do. */
export function isTemporaryTopic(cluster: Cluster, deletion: Operation): boolean {
  const { client } = deletion.origin;
  const previous = adjacentOperations(cluster).get(deletion)?.previous;
  if (previous?.kind !== 'topic-created' || previous.origin.client !== client) return false;
  return earlierUsers(cluster, deletion).every(({ host }) => host === client.host);
}
