import { elapsed } from '../../../../request/instants.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import type { MemberTopics } from '../../../entities/groups/assignments.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { membersOf } from '../../../entities/groups/memberships.ts';
import { departuresWithoutLeaving } from '../../../inference/connections/departures.ts';
import { removalsOf } from '../../../inference/groups/expiries.ts';
import { sessionTimeoutOf } from '../../../inference/groups/timeouts.ts';
import type { DescribedMember } from '../../../model/groups/group-descriptions.ts';
import type { Member } from '../../../model/groups/members.ts';
import { memoized } from '../../../model/model.ts';
import type { ScopeFacts } from '../scope-facts.ts';

/** The members that only a description of the group shows, because their requests are not in the capture. */
export function describedMembersOf(facts: ScopeFacts, group: Group): (DescribedMember & MemberTopics)[] {
  const description = facts.descriptionOf(group);
  if (description === undefined) return [];

  const capturedIds = new Set(membersOf(facts.model, group).flatMap(({ id, firstId }) => [id, firstId]));
  return description.members
    .filter(({ memberId }) => !capturedIds.has(memberId))
    .map((member) => ({ ...member, request: description.request }));
}

/**
 * Whether the coordinator had redirected or disconnected a member by the end of the time window. Such a member may have continued at a
 * broker outside the capture, so its silence doesn't show that it is gone.
 */
export function isOutOfSight(facts: ScopeFacts, { lastRequest, hasLostCoordinator }: Member): boolean {
  if (hasLostCoordinator) return facts.isBeforeWindowEnd(lastRequest.sentAt);

  const connection = connectionOf(facts.model, lastRequest);
  if (!connection?.ended) return false;
  return connection.endedBy === 'server' && facts.isBeforeWindowEnd(connection.ended);
}

const disconnectTimes = memoized((model) => new Map(departuresWithoutLeaving(model).map(({ member, at }) => [member, at])));

/** What had become of a member by the end of the time window; null if it was still there. */
export function absenceOf(facts: ScopeFacts, member: Member): Message | null {
  const { end, fencedAt, lastRequest, assumedSessionTimeoutMillis } = member;
  if (fencedAt && facts.isBeforeWindowEnd(fencedAt)) return message`fenced at ${facts.timeText(fencedAt)}`;

  if (end && facts.isBeforeWindowEnd(end.request.sentAt)) {
    const time = facts.timeText(end.request.sentAt);
    // The capture shows only when a member learned of its removal.
    return end.how === 'removed' ? message`removed before ${time}` : message`${literal(end.how)} at ${time}`;
  }

  const disconnectedAt = disconnectTimes(facts.model).get(member);
  if (disconnectedAt && facts.isBeforeWindowEnd(disconnectedAt))
    return message`disconnected at ${facts.timeText(disconnectedAt)} without leaving`;

  const lastSeenAt = lastRequest.answeredAt;
  const rebalanceWithoutMember = removalsOf(facts.model).get(member);
  if (rebalanceWithoutMember && facts.isBeforeWindowEnd(rebalanceWithoutMember.first))
    return message`gone, last seen at ${facts.timeText(lastSeenAt)}`;
  if (isOutOfSight(facts, member)) return message`last group request at ${facts.timeText(lastSeenAt)}`;

  // Without a rebalance, nothing proves that a silent member is gone, so the text says only when it was last seen.
  const sessionMillis = sessionTimeoutOf(facts.model, member)?.millis ?? assumedSessionTimeoutMillis;
  return elapsed(lastSeenAt, facts.end) > sessionMillis ? message`last seen at ${facts.timeText(lastSeenAt)}` : null;
}
