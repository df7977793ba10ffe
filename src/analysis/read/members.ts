import type { Groups } from '../model/groups.ts';
import type { Member } from '../model/members.ts';
import { type Assignment, countPartitions } from '../model/participants.ts';

// What the requests of members say in all group protocols.

/** COORDINATOR_NOT_AVAILABLE and NOT_COORDINATOR */
const coordinatorErrors: readonly unknown[] = [15, 16];
export const UNKNOWN_MEMBER_ID = 25;
const FENCED_INSTANCE_ID = 82;
const FENCED_MEMBER_EPOCH = 110;

export function readInstanceId(
  groups: Groups,
  member: Member,
  instanceId: string | null | undefined,
  response: { errorCode: number } | null,
): void {
  if (instanceId && response !== null && response.errorCode !== FENCED_INSTANCE_ID) groups.identified(member, instanceId);
}

export function readAssignment(groups: Groups, member: Member, assignment: Assignment, count = countPartitions(assignment)): void {
  for (const { topic } of assignment) groups.consumes(member, topic);
  groups.assigned(member, count);
}

export function readError(groups: Groups, member: Member, response: { errorCode: number } | null): void {
  if (coordinatorErrors.includes(response?.errorCode)) member.hasLostCoordinator = true;
  if (response?.errorCode === FENCED_INSTANCE_ID) member.fencedAt ??= member.latest.last;
  if (response?.errorCode === UNKNOWN_MEMBER_ID || response?.errorCode === FENCED_MEMBER_EPOCH) groups.ended(member, 'removed');
}
