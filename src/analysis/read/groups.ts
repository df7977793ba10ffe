import { ConsumerProtocol } from '../../decode/records/own-records.ts';
import { viewOf } from '../../decode/views.ts';
import { sumOf } from '../../printed/grouped.ts';
import type { Cluster } from '../model/cluster.ts';
import type { Groups, Member } from '../model/groups.ts';
import { topicOf } from './commits.ts';
import type { ReadExchange, Reader } from './reader.ts';

const UNKNOWN_MEMBER_ID = 25;
const FENCED_MEMBER_EPOCH = 110;

const consumerProtocol = new ConsumerProtocol();

/** Who is a member of which group: the classic protocol, and those of KIP-848, KIP-932 and KIP-1071. */
export const groupMembers: Reader = {
  JoinGroup({ origin, request, response }, { groups }) {
    // A new member gets its id with success, or with MEMBER_ID_REQUIRED (KIP-394).
    const memberId = request?.memberId || response?.memberId;
    if (request === null || !memberId) return;
    const generation = response?.errorCode === 0 ? response.generationId : 0;
    const member = groups.seen(origin, request.groupId, memberId, generation, request.memberId === '');
    member.sessionTimeoutMillis = request.sessionTimeoutMs;
    member.assignment = null;
    if (generation > 0) groups.rebalanced(member);
    readError(groups, member, response);
    if (request.protocolType !== 'consumer') return groups.consumes(member, null);
    for (const topic of embedded('ConsumerProtocolSubscription', request.protocols[0]?.metadata)?.topics ?? [])
      groups.consumes(member, topic);
  },
  SyncGroup(exchange, cluster) {
    const { response } = exchange;
    const member = classicMember(exchange, cluster);
    if (member === null || response?.errorCode !== 0 || (response.protocolType ?? 'consumer') !== 'consumer') return;
    // A member that the leader left out gets no bytes at all.
    const topics = response.assignment.length === 0 ? [] : embedded('ConsumerProtocolAssignment', response.assignment)?.assignedPartitions;
    if (topics !== undefined) readAssignment(cluster.groups, member, topics);
  },
  Heartbeat: classicMember,
  LeaveGroup({ origin, request, response }, { groups }) {
    if (request === null || response?.errorCode) return;
    for (const { memberId, reason } of request.members ?? [{ memberId: request.memberId, reason: null }])
      if (memberId) groups.ended(groups.seen(origin, request.groupId, memberId, 0), 'left', reason);
  },
  OffsetCommit({ origin, request }, { groups }) {
    if (!request?.memberId) return;
    const member = groups.seen(origin, request.groupId, request.memberId, request.generationIdOrMemberEpoch ?? 0);
    for (const each of request.topics) groups.consumes(member, topicOf(each));
  },
  OffsetFetch({ origin, request, response }, { groups, groupStarts, topics }) {
    for (const group of response?.groups ?? [{ groupId: request?.groupId ?? '', topics: response?.topics }]) {
      if (!groups.isMember(origin.client, group.groupId)) continue;
      for (const each of group.topics ?? []) {
        const topic = topics.name(topicOf(each));
        for (const { partitionIndex: partition, committedOffset, errorCode } of each.partitions)
          if (errorCode === 0 && committedOffset < 0) groupStarts.uncommitted({ origin, topic, partition });
      }
    }
  },
  ConsumerGroupHeartbeat: consumerHeartbeat,
  ShareGroupHeartbeat: consumerHeartbeat,
  StreamsGroupHeartbeat: heartbeatMember,
};

function classicMember({ origin, request, response }: ReadExchange<'SyncGroup' | 'Heartbeat'>, { groups }: Cluster): Member | null {
  if (!request?.memberId) return null;
  const member = groups.seen(origin, request.groupId, request.memberId, request.generationId);
  readError(groups, member, response);
  return member;
}

/** A member joins with epoch 0, and leaves with -1, or with -2 if it is static. */
function heartbeatMember(
  { origin, request, response }: ReadExchange<`${'Consumer' | 'Share' | 'Streams'}GroupHeartbeat`>,
  { groups }: Cluster,
): Member | null {
  const memberId = request?.memberId || response?.memberId;
  if (request === null || !memberId) return null;
  const { groupId, memberEpoch } = request;
  const nextEpoch = response?.errorCode === 0 ? response.memberEpoch : memberEpoch;
  if (nextEpoch === 0 && memberEpoch === 0) return null;
  const member = groups.seen(origin, groupId, memberId, nextEpoch, memberEpoch === 0);
  if (memberEpoch < 0) groups.ended(member, 'left');
  else if (nextEpoch > memberEpoch) groups.rebalanced(member);
  readError(groups, member, response);
  return member;
}

function consumerHeartbeat(exchange: ReadExchange<'ConsumerGroupHeartbeat' | 'ShareGroupHeartbeat'>, cluster: Cluster): void {
  const member = heartbeatMember(exchange, cluster);
  if (member === null || member.end !== null) return;
  for (const topic of exchange.request?.subscribedTopicNames ?? []) cluster.groups.consumes(member, topic);
  const topics = exchange.response?.assignment?.topicPartitions.map(({ topicId, partitions }) => ({ topic: topicId, partitions }));
  if (topics !== undefined) readAssignment(cluster.groups, member, topics);
}

function readAssignment(groups: Groups, member: Member, topics: readonly { topic: string; partitions: number[] }[]): void {
  for (const { topic } of topics) groups.consumes(member, topic);
  const count = sumOf(topics, ({ partitions }) => partitions.length);
  groups.assigned(member, count);
}

function readError(groups: Groups, member: Member, response: { errorCode: number } | null): void {
  if (response?.errorCode === UNKNOWN_MEMBER_ID || response?.errorCode === FENCED_MEMBER_EPOCH) groups.ended(member, 'removed');
}

function embedded<Name extends `ConsumerProtocol${'Subscription' | 'Assignment'}`>(name: Name, bytes: Buffer | undefined) {
  return bytes && viewOf<Name>(consumerProtocol.decode(name, bytes)?.data ?? null);
}
