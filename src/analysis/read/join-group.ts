import type { Bodies } from '../../protocol/decode/views.ts';
import { elapsed } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Groups } from '../model/groups.ts';
import { type Member, NO_GENERATION } from '../model/members.ts';
import type { Model } from '../model/model.ts';
import { type ParticipantFacts, PENDING } from '../model/participants.ts';
import { subscribedTopicsIn } from './consumer-protocol.ts';
import type { ReadExchange } from './handler.ts';
import { readResult } from './members.ts';

/** A rebalance takes longer than this, because the other members learn of it only with their next heartbeat. */
const MIN_REBALANCE_MILLIS = 100;

type JoinRequest = Bodies['JoinGroupRequest'];

/** Records the member that sends a JoinGroup, and the generation that it joins. A "participant" is one member in one generation. */
export function readJoin(exchange: ReadExchange<'JoinGroup'>, { groups }: Model): void {
  const { request, requestBody, responseBody } = exchange;
  // A new member gets its id with success, or with MEMBER_ID_REQUIRED (KIP-394).
  const memberId = requestBody?.memberId || responseBody?.memberId;
  if (requestBody === null || !memberId) return;

  const { groupId } = requestBody;
  const isAccepted = responseBody?.errorCode === 0;
  const generation = isAccepted ? responseBody.generationId : NO_GENERATION;
  const isWithoutRebalance = joinsWithoutRebalance(exchange, groups);

  // A request without a member id is from a static member that has restarted, or from a new member.
  const restartedMember = restartedStaticMember(exchange, groups, generation, isWithoutRebalance);
  if (restartedMember !== null) groups.recordRestart(restartedMember, request, memberId);
  const startsMembership = requestBody.memberId === '' && restartedMember === null && !isWithoutRebalance;
  // A new member may need two requests: the first starts its membership and gets its id, and the second gets its first generation. The
  // member is new in both.
  const isNew = startsMembership || awaitsFirstGeneration(groups.member(groupId, memberId, request.server));

  const member = groups.recordRequest(request, groupId, memberId, generation, startsMembership);
  applyJoinRequest(member, requestBody);
  readResult(groups, member, responseBody?.errorCode, requestBody.groupInstanceId);
  const topics = recordSubscriptions(groups, member, requestBody);

  const { participants } = groups;
  const assignors = requestBody.protocols.map(({ name }) => name);
  const facts = { member, isNew, join: request, topics, assignors, reason: requestBody.reason || undefined };
  // The capture ends before the response, so PENDING stands in for the unknown generation.
  if (request.responseState === 'in-flight') participants.record(request, member.groupId, PENDING, memberId, facts);
  if (!isAccepted) return;

  if (isWithoutRebalance) {
    if (!participants.of(member)) participants.record(request, member.groupId, generation, memberId, { ...facts, isWithoutRebalance });
    return;
  }

  const election = electionIn(responseBody);
  participants.record(request, member.groupId, generation, memberId, { ...facts, ...election });
  // The response to the group leader lists all members, including those outside the capture.
  for (const listedMember of responseBody.members) {
    const listedTopics = requestBody.protocolType === 'consumer' ? subscribedTopicsIn(listedMember.metadata) : undefined;
    participants.record(request, member.groupId, generation, listedMember.memberId, { ...election, topics: listedTopics });
  }
}

/**
 * Whether the coordinator returned the group's present generation. It does so for a static member that restarts, and for a member other
 * than the leader that repeats its JoinGroup.
 */
function joinsWithoutRebalance({ request, requestBody, responseBody }: ReadExchange<'JoinGroup'>, groups: Groups): boolean {
  if (requestBody === null || responseBody?.errorCode !== 0) return false;
  const { groupId } = requestBody;
  const { leader, memberId, generationId } = responseBody;

  // A member that the response names as the leader has been through a rebalance, unless it is told to skip the assignment, as a restarted
  // static leader is from version 9 (KIP-814). In older versions, that restarted leader gets its former member id as `leader`, so it
  // reaches the tests below (`GroupMetadataManager.updateStaticMemberThenRebalanceOrCompleteJoin`).
  if (leader === memberId) return responseBody.skipAssignment === true;

  const mayBeRestart = requestBody.memberId === '' && Boolean(requestBody.groupInstanceId);
  // An empty leader means that a classic member has joined a KIP-848 group (`classicGroupJoinToConsumerGroup`). Its members reach a new
  // generation at different times, so the comparison is with this member's previous generation, and not with the group's.
  if (leader === '' && !mayBeRestart) return groups.member(groupId, memberId, request.server)?.generation === generationId;

  const hadGeneration = groups.hadGeneration(request, groupId, generationId);
  if (hadGeneration !== null) return hadGeneration;

  // The capture has shown no generation of this group so far, so only the response time can tell.
  return mayBeRestart && elapsed(request.sentAt, request.answeredAt) < MIN_REBALANCE_MILLIS;
}

/** The static member whose membership a new process continues with this JoinGroup; null if there is none. */
function restartedStaticMember(
  exchange: ReadExchange<'JoinGroup'>,
  groups: Groups,
  generation: number,
  isWithoutRebalance: boolean,
): Member | null {
  const { request, requestBody } = exchange;
  if (requestBody?.memberId !== '' || !requestBody.groupInstanceId || generation <= NO_GENERATION) return null;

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

/** Whether a new member has only got its id so far, as after MEMBER_ID_REQUIRED. Undefined if the capture hasn't shown the member. */
function awaitsFirstGeneration(member: Member | undefined): boolean | undefined {
  if (member === undefined) return undefined;
  return member.isNew && member.generation === NO_GENERATION;
}

function applyJoinRequest(member: Member, { protocolType, sessionTimeoutMs, rebalanceTimeoutMs }: JoinRequest): void {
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
  // Without a leader the coordinator uses an assignor of its own, and only repeats the name that the member offered.
  return { leaderId: leader, assignor: leader && protocolName ? protocolName : undefined };
}
