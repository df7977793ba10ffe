import { literal, type Message, message } from '../../../../wording/message.ts';
import type { MemberTopics } from '../../../entities/groups/assignments.ts';
import type { Group } from '../../../entities/groups/groups.ts';
import { membersOf } from '../../../entities/groups/memberships.ts';
import type { DescribedMember } from '../../../model/groups/group-descriptions.ts';
import type { Member } from '../../../model/groups/members.ts';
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

/** Whether a member may have continued at a broker outside the capture, so that its silence doesn't show that it is gone. */
export function isOutOfSight(facts: ScopeFacts, member: Member): boolean {
  return facts.absenceOf(member)?.kind === 'cut-off';
}

/** What had become of a member by the end of the time window; null if it was still there. */
export function absenceText(facts: ScopeFacts, member: Member): Message | null {
  const absence = facts.absenceOf(member);
  if (absence === null) return null;

  const time = facts.timeText(absence.at);
  switch (absence.kind) {
    case 'left':
    case 'fenced':
      return message`${literal(absence.kind)} at ${time}`;
    case 'removed':
      // The capture shows only when a member learned of its removal.
      return message`removed before ${time}`;
    case 'disconnected':
      return message`disconnected at ${time} without leaving`;
    case 'dropped':
      return message`gone, last seen at ${time}`;
    case 'cut-off':
      return message`last group request at ${time}`;
    case 'silent':
      return message`last seen at ${time}`;
  }
}
