import type { Bodies } from '../../../protocol/decode/views.ts';
import type { Groups } from '../../model/groups/groups.ts';
import { recordHeartbeat } from '../../model/groups/member-gaps.ts';
import { type Member, NO_GENERATION } from '../../model/groups/members.ts';
import type { Model } from '../../model/model.ts';
import { fetchedOffsets, topicOf } from '../consumers/commits.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import { assignmentIn } from './consumer-protocol.ts';
import { heartbeats } from './heartbeats.ts';
import { readJoin } from './join-group.ts';
import { recordMemberResponse, UNKNOWN_MEMBER_ID } from './members.ts';

/**
 * Reads who is a member of which group. This file has the classic protocol, and heartbeats.ts those of KIP-848, KIP-932 and KIP-1071.
 * A "participant" is one member in one generation of its group.
 */
export const groupMembers: Handler = {
  JoinGroup: readJoin,
  SyncGroup: readSync,
  LeaveGroup: readLeave,

  Heartbeat(exchange, model) {
    const member = readMemberRequest(exchange, model);
    if (member !== null) recordHeartbeat(member, exchange.request);
  },

  OffsetCommit({ request, requestBody, responseBody }, { groups }) {
    if (!requestBody?.memberId) return;

    const generation = requestBody.generationIdOrMemberEpoch ?? NO_GENERATION;
    const member = groups.recordRequest(request, requestBody.groupId, requestBody.memberId, generation);
    for (const topic of requestBody.topics) groups.recordSubscription(member, topicOf(topic));
    // The response has no error code of its own. An error about the member is repeated for each partition.
    recordMemberResponse(groups, member, responseBody?.topics[0]?.partitions[0]?.errorCode);
  },

  /** Records the partitions for which a member finds no committed offset, so that `auto.offset.reset` decides where it starts. */
  OffsetFetch(exchange, { groups, groupStarts, topics }) {
    for (const { request, group, topic, partition, offset } of fetchedOffsets(exchange)) {
      if (offset >= 0 || !groups.isMember(request.client, group, request.server)) continue;
      groupStarts.recordMissingOffset({ request, topic: topics.name(topic), partition });
    }
  },

  closed: ({ client }, closing, { server }, { groups }) => groups.recordClose(client, server, closing),
  ...heartbeats,
};

function readSync(exchange: ReadExchange<'SyncGroup'>, model: Model): void {
  const { request, requestBody, responseBody } = exchange;
  const member = readMemberRequest(exchange, model);
  if (member === null || requestBody === null) return;

  const { groups } = model;
  const { groupId } = member;
  const { generationId } = requestBody;
  groups.participants.record(request, groupId, generationId, member.id, { member, sync: request });
  if (responseBody?.errorCode !== 0 || !mayBeConsumer(groups, member, requestBody)) return;

  // The group leader's request has the assignments of all members.
  for (const { memberId, assignment: bytes } of requestBody.assignments) {
    groups.participants.record(request, groupId, generationId, memberId, { assignment: assignmentIn(bytes) });
  }

  const assignment = assignmentIn(responseBody.assignment);
  groups.participants.record(request, groupId, generationId, member.id, { assignment });
  if (assignment !== undefined) groups.recordAssignment(member, assignment);
}

function mayBeConsumer(groups: Groups, member: Member, { protocolType }: Bodies['SyncGroupRequest']): boolean {
  if (typeof protocolType === 'string' && protocolType !== 'consumer') return false;

  // Before version 5, SyncGroup has no protocol type, so the member's JoinGroup has to tell. Topics are recorded only from the JoinGroup of
  // a consumer.
  const participant = groups.participants.of(member);
  const isJoinCaptured = participant?.join !== undefined;
  const joinedAsConsumer = participant?.topics !== undefined;
  return joinedAsConsumer || !isJoinCaptured;
}

/** Records a SyncGroup or Heartbeat with its result. Returns its member, or null if that is unknown. */
function readMemberRequest(
  { request, requestBody, responseBody }: ReadExchange<'SyncGroup' | 'Heartbeat'>,
  { groups }: Model,
): Member | null {
  if (requestBody === null) return null;
  const { groupId, generationId } = requestBody;

  // When librdkafka notices that its session has timed out, it clears its member id, and may still send one Heartbeat.
  const memberId = requestBody.memberId || groups.memberOnConnection(request, groupId, generationId)?.id;
  if (!memberId) return null;

  const member = groups.recordRequest(request, groupId, memberId, generationId);
  member.protocol = 'classic';
  recordMemberResponse(groups, member, responseBody?.errorCode, requestBody.groupInstanceId);
  return member;
}

function readLeave({ request, requestBody, responseBody }: ReadExchange<'LeaveGroup'>, { groups }: Model): void {
  if (requestBody === null || responseBody?.errorCode) return;

  const alreadyRemovedIds = new Set<string>();
  for (const { memberId, errorCode } of responseBody?.members ?? []) {
    if (errorCode === UNKNOWN_MEMBER_ID) alreadyRemovedIds.add(memberId);
  }

  // Before version 3, a request is for one member.
  const leavingMembers = requestBody.members ?? [{ memberId: requestBody.memberId, reason: null }];
  for (const { memberId, reason } of leavingMembers) {
    if (!memberId) continue;

    const member = groups.recordRequest(request, requestBody.groupId, memberId, NO_GENERATION);
    groups.endMembership(member, alreadyRemovedIds.has(memberId) ? 'removed' : 'left', reason);
  }
}
