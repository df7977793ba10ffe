import { ConsumerProtocol } from '../../protocol/decode/records/internal-records.ts';
import { viewOf } from '../../protocol/decode/views.ts';
import { elapsed } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Groups } from '../model/groups.ts';
import type { Member } from '../model/members.ts';
import type { Model } from '../model/model.ts';
import { type Assignment, PENDING } from '../model/participants.ts';
import { fetchedOffsets, topicOf } from './commits.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { heartbeats } from './heartbeats.ts';
import { readResult, UNKNOWN_MEMBER_ID } from './members.ts';

/** A rebalance takes longer than this, because the other members learn of it only with their next heartbeat. */
const AT_ONCE_MILLIS = 100;

const consumerProtocol = new ConsumerProtocol();

/** Who is a member of which group: the classic protocol, and those of KIP-848, KIP-932 and KIP-1071. */
export const groupMembers: Handler = {
  JoinGroup: readJoin,
  SyncGroup: readSync,
  Heartbeat: classicMember,
  LeaveGroup({ request, requestBody, responseBody }, { groups }) {
    if (requestBody === null || responseBody?.errorCode) return;
    const unknown = new Set(responseBody?.members?.flatMap(({ memberId, errorCode }) => (errorCode === UNKNOWN_MEMBER_ID ? memberId : [])));
    for (const { memberId, reason } of requestBody.members ?? [{ memberId: requestBody.memberId, reason: null }])
      if (memberId)
        groups.ended(groups.seen(request, requestBody.groupId, memberId, 0), unknown.has(memberId) ? 'removed' : 'left', reason);
  },
  OffsetCommit({ request, requestBody, responseBody }, { groups }) {
    if (!requestBody?.memberId) return;
    const member = groups.seen(request, requestBody.groupId, requestBody.memberId, requestBody.generationIdOrMemberEpoch ?? 0);
    for (const each of requestBody.topics) groups.consumes(member, topicOf(each));
    readResult(groups, member, responseBody?.topics[0]?.partitions[0]?.errorCode);
  },
  OffsetFetch(exchange, { groups, groupStarts, topics }) {
    for (const { request, group, topic, partition, offset } of fetchedOffsets(exchange))
      if (offset < 0 && groups.isMember(request.client, group, request.server))
        groupStarts.uncommitted({ request, topic: topics.name(topic), partition });
  },
  closed: ({ client }, closing, { server }, { groups }) => groups.closed(client, server, closing),
  ...heartbeats,
};

function readJoin(exchange: ReadExchange<'JoinGroup'>, { groups }: Model): void {
  const { request, requestBody, responseBody } = exchange;
  // A new member gets its id with success, or with MEMBER_ID_REQUIRED (KIP-394).
  const memberId = requestBody?.memberId || responseBody?.memberId;
  if (requestBody === null || !memberId) return;
  const { groupId, groupInstanceId } = requestBody;
  const generation = responseBody?.errorCode === 0 ? responseBody.generationId : 0;
  const isStable = joinsStableGroup(exchange, groups);
  const previous =
    requestBody.memberId === '' && groupInstanceId && generation > 0 ? groups.staticMember(request, groupId, groupInstanceId) : undefined;
  const isReplacement =
    previous !== undefined && (isStable ? previous.generation === generation : rejoinsInTime(previous, request, generation));
  if (isReplacement) groups.replaced(previous, request, memberId);
  const startsMembership = requestBody.memberId === '' && !isReplacement && !isStable;
  const known = groups.member(groupId, memberId, request.server);
  const isNew = startsMembership || (known?.isNew && known.generation === 0);
  const member = groups.seen(request, groupId, memberId, generation, startsMembership);
  member.protocol = 'classic';
  member.sessionTimeoutMillis = requestBody.sessionTimeoutMs;
  member.pollIntervalMillis = requestBody.rebalanceTimeoutMs ?? requestBody.sessionTimeoutMs;
  member.hasStatedTimeouts = true;
  member.assignment = null;
  readResult(groups, member, responseBody?.errorCode, groupInstanceId);
  const isConsumer = requestBody.protocolType === 'consumer';
  if (!isConsumer) member.kind = requestBody.protocolType === 'connect' ? 'connect' : 'other';
  const topicsIn = (metadata?: Buffer) => (isConsumer ? embedded('ConsumerProtocolSubscription', metadata)?.topics : undefined);
  const topics = topicsIn(requestBody.protocols[0]?.metadata);
  for (const topic of isConsumer ? (topics ?? []) : [null]) groups.consumes(member, topic);

  const { participants } = groups;
  const own = {
    member,
    isNew,
    join: request,
    topics,
    assignors: requestBody.protocols.map(({ name }) => name),
    reason: requestBody.reason || undefined,
  };
  if (request.responseState === 'in-flight') participants.learned(request, member.groupId, PENDING, memberId, own);
  if (responseBody?.errorCode !== 0) return;
  // Without a leader the coordinator uses an assignor of its own, and only repeats the name that the member offered.
  const chosen = { leaderId: responseBody.leader, assignor: (responseBody.leader && responseBody.protocolName) || undefined };
  if (isStable) {
    if (!participants.of(member)) participants.learned(request, member.groupId, generation, memberId, { ...own, isWithoutRebalance: true });
    return;
  }
  participants.learned(request, member.groupId, generation, memberId, { ...own, ...chosen });
  for (const each of responseBody.members)
    participants.learned(request, member.groupId, generation, each.memberId, { ...chosen, topics: topicsIn(each.metadata) });
}

