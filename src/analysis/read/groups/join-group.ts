import type { Bodies } from '../../../protocol/decode/views.ts';
import type { Groups } from '../../model/groups/groups.ts';
import { type Member, NO_GENERATION } from '../../model/groups/members.ts';
import { type ParticipantFacts, PENDING_GENERATION } from '../../model/groups/participants.ts';
import type { Model } from '../../model/model.ts';
import type { ReadExchange } from '../handler.ts';
import { subscribedTopicsIn } from './consumer-protocol.ts';
import { recordMemberResponse } from './members.ts';
import { joinsWithoutRebalance, restartedStaticMember } from './rejoins.ts';

type JoinRequest = Bodies['JoinGroupRequest'];

/** Records the member that sends a JoinGroup, and the generation that it joins. */
export function readJoin(exchange: ReadExchange<'JoinGroup'>, { groups }: Model): void {
  const { request, requestBody, responseBody } = exchange;
  // A new member gets its id with success, or with MEMBER_ID_REQUIRED (KIP-394).
  const memberId = requestBody?.memberId || responseBody?.memberId;
  if (requestBody === null || !memberId) return;

  const { groupId } = requestBody;
  const isAccepted = responseBody?.errorCode === 0;
  const generation = isAccepted ? responseBody.generationId : NO_GENERATION;
  const isWithoutRebalance = joinsWithoutRebalance(exchange, groups);

  const restartedMember = restartedStaticMember(exchange, groups, generation, isWithoutRebalance);
  if (restartedMember !== null) groups.recordRestart(restartedMember, request, memberId);

  // A new member may send two requests: the first gets its id, and the second its first generation. `isNew` is true for both. It is
  // undefined if that can't be told, because this is not a first request and the capture hasn't shown the member before.
  const isFirstJoinRequest = requestBody.memberId === '' && restartedMember === null && !isWithoutRebalance;
  const isSecondJoinRequest = !isFirstJoinRequest && awaitsFirstGeneration(groups.member(groupId, memberId, request.server));
  const isNew = isFirstJoinRequest || isSecondJoinRequest;

  // Only the first request begins a membership. The second continues it.
  const member = groups.recordRequest(request, groupId, memberId, generation, isFirstJoinRequest);
  applyJoinRequest(member, requestBody);
  recordMemberResponse(groups, member, responseBody?.errorCode, requestBody.groupInstanceId);
  const topics = recordSubscriptions(groups, member, requestBody);

  const assignors = requestBody.protocols.map(({ name }) => name);
  const facts = { member, isNew, join: request, topics, assignors, reason: requestBody.reason || undefined };
  recordParticipants(exchange, groups, memberId, facts, isWithoutRebalance);
}

/** A "participant" is one member in one generation. `facts` are those of the member that sent the JoinGroup. */
function recordParticipants(
  { request, requestBody, responseBody }: ReadExchange<'JoinGroup'>,
  { participants }: Groups,
  memberId: string,
  facts: ParticipantFacts & { readonly member: Member },
  isWithoutRebalance: boolean,
): void {
  const { member } = facts;
  // The capture ends before the response, so PENDING_GENERATION stands in for the unknown generation.
  if (request.responseState === 'in-flight') participants.record(request, member.groupId, PENDING_GENERATION, memberId, facts);
  if (responseBody?.errorCode !== 0) return;

  const generation = responseBody.generationId;
  if (isWithoutRebalance) {
    const isRecorded = participants.of(member) !== undefined;
    if (!isRecorded) participants.record(request, member.groupId, generation, memberId, { ...facts, isWithoutRebalance });
    return;
  }

  const election = electionIn(responseBody);
  participants.record(request, member.groupId, generation, memberId, { ...facts, ...election });
  // The response to the group leader lists all members, including those outside the capture.
  for (const listedMember of responseBody.members) {
    const listedTopics = requestBody?.protocolType === 'consumer' ? subscribedTopicsIn(listedMember.metadata) : undefined;
    participants.record(request, member.groupId, generation, listedMember.memberId, { ...election, topics: listedTopics });
  }
}

/** Whether a new member has only got its id so far, as after MEMBER_ID_REQUIRED. Undefined if the capture hasn't shown the member. */
export function awaitsFirstGeneration(member: Member | undefined): boolean | undefined {
  if (member === undefined) return undefined;
  return member.isNew && member.generation === NO_GENERATION;
}

export function applyJoinRequest(member: Member, { protocolType, sessionTimeoutMs, rebalanceTimeoutMs }: JoinRequest): void {
  member.protocol = 'classic';
  if (protocolType !== 'consumer') member.kind = protocolType === 'connect' ? 'connect' : 'other';

  member.assumedSessionTimeoutMillis = sessionTimeoutMs;
  // A consumer sends its `max.poll.interval.ms` as the rebalance timeout. Version 0 has only the session timeout.
  member.assumedPollIntervalMillis = rebalanceTimeoutMs ?? sessionTimeoutMs;
  member.hasStatedTimeouts = true;
  member.assignment = null;
}

/** Records and returns the topics of a JoinGroup; undefined if they can't be decoded, or if the member is no consumer. */
function recordSubscriptions(groups: Groups, member: Member, { protocolType, protocols }: JoinRequest): string[] | undefined {
  if (protocolType !== 'consumer') {
    // This records that the member subscribes to nothing, so that its client's fetches aren't attributed to this group by default.
    const noTopic = null;
    groups.recordSubscription(member, noTopic);
    return undefined;
  }

  const topics = subscribedTopicsIn(protocols[0]?.metadata);
  for (const topic of topics ?? []) groups.recordSubscription(member, topic);
  return topics;
}

/** The leader and the assignor that the coordinator chose. */
function electionIn({ leader, protocolName }: Bodies['JoinGroupResponse']): Pick<ParticipantFacts, 'leaderId' | 'assignor'> {
  // A KIP-848 group has no leader. Its coordinator uses its own assignor, and only repeats the name that the member offered.
  return { leaderId: leader, assignor: leader && protocolName ? protocolName : undefined };
}
