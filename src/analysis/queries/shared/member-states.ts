import { elapsed } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import type { MemberTopics } from '../../entities/assignments.ts';
import { connectionOf } from '../../entities/connections.ts';
import type { Group } from '../../entities/groups.ts';
import { membersOf } from '../../entities/memberships.ts';
import { departuresWithoutLeaving } from '../../inference/connections/departures.ts';
import { removalsOf } from '../../inference/groups/expiries.ts';
import { sessionTimeoutOf } from '../../inference/groups/timeouts.ts';
import type { DescribedMember } from '../../model/group-descriptions.ts';
import type { Member } from '../../model/members.ts';
import { memoized } from '../../model/model.ts';
import type { ScopeFacts } from './scope-facts.ts';

/** The members that only a description of the group shows, because their requests are not in the capture. */
export function describedMembersOf(facts: ScopeFacts, group: Group): (DescribedMember & MemberTopics)[] {
  const description = facts.descriptionOf(group);
  if (description === undefined) return [];
  const seen = new Set(membersOf(facts.model, group).flatMap(({ id, firstId }) => [id, firstId]));
  return description.members.flatMap((member) => (seen.has(member.memberId) ? [] : { ...member, request: description.request }));
}

export const departures = memoized((model) => new Map(departuresWithoutLeaving(model).map(({ member, at }) => [member, at])));

/** Its coordinator redirected or disconnected it, so it may have gone on at a broker outside the capture. */
export function isOutOfSight(facts: ScopeFacts, { lastRequest, hasLostCoordinator }: Member): boolean {
  const { endedBy, ended } = connectionOf(facts.model, lastRequest) ?? {};
  return hasLostCoordinator ? facts.hasHappened(lastRequest.sentAt) : endedBy === 'server' && !!ended && facts.hasHappened(ended);
}

/** What had become of a member by the end of the time window; null if it was still there. */
export function absenceOf(facts: ScopeFacts, member: Member): Message | null {
  const { end, fencedAt, lastRequest, sessionTimeoutMillis } = member;
  const departure = departures(facts.model).get(member);
  if (fencedAt && facts.hasHappened(fencedAt)) return message`fenced at ${facts.when(fencedAt)}`;
  // The capture shows only when a member learned of its removal.
  if (end && facts.hasHappened(end.request.sentAt)) {
    const time = facts.when(end.request.sentAt);
    return end.how === 'removed' ? message`removed before ${time}` : message`${literal(end.how)} at ${time}`;
  }
  if (departure && facts.hasHappened(departure)) return message`disconnected at ${facts.when(departure)} without leaving`;
  const lastSeen = () => message`last seen at ${facts.when(lastRequest.answeredAt)}`;
  const removal = removalsOf(facts.model).get(member);
  if (removal && facts.hasHappened(removal.first)) return message`gone, ${lastSeen()}`;
  if (isOutOfSight(facts, member)) return message`last group request at ${facts.when(lastRequest.answeredAt)}`;
  // Without a rebalance, nothing shows that it is gone.
  const sessionMillis = sessionTimeoutOf(facts.model, member)?.millis ?? sessionTimeoutMillis;
  return elapsed(lastRequest.answeredAt, facts.end) > sessionMillis ? lastSeen() : null;
}
