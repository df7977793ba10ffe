import type { Groups } from '../../model/groups/groups.ts';
import type { Member } from '../../model/groups/members.ts';
import type { ReadExchange } from '../handler.ts';
import type { Heartbeat, HeartbeatChanges, JoinKind } from './heartbeat-facts.ts';
import { recordChanges } from './member-epochs.ts';
import { recordMemberResponse } from './members.ts';

/** A member joins with this epoch. It leaves with a negative one: -1, or -2 if it is static. */
const JOIN_EPOCH = 0;

type HeartbeatExchange = ReadExchange<'ConsumerGroupHeartbeat' | 'ShareGroupHeartbeat' | 'StreamsGroupHeartbeat'>;

/** Records a heartbeat of a consumer, share or Streams group. Returns its member if that is in the group afterwards. */
export function readHeartbeat(
  exchange: HeartbeatExchange,
  groups: Groups,
  protocol: Member['protocol'],
  changes: HeartbeatChanges,
): Member | null {
  const { request, requestBody, responseBody } = exchange;
  // A member that joins with an empty id gets its id from the response.
  const memberId = requestBody?.memberId || responseBody?.memberId;
  if (requestBody === null || !memberId) return null;

  const { groupId, memberEpoch: sentEpoch } = requestBody;
  const isAccepted = responseBody?.errorCode === 0;
  const epochAfterResponse = isAccepted ? responseBody.memberEpoch : sentEpoch;
  const isFailedJoin = sentEpoch === JOIN_EPOCH && epochAfterResponse === JOIN_EPOCH;
  if (isFailedJoin) return null;

  const instanceId = 'instanceId' in requestBody ? requestBody.instanceId : null;
  const heartbeat: Heartbeat = { request, groupId, instanceId, sentEpoch, epochAfterResponse, changes };
  const joinKind = joinKindOf(groups, heartbeat);
  const member = recordMember(groups, memberId, heartbeat, joinKind);
  member.protocol = protocol;
  recordMemberResponse(groups, member, responseBody?.errorCode, instanceId);

  const isLeaving = sentEpoch < 0;
  if (isLeaving) {
    const isRefused = Boolean(responseBody?.errorCode);
    if (!isRefused) groups.endMembership(member, 'left');
    return null;
  }
  if (member.end !== null) return null;

  if ('rebalanceTimeoutMs' in requestBody && requestBody.rebalanceTimeoutMs > 0) {
    member.assumedPollIntervalMillis = requestBody.rebalanceTimeoutMs;
    member.hasStatedTimeouts = true;
  }
  if (isAccepted) member.heartbeatIntervalMillis = responseBody.heartbeatIntervalMs;

  recordChanges(groups, member, heartbeat, joinKind);
  return member;
}

/** A join normally raises the group's epoch. The two exceptions are a static member's rejoin, and a join whose assignment is deferred. */
function joinKindOf(groups: Groups, { request, groupId, instanceId, sentEpoch, epochAfterResponse, changes }: Heartbeat): JoinKind {
  if (sentEpoch !== JOIN_EPOCH) return 'no-join';

  // A static member that takes its former place gets the epoch (generation) that the group had before the request.
  const tookFormerPlace = instanceId && groups.hadGeneration(request, groupId, epochAfterResponse);
  if (tookFormerPlace) return 'static-rejoin';

  // Since Kafka 4.3 a coordinator computes at most one assignment per second (`GroupMetadataManager.canComputeNextTargetAssignment`).
  // Until then a new member gets no partitions and the existing epoch, which a concurrent join may only just have begun.
  const awaitsAssignment = !changes.assignedCount && groups.isExistingEpoch(request, groupId, epochAfterResponse);
  return awaitsAssignment ? 'deferred' : 'new';
}

function recordMember(groups: Groups, memberId: string, heartbeat: Heartbeat, joinKind: JoinKind): Member {
  const { request, groupId, instanceId, epochAfterResponse } = heartbeat;
  if (joinKind === 'static-rejoin' && instanceId) {
    const restartedMember = groups.staticMember(request, groupId, instanceId);
    if (restartedMember !== undefined) groups.recordRestart(restartedMember, request, memberId);
  }

  const isNew = joinKind === 'new' || joinKind === 'deferred';
  return groups.recordRequest(request, groupId, memberId, epochAfterResponse, isNew);
}