/**
 * Whether the coordinator returned the group's present generation, without a rebalance. It does so for a static member that restarts,
 * and for a follower that repeats its JoinGroup. From version 9 a static leader is told to skip the assignment (KIP-814); before
 * that, the response names its former member id as the leader (`GroupMetadataManager.updateStaticMemberThenRebalanceOrCompleteJoin`).
 */
function joinsStableGroup({ request, requestBody, responseBody }: ReadExchange<'JoinGroup'>, groups: Groups): boolean {
  if (requestBody === null || responseBody?.errorCode !== 0) return false;
  if (responseBody.leader === responseBody.memberId) return responseBody.skipAssignment === true;
  const mayBeRestart = requestBody.memberId === '' && Boolean(requestBody.groupInstanceId);
  // A consumer group has no leader, and each member reaches an epoch in its own time (`classicGroupJoinToConsumerGroup`).
  if (responseBody.leader === '' && !mayBeRestart)
    return groups.member(requestBody.groupId, responseBody.memberId, request.server)?.generation === responseBody.generationId;
  const isQuickRestart = mayBeRestart && elapsed(request.sentAt, request.answeredAt) < AT_ONCE_MILLIS;
  return groups.hadGeneration(request, requestBody.groupId, responseBody.generationId) ?? isQuickRestart;
}

/** Whether a static member that restarts during a rebalance is still in its group, and was in the previous generation. */
function rejoinsInTime({ end, lastRequest, generation, sessionTimeoutMillis }: Member, join: RequestInfo, nextGeneration: number): boolean {
  return end === null && generation === nextGeneration - 1 && elapsed(lastRequest.answeredAt, join.sentAt) <= sessionTimeoutMillis;
}

function readSync(exchange: ReadExchange<'SyncGroup'>, model: Model): void {
  const { request, requestBody, responseBody } = exchange;
  const { groups } = model;
  const member = classicMember(exchange, model);
  if (member === null || requestBody === null) return;
  const learned = groups.participants.learned.bind(groups.participants, request, member.groupId, requestBody.generationId);
  learned(member.id, { member, sync: request });
  // Before version 5 only JoinGroup has the protocol type.
  const joined = groups.participants.of(member);
  const isConsumer = (requestBody.protocolType ?? 'consumer') === 'consumer' && (!joined?.join || joined.topics !== undefined);
  if (responseBody?.errorCode !== 0 || !isConsumer) return;
  for (const each of requestBody.assignments) learned(each.memberId, { assignment: assignmentIn(each.assignment) });
  const assignment = assignmentIn(responseBody.assignment);
  learned(member.id, { assignment });
  if (assignment !== undefined) groups.assigned(member, assignment);
}

/** Decodes an assignment. A member that the group leader left out gets zero bytes, which means no partitions. */
export function assignmentIn(bytes: Buffer): Assignment | undefined {
  const topics = bytes.length === 0 ? [] : embedded('ConsumerProtocolAssignment', bytes)?.assignedPartitions;
  return topics?.map(({ topic, partitions }) => ({ topic, partitions: partitions.slice() }));
}

function classicMember({ request, requestBody, responseBody }: ReadExchange<'SyncGroup' | 'Heartbeat'>, { groups }: Model): Member | null {
  // When librdkafka notices that its session has timed out, it clears its member id, and may still send one Heartbeat.
  const memberId = requestBody && (requestBody.memberId || groups.memberOn(request, requestBody.groupId, requestBody.generationId)?.id);
  if (!requestBody || !memberId) return null;
  const member = groups.seen(request, requestBody.groupId, memberId, requestBody.generationId);
  member.protocol = 'classic';
  readResult(groups, member, responseBody?.errorCode, requestBody.groupInstanceId);
  return member;
}

export function embedded<Name extends `ConsumerProtocol${'Subscription' | 'Assignment'}`>(name: Name, bytes: Buffer | undefined) {
  return bytes && viewOf<Name>(consumerProtocol.decode(name, bytes)?.data ?? null);
}
