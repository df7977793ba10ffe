import { indexed } from '../../../base/collections.ts';
import { type Group, groupAt } from '../../entities/groups.ts';
import { interned } from '../../entities/interned.ts';
import { memberships, membersOf } from '../../entities/memberships.ts';
import { likelyTopicAt, logsByServer, type Partition, topicAt } from '../../entities/topics.ts';
import { type CommittedOffset, committedOffsetsOf } from '../../entities/traffic.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import type { FetchPosition } from '../../model/fetch-position.ts';
import type { Member } from '../../model/members.ts';
import { secondsAt, secondsOf } from '../../model/series.ts';
import { itemsOf } from '../../model/small-index.ts';
import type { PartitionEvent } from '../../model/traffic-events.ts';

// Identifies consumers. A consumer is either a group member or a connection that fetches. A Fetch names no group, so only the client id and
// host relate the two.

/** A consumer that is back within this time was just restarted or redeployed. */
export const RESTART_SECONDS = 60;
/** The number of offsets to allow for transaction markers, which the capture shows only if they are fetched. */
export const MARKERS = 2;

/** The fetch positions of all consumers, in the order of their connections. */
export const positionsOf = derived(({ fetchers }): FetchPosition[] =>
  fetchers.all().flatMap(({ positions }) => [...positions.values()].flatMap(itemsOf)),
);

/** The partition that a request concerns. */
export function partitionAt(cluster: Cluster, { origin, topic, partition }: PartitionEvent): Partition {
  return topicAt(cluster, topic, origin.server).partition(partition);
}

/** The partition of a committed offset. */
export function committedPartition(cluster: Cluster, { server, topic, partition }: CommittedOffset): Partition {
  return topicAt(cluster, topic, server).partition(partition);
}

/** A key for one client in one partition. It is the same on all connections of that client. */
export function readerKey(cluster: Cluster, { origin, topic, partition }: PartitionEvent): string {
  return `${origin.client.serial} ${partition} ${likelyTopicAt(cluster, topic, origin.server)}`;
}

export const lagsByGroup = derived((cluster) =>
  indexed(committedOffsetsOf(cluster), ({ group, server }) => groupAt(cluster, group, server)),
);

const assigneesByGroup = derived(() => new Map<Group, Map<Partition, Member>>());

/** The member that is assigned a partition, or was last; null if the capture doesn't show one. */
export function ownerOf(cluster: Cluster, lag: CommittedOffset): Member | null {
  const { member, committer } = lag;
  const group = groupAt(cluster, lag.group, lag.server);
  const assignees = interned(assigneesByGroup(cluster), group, () => assigneesOf(cluster, group));
  const assignee = assignees.size === 0 ? undefined : assignees.get(committedPartition(cluster, lag));
  if (assignee !== undefined && assignee.generation >= (member?.generation ?? 0)) return assignee;
  return member !== null && secondsOf(member.steadySince) <= secondsAt(committer?.last) ? member : null;
}

function assigneesOf(cluster: Cluster, group: Group): Map<Partition, Member> {
  const assignees = new Map<Partition, Member>();
  for (const member of [...membersOf(cluster, group)].sort((one, other) => one.generation - other.generation))
    for (const { topic, partitions } of cluster.groups.participants.of(member)?.assignment ?? [])
      for (const partition of partitions) assignees.set(partitionAt(cluster, { origin: member.latest, topic, partition }), member);
  return assignees;
}

/**
 * Whether the log grew, in the middle third of a period, at the broker that a consumer fetched it from. If so, the consumer had no reason
 * to switch to another broker.
 */
export function grewAt(cluster: Cluster, { origin, topic, partition }: FetchPosition, from: number, to: number): boolean {
  const third = (to - from) / 3;
  // Compare hosts, because producers may use another listener of the broker, and the capture may not show its node id.
  return logsByServer(cluster, topic, partition, origin.server).some(
    ({ server, highWatermark }) => server.host === origin.server.host && highWatermark.at(from + third) !== highWatermark.at(to - third),
  );
}

export const withSharedId = derived((cluster) => {
  const namesakes = [...memberships(cluster).values()].flatMap(({ members }) => [
    ...indexed(members, ({ origin }) => origin.client.id).values(),
  ]);
  return new Set(namesakes.filter(({ length }) => length > 1).flat());
});
