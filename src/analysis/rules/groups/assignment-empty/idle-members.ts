import { isNonEmpty, type NonEmpty, sumOf } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import { topicsByGroup } from '../../../entities/groups/assignments.ts';
import type { Membership } from '../../../entities/groups/memberships.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import { wouldShowTraffic } from '../../../inference/capture/coverage.ts';
import type { Member } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';

/**
 * In an incremental rebalance, a new member waits until the others have revoked its partitions. That takes two heartbeat intervals of 5 s
 * (KIP-429, KIP-848), and this allows 2 s more.
 */
const HANDOVER_MILLIS = 12_000;

/** The members of a group that have had no partition for too long. */
export interface IdleMembers {
  readonly members: NonEmpty<Member>;
  readonly topics: readonly Topic[];
  /** The regular expression by which they subscribe, if any. */
  readonly pattern: string | undefined;
  /** Null unless the group is known to have more members than partitions. */
  readonly surplus: { readonly memberCount: number; readonly partitionCount: number } | null;
}

export function idleMembersOf(model: Model, { group, members }: Membership): IdleMembers | null {
  // A member has a positive generation or member epoch once the coordinator has admitted it to the group.
  const admittedMembers = members.filter(({ generation }) => generation > 0);
  const emptyMembers = admittedMembers.filter((member) => hasEmptyAssignment(model, member));
  const lastEmptyAssignment = emptyMembers.at(-1)?.assignment;
  if (!lastEmptyAssignment) return null;

  const topics = [...(topicsByGroup(model).get(group) ?? [])];
  const pattern = emptyMembers.map((member) => model.groups.participants.of(member)?.pattern).find(Boolean);
  if (topics.length === 0 && pattern === undefined) return null;

  // The capture shows only those matches of a pattern that were assigned, so their partitions can't be counted.
  const arePartitionsKnown = pattern === undefined;
  // Several members of a share group can read one partition (KIP-932), so there are never too many.
  const sharesPartitions = members.some(({ protocol }) => protocol === 'share');
  const surplus = arePartitionsKnown && !sharesPartitions ? surplusAt(lastEmptyAssignment.since, admittedMembers, topics) : null;

  // If there may be enough partitions, a member may just be waiting for the others to revoke some.
  const mayHaveEnoughPartitions = surplus === null;
  const allowedIdleMillis = mayHaveEnoughPartitions ? HANDOVER_MILLIS : 0;
  const idleMillisOf = ({ assignment, lastRequest }: Member) => elapsed(assignment?.since ?? null, lastRequest.answeredAt);
  const idleMembers = emptyMembers.filter((member) => idleMillisOf(member) > allowedIdleMillis);
  return isNonEmpty(idleMembers) ? { members: idleMembers, topics, pattern, surplus } : null;
}

/** Whether the member's last assignment was empty, and the capture would show a later one. */
function hasEmptyAssignment(model: Model, { assignment, lastRequest }: Member): boolean {
  return assignment?.partitions === 0 && wouldShowTraffic(model, lastRequest, assignment.since, lastRequest.answeredAt);
}

/** The numbers of members and partitions at `time`, if the members are known to outnumber the partitions; otherwise null. */
function surplusAt(time: PacketPosition, members: readonly Member[], topics: readonly Topic[]): IdleMembers['surplus'] {
  if (topics.some((topic) => topic.partitionCount === null)) return null;

  const isPresent = ({ request: firstRequest, lastRequest }: Member) => {
    const joinedLater = isAfter(firstRequest.sentAt, time);
    return !joinedLater && isAfter(lastRequest.answeredAt, time);
  };
  const memberCount = members.filter(isPresent).length;
  const partitionCount = sumOf(topics, (topic) => topic.partitionCount ?? 0);
  return memberCount > partitionCount ? { memberCount, partitionCount } : null;
}
