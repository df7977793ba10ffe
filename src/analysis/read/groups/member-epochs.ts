// Consumer groups of KIP-848, share groups and Streams groups rebalance through heartbeats. The model keeps a "participant" for each member
// in each of its epochs, with its subscription and assignment in that epoch.
//
// A heartbeat's `sentEpoch` is the epoch in its request. A join is "deferred" if the coordinator accepts a new member before it has
// computed the member's assignment. The member's next epoch completes such a join.

import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Groups } from '../../model/groups/groups.ts';
import type { Member } from '../../model/groups/members.ts';
import type { Participant } from '../../model/groups/participants.ts';
import type { Heartbeat, JoinKind } from './heartbeat-facts.ts';

/** Records the subscription and assignment in a heartbeat. `member` already has the epoch that the response gave it. */
export function recordChanges(groups: Groups, member: Member, heartbeat: Heartbeat, joinKind: JoinKind): void {
  const { subscribed, assigned, assignedCount } = heartbeat.changes;
  for (const topic of subscribed.topics ?? []) groups.recordSubscription(member, topic);

  // Changes of the subscription are collected until the member's next epoch, in which they take effect.
  const { pendingSubscriptionChanges } = groups;
  if (Object.keys(subscribed).length > 0)
    pendingSubscriptionChanges.set(member, { ...pendingSubscriptionChanges.get(member), ...subscribed });

  const gotNewEpoch = currentEpochOf(member) > heartbeat.sentEpoch;
  if (gotNewEpoch) recordNewEpoch(groups, member, heartbeat, joinKind);
  else recordChangeWithinEpoch(groups, member, heartbeat);

  if (assignedCount !== undefined) groups.recordAssignment(member, assigned ?? [], assignedCount);
}

/** Without a new epoch, the coordinator either revokes partitions, or adds those that other members have released. */
function recordChangeWithinEpoch(groups: Groups, member: Member, { request, sentEpoch, changes }: Heartbeat): void {
  if (changes.assignedCount === undefined) return;

  const previousCount = member.assignment?.partitions ?? 0;
  const revokesPartitions = changes.assignedCount < previousCount;
  if (revokesPartitions) {
    member.revokingHeartbeat = request;
    return;
  }

  const isMovingToNextEpoch = member.revokingHeartbeat !== null;
  if (isMovingToNextEpoch) return;

  const isEpochRecorded = participantIn(groups, member, sentEpoch) !== undefined;
  if (!isEpochRecorded) return;

  // The added partitions complete the assignment of the current epoch.
  groups.participants.record(request, member.groupId, currentEpochOf(member), member.id, { assignment: changes.assigned });
}

/** Records the member as a participant of the epoch that it has just got. What is unchanged is taken from its previous epoch. */
function recordNewEpoch(groups: Groups, member: Member, { request, sentEpoch, changes }: Heartbeat, joinKind: JoinKind): void {
  const previous = participantIn(groups, member, sentEpoch);
  const subscriptionChanges = groups.pendingSubscriptionChanges.get(member);
  const { topics, pattern, assignors } = { ...previous, ...subscriptionChanges };
  const subscribesOnlyByPattern = pattern && topics?.length === 0;

  const hasNewAssignment = changes.assignedCount !== undefined;
  const previousAssignment = changes.owned ?? previous?.assignment;
  const completesDeferredJoin = previous?.isDeferred === true;

  groups.participants.record(request, member.groupId, currentEpochOf(member), member.id, {
    member,
    isNew: joinKind !== 'no-join' || completesDeferredJoin,
    isWithoutRebalance: joinKind === 'static-rejoin',
    isDeferred: joinKind === 'deferred',
    join: syntheticJoin(member, request, completesDeferredJoin),
    revocationMillis: member.revokingHeartbeat ? elapsed(member.revokingHeartbeat.answeredAt, request.sentAt) : undefined,
    topics: subscribesOnlyByPattern ? undefined : topics,
    pattern: pattern || undefined,
    assignors,
    assignment: hasNewAssignment ? changes.assigned : previousAssignment,
  });

  groups.pendingSubscriptionChanges.delete(member);
  member.revokingHeartbeat = null;
}

/**
 * Rebalances are timed by JoinGroup, which these protocols lack. This makes up a request that lasts from the start of the member's
 * rebalance to the response that gave it the new epoch.
 */
function syntheticJoin(member: Member, finalHeartbeat: RequestInfo, completesDeferredJoin: boolean): RequestInfo {
  const { request: firstRequestOfMember, revokingHeartbeat } = member;
  if (completesDeferredJoin) return { ...finalHeartbeat, sentAt: firstRequestOfMember.sentAt };
  if (revokingHeartbeat) return { ...finalHeartbeat, sentAt: revokingHeartbeat.sentAt };
  return { ...finalHeartbeat };
}

/** The model has one field for the generation of the classic protocol and the epoch of the newer ones. */
function currentEpochOf(member: Member): number {
  return member.generation;
}

function participantIn({ participants }: Groups, member: Member, epoch: number): Participant | undefined {
  return participants.of({ ...member, generation: epoch });
}
