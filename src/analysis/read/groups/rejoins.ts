import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Groups } from '../../model/groups/groups.ts';
import { type Member, NO_GENERATION } from '../../model/groups/members.ts';
import type { ReadExchange } from '../handler.ts';

/** A rebalance takes longer than this, because the other members learn of it only with their next heartbeat. */
const MIN_REBALANCE_MILLIS = 100;

/**
 * Whether the coordinator returned the group's present generation. It does so for a static member that restarts, and for a member other
 * than the leader that repeats its JoinGroup.
 */
export function joinsWithoutRebalance({ request, requestBody, responseBody }: ReadExchange<'JoinGroup'>, groups: Groups): boolean {
  if (requestBody === null || responseBody?.errorCode !== 0) return false;
  const { groupId } = requestBody;
  const { leader, memberId, generationId } = responseBody;

  // A leader's join causes a rebalance, unless it is a restarted static leader, which is told to skip the assignment (KIP-814). Before
  // version 9, that member is not named as the leader (`GroupMetadataManager.updateStaticMemberThenRebalanceOrCompleteJoin`).
  const isNamedAsLeader = leader === memberId;
  if (isNamedAsLeader) return responseBody.skipAssignment === true;

  const mayBeStaticRestart = requestBody.memberId === '' && Boolean(requestBody.groupInstanceId);

  // A classic member may join a KIP-848 group, which has no leader (`classicGroupJoinToConsumerGroup`).
  const isKip848Group = leader === '';
  if (isKip848Group && !mayBeStaticRestart) {
    // In such a group, each member advances its generation separately.
    const previousGeneration = groups.member(groupId, memberId, request.server)?.generation;
    return generationId === previousGeneration;
  }

  const isExistingGeneration = groups.hadGeneration(request, groupId, generationId);
  if (isExistingGeneration !== null) return isExistingGeneration;

  // The capture has shown no generation of this group so far, so only the response time can tell.
  return mayBeStaticRestart && elapsed(request.sentAt, request.answeredAt) < MIN_REBALANCE_MILLIS;
}

/** The static member whose membership a new process continues with this JoinGroup; null if there is none. */
export function restartedStaticMember(
  exchange: ReadExchange<'JoinGroup'>,
  groups: Groups,
  generation: number,
  isWithoutRebalance: boolean,
): Member | null {
  const { request, requestBody } = exchange;
  const isNewProcess = requestBody?.memberId === '';
  const gotGeneration = generation > NO_GENERATION;
  if (!isNewProcess || !gotGeneration || !requestBody.groupInstanceId) return null;

  const member = groups.staticMember(request, requestBody.groupId, requestBody.groupInstanceId);
  if (member === undefined) return null;

  const isStillMember = isWithoutRebalance ? member.generation === generation : rejoinsInTime(member, request, generation);
  return isStillMember ? member : null;
}

/** Whether a static member that restarts during a rebalance is still in its group, and was in the previous generation. */
function rejoinsInTime(member: Member, join: RequestInfo, nextGeneration: number): boolean {
  const isWithinSession = elapsed(member.lastRequest.answeredAt, join.sentAt) <= member.assumedSessionTimeoutMillis;
  return member.end === null && member.generation === nextGeneration - 1 && isWithinSession;
}
