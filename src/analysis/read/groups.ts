import { elapsed } from '../../origin/instants.ts';
import type { Origin } from '../../origin/origin.ts';
import { ConsumerProtocol } from '../../protocol/decode/records/internal-records.ts';
import { viewOf } from '../../protocol/decode/views.ts';
import type { Groups } from '../model/groups.ts';
import type { Member } from '../model/members.ts';
import type { Model } from '../model/model.ts';
import { type Assignment, PENDING } from '../model/participants.ts';
import { fetchedOffsets, topicOf } from './commits.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { heartbeats } from './heartbeats.ts';
import { readResult, removalErrors } from './members.ts';

/** A rebalance takes longer than this, because the other members learn of it only with their next heartbeat. */
const AT_ONCE_MILLIS = 100;

const consumerProtocol = new ConsumerProtocol();

/** Who is a member of which group: the classic protocol, and those of KIP-848, KIP-932 and KIP-1071. */
export const groupMembers: Handler = {
  JoinGroup: readJoin,
  SyncGroup: readSync,
  Heartbeat: classicMember,
  LeaveGroup({ origin, request, response }, { groups }) {
    if (request === null || response?.errorCode) return;
    const unknown = new Set(response?.members?.flatMap(({ memberId, errorCode }) => (removalErrors.has(errorCode) ? memberId : [])));
    for (const { memberId, reason } of request.members ?? [{ memberId: request.memberId, reason: null }])
      if (memberId) groups.ended(groups.seen(origin, request.groupId, memberId, 0), unknown.has(memberId) ? 'removed' : 'left', reason);
  },
  OffsetCommit({ origin, request, response }, { groups }) {
    if (!request?.memberId) return;
    const member = groups.seen(origin, request.groupId, request.memberId, request.generationIdOrMemberEpoch ?? 0);
    for (const each of request.topics) groups.consumes(member, topicOf(each));
    readResult(groups, member, response?.topics[0]?.partitions[0]?.errorCode);
  },
  OffsetFetch(exchange, { groups, groupStarts, topics }) {
    for (const { origin, group, topic, partition, offset } of fetchedOffsets(exchange))
      if (offset < 0 && groups.isMember(origin.client, group, origin.server))
        groupStarts.uncommitted({ origin, topic: topics.name(topic), partition });
  },
  closed: ({ client }, closing, { server }, { groups }) => groups.closed(client, server, closing),
  ...heartbeats,
};

function readJoin(exchange: ReadExchange<'JoinGroup'>, { groups }: Model): void {
  const { origin, request, response } = exchange;
  // A new member gets its id with success, or with MEMBER_ID_REQUIRED (KIP-394).
  const memberId = request?.memberId || response?.memberId;
  if (request === null || !memberId) return;
  const { groupId, groupInstanceId } = request;
  const generation = response?.errorCode === 0 ? response.generationId : 0;
  const isStable = joinsStableGroup(exchange, groups);
  const previous =
    request.memberId === '' && groupInstanceId && generation > 0 ? groups.staticMember(origin, groupId, groupInstanceId) : undefined;
  const isReplacement =
    previous !== undefined && (isStable ? previous.generation === generation : rejoinsInTime(previous, origin, generation));
  if (isReplacement) groups.replaced(previous, origin, memberId);
  const startsMembership = request.memberId === '' && !isReplacement && !isStable;
  const known = groups.member(groupId, memberId, origin.server);
  const isNew = startsMembership || (known?.isNew && known.generation === 0);
  const member = groups.seen(origin, groupId, memberId, generation, startsMembership);
  member.protocol = 'classic';
  member.sessionTimeoutMillis = request.sessionTimeoutMs;
  member.pollIntervalMillis = request.rebalanceTimeoutMs ?? request.sessionTimeoutMs;
  member.hasStatedTimeouts = true;
  member.assignment = null;
  readResult(groups, member, response?.errorCode, groupInstanceId);
  const isConsumer = request.protocolType === 'consumer';
  const topicsIn = (metadata?: Buffer) => (isConsumer ? embedded('ConsumerProtocolSubscription', metadata)?.topics : undefined);
  const topics = topicsIn(request.protocols[0]?.metadata);
  for (const topic of isConsumer ? (topics ?? []) : [null]) groups.consumes(member, topic);

  const { participants } = groups;
  const own = {
    member,
    isNew,
    join: origin,
    topics,
    assignors: request.protocols.map(({ name }) => name),
    reason: request.reason || undefined,
  };
  if (origin.responseState === 'in-flight') participants.learned(origin, member.groupId, PENDING, memberId, own);
  if (response?.errorCode !== 0) return;
  // Without a leader the coordinator uses an assignor of its own, and only repeats the name that the member offered.
  const chosen = { leaderId: response.leader, assignor: (response.leader && response.protocolName) || undefined };
  if (isStable) {
    if (!participants.of(member)) participants.learned(origin, member.groupId, generation, memberId, { ...own, isWithoutRebalance: true });
    return;
  }
  participants.learned(origin, member.groupId, generation, memberId, { ...own, ...chosen });
  for (const each of response.members)
    participants.learned(origin, member.groupId, generation, each.memberId, { ...chosen, topics: topicsIn(each.metadata) });
}

