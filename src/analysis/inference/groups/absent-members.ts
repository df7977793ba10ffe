import type { NonEmpty } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Member } from '../../model/groups/members.ts';
import type { Participant } from '../../model/groups/participants.ts';
import type { Model } from '../../model/model.ts';
import { wouldShowTraffic } from '../capture/coverage.ts';
import { type JoinPhase, SIMULTANEOUS_MILLIS } from './join-phase.ts';

// A participant is one member in one generation, with its `join` and `sync` requests as far as the capture shows them.

/** The members of the previous generation that never joined in a classic rebalance. `absentMembers` includes `absentStatic`. */
export function findAbsentMembers(
  model: Model,
  participants: NonEmpty<Participant>,
  previousMembers: readonly Member[],
  { first, joinPhaseEnd }: JoinPhase,
): { absentMembers: Member[]; absentStatic: Member[] } {
  const joinedIds = new Set(participants.map(({ memberId }) => memberId));
  const droppedMembers = previousMembers
    .filter((member) => wasMemberUntil(member, joinPhaseEnd) && !joinedIds.has(member.id))
    // A join counts as missing only if the capture would have shown it.
    .filter((member) => wouldShowTraffic(model, member.lastRequest, first, joinPhaseEnd));

  const absentStatic = absentStaticMembers(model, participants, first, joinPhaseEnd);
  return { absentMembers: [...absentStatic, ...droppedMembers], absentStatic };
}

/** Whether a membership lasted until about `time`, or longer. A silent member stays in the group for one session timeout. */
function wasMemberUntil({ end, lastRequest, assumedSessionTimeoutMillis }: Member, time: Instant): boolean {
  if (end !== null) {
    const millisSinceEnd = elapsed(end.request.sentAt, time);
    return millisSinceEnd < SIMULTANEOUS_MILLIS;
  }
  const silentMillis = elapsed(lastRequest.answeredAt, time);
  return silentMillis < assumedSessionTimeoutMillis + SIMULTANEOUS_MILLIS;
}

/**
 * The static members that did not rejoin. At the rebalance timeout the coordinator removes only dynamic members. A static one stays in the
 * leader's list, and is assigned partitions (`GroupMetadataManager.completeClassicGroupJoin`).
 */
function absentStaticMembers(model: Model, participants: NonEmpty<Participant>, from: Instant, to: Instant): Member[] {
  return participants.flatMap(({ groupId, generation, memberId, request, join, sync }) => {
    const hasTakenPart = join !== undefined || sync !== undefined;
    if (hasTakenPart) return [];

    // Only static members have an instance id.
    const member = model.groups.member(groupId, memberId, request.server);
    if (!member?.instanceId) return [];

    const missedGeneration = member.generation < generation;
    return missedGeneration && wouldShowTraffic(model, member.lastRequest, from, to) ? [member] : [];
  });
}
