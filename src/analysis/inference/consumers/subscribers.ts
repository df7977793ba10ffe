import { getOrCreate } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../request/instants.ts';
import { assignedPartitions, currentDescription, type MemberTopics, subscribedTopics } from '../../entities/assignments.ts';
import type { Group } from '../../entities/groups.ts';
import { memberships } from '../../entities/memberships.ts';
import type { CommittedOffset } from '../../entities/offsets.ts';
import type { Topic } from '../../entities/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Participant } from '../../model/participants.ts';
import { secondsOf } from '../../model/series.ts';
import { hasDropped } from '../blind-spots.ts';
import { isCapturedAtServer } from '../capture-point.ts';

// Decides whether a group has stopped consuming a topic. That needs the subscriptions of all its members, also of those outside the
// capture. Only a description of the group and the JoinGroup response to its leader list them all.

/** The topics that the members of a group subscribe to or are assigned. */
interface GroupTopics {
  readonly topics: ReadonlySet<Topic>;
  /** When the capture first showed them. */
  readonly since: PacketPosition;
}

/**
 * Whether a group has members at the time `end`, and none of them subscribes to the topic of these offsets. A group without members is
 * left out, since its consumers may assign their own partitions. The offsets are those of one group and topic.
 */
export function isUnsubscribed(model: Model, offsets: readonly CommittedOffset[], end: Instant | null): boolean {
  const [first] = offsets;
  if (first === undefined || first.topic.isUnnamed) return false;
  const known = getOrCreate(topicsOfGroups(model), first.group, () => topicsOfAllMembers(model, first.group));
  if (known === null || known.topics.has(first.topic) || elapsed(end, known.since) > 0) return false;
  const since = secondsOf(known.since);
  const hasMoved = ({ committed }: CommittedOffset) => committed.first?.value !== committed.value && (committed.last?.time ?? 0) > since;
  return !offsets.some((offset) => hasMoved(offset) || elapsed(known.since, offset.committer?.sentAt ?? null) > 0);
}

/** Whether the capture shows all present members of a group. One taken on a client's host may have only those on that host. */
export function showsAllMembers(model: Model, group: Group): boolean {
  if (currentDescription(model, group) !== undefined) return true;
  if (hasDropped(model, 'members')) return false;
  const listed = membersListedToLeader(model, group);
  const coordinator = memberships(model).get(group)?.lastRequest.server;
  return listed.length > 0 ? listed.every(({ member }) => member) : coordinator !== undefined && isCapturedAtServer(model, coordinator);
}

const topicsOfGroups = memoized(() => new Map<Group, GroupTopics | null>());

/** Null unless the capture shows the subscription of each member. */
function topicsOfAllMembers(model: Model, group: Group): GroupTopics | null {
  const members = describedMembers(model, group) ?? membersListedToLeader(model, group);
  const [first] = members;
  if (first === undefined || members.some(({ topics, pattern }) => topics === undefined || pattern)) return null;
  const topicsOf = (member: MemberTopics) => [
    ...(subscribedTopics(model, member) ?? []),
    ...assignedPartitions(model, member).map(({ topic }) => topic),
  ];
  return { topics: new Set(members.flatMap(topicsOf)), since: first.request.answeredAt };
}

/** A group that is not stable is about to change, so none of its members are returned. */
function describedMembers(model: Model, group: Group): MemberTopics[] | undefined {
  const description = currentDescription(model, group);
  if (description === undefined) return undefined;
  const { state, members, request } = description;
  return state === 'Stable' ? members.map((member) => ({ ...member, request })) : [];
}

/** The members of the latest generation, if the capture has the JoinGroup of its leader and that leader is still in it. */
function membersListedToLeader(model: Model, group: Group): Participant[] {
  const { participants = [] } = memberships(model).get(group) ?? {};
  const latest = participants.filter(({ generation }) => generation === participants.at(-1)?.generation);
  const leader = latest.find(({ memberId, leaderId }) => memberId === leaderId);
  return leader?.join && leader.member?.end === null && leader.member.generation === leader.generation ? latest : [];
}