/**
 * Whether the coordinator returned the group's present generation, without a rebalance. It does so for a static member that restarts,
 * and for a follower that repeats its JoinGroup. From version 9 a static leader is told to skip the assignment (KIP-814); before
 * that, the response names its former member id as the leader (`GroupMetadataManager.updateStaticMemberThenRebalanceOrCompleteJoin`).
 */
function joinsStableGroup({ origin, request, response }: ReadExchange<'JoinGroup'>, groups: Groups): boolean {
  if (request === null || response?.errorCode !== 0) return false;
  if (response.leader === response.memberId) return response.skipAssignment === true;
  const mayBeRestart = request.memberId === '' && Boolean(request.groupInstanceId);
  // A consumer group has no leader, and each member reaches an epoch in its own time (`classicGroupJoinToConsumerGroup`).
  if (response.leader === '' && !mayBeRestart)
    return groups.member(request.groupId, response.memberId, origin.server)?.generation === response.generationId;
  const isQuickRestart = mayBeRestart && elapsed(origin.first, origin.last) < AT_ONCE_MILLIS;
  return groups.hadGeneration(origin, request.groupId, response.generationId) ?? isQuickRestart;
}

/** Whether a static member that restarts during a rebalance is still in its group, and was in the previous generation. */
function rejoinsInTime({ end, latest, generation, sessionTimeoutMillis }: Member, join: Origin, nextGeneration: number): boolean {
  return end === null && generation === nextGeneration - 1 && elapsed(latest.last, join.first) <= sessionTimeoutMillis;
}

function readSync(exchange: ReadExchange<'SyncGroup'>, model: Model): void {
  const { origin, request, response } = exchange;
  const { groups } = model;
  const member = classicMember(exchange, model);
  if (member === null || request === null) return;
  const learned = groups.participants.learned.bind(groups.participants, origin, member.groupId, request.generationId);
  learned(member.id, { member, sync: origin });
  // Before version 5 only JoinGroup has the protocol type.
  const joined = groups.participants.of(member);
  const isConsumer = (request.protocolType ?? 'consumer') === 'consumer' && (!joined?.join || joined.topics !== undefined);
  if (response?.errorCode !== 0 || !isConsumer) return;
  for (const each of request.assignments) learned(each.memberId, { assignment: assignmentIn(each.assignment) });
  const assignment = assignmentIn(response.assignment);
  learned(member.id, { assignment });
  if (assignment !== undefined) groups.assigned(member, assignment);
}

/** Decodes an assignment. A member that the group leader left out gets zero bytes, which means no partitions. */
export function assignmentIn(bytes: Buffer): Assignment | undefined {
  const topics = bytes.length === 0 ? [] : embedded('ConsumerProtocolAssignment', bytes)?.assignedPartitions;
  return topics?.map(({ topic, partitions }) => ({ topic, partitions: partitions.slice() }));
}

function classicMember({ origin, request, response }: ReadExchange<'SyncGroup' | 'Heartbeat'>, { groups }: Model): Member | null {
  // When librdkafka notices that its session has timed out, it clears its member id, and may still send one Heartbeat.
  const memberId = request && (request.memberId || groups.memberOn(origin, request.groupId, request.generationId)?.id);
  if (!request || !memberId) return null;
  const member = groups.seen(origin, request.groupId, memberId, request.generationId);
  member.protocol = 'classic';
  readResult(groups, member, response?.errorCode, request.groupInstanceId);
  return member;
}

export function embedded<Name extends `ConsumerProtocol${'Subscription' | 'Assignment'}`>(name: Name, bytes: Buffer | undefined) {
  return bytes && viewOf<Name>(consumerProtocol.decode(name, bytes)?.data ?? null);
}
