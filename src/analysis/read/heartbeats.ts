import { sumOf } from '../../base/collections.ts';
import { codeName, streamsStatuses } from '../../protocol/schema/enums.ts';
import { elapsed } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Groups, Subtopology } from '../model/groups.ts';
import type { Member } from '../model/members.ts';
import type { Model } from '../model/model.ts';
import type { Participant } from '../model/participants.ts';
import { type Assignment, countPartitions, type Subscribed } from '../model/participants.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { readResult } from './members.ts';
import { partitionsOfTasks, subtopologyOf } from './streams-tasks.ts';

/** A member joins with this epoch. It leaves with a negative one: -1, or -2 if it is static. */
const JOIN_EPOCH = 0;

/**
 * Reads the members of consumer, share and Streams groups, whose coordinator computes the assignment (KIP-848, KIP-932, KIP-1071).
 * A "participant" is one member in one epoch. The model calls a member's epoch its `generation`.
 */
export const heartbeats: Handler = {
  ConsumerGroupHeartbeat: (exchange, { groups }) => readConsumerHeartbeat(exchange, groups, 'consumer'),
  ShareGroupHeartbeat: (exchange, { groups }) => readConsumerHeartbeat(exchange, groups, 'share'),
  StreamsGroupHeartbeat: readStreamsHeartbeat,
};

type HeartbeatExchange = ReadExchange<'ConsumerGroupHeartbeat' | 'ShareGroupHeartbeat' | 'StreamsGroupHeartbeat'>;

/** What a heartbeat and its response say. Either side sends only the fields that changed (KIP-848). */
interface Changes {
  readonly subscribed: Subscribed;
  /** The partitions that the member says it has, and those that the coordinator gives it. */
  readonly owned?: Assignment | undefined;
  readonly assigned: Assignment | undefined;
  /** The number of assigned partitions or tasks, even if the topics of the tasks are unknown. Undefined if the assignment is unchanged. */
  readonly assignedCount: number | undefined;
}

/** The fields that the heartbeats of all three protocols have in common. */
interface Heartbeat {
  readonly request: RequestInfo;
  readonly groupId: string;
  readonly instanceId: string | null;
  /** The member's epoch in the request, and after the response. */
  readonly sentEpoch: number;
  readonly nextEpoch: number;
  readonly changes: Changes;
}

type JoinKind =
  /** A new member, which raises the group's epoch. */
  | 'new'
  /** A new member whose first assignment the coordinator has yet to compute. */
  | 'deferred'
  /** A static member that returns, without a rebalance. */
  | 'static-rejoin';

function readConsumerHeartbeat(
  exchange: ReadExchange<'ConsumerGroupHeartbeat' | 'ShareGroupHeartbeat'>,
  groups: Groups,
  protocol: 'consumer' | 'share',
): void {
  const { requestBody, responseBody } = exchange;
  if (requestBody === null) return;

  // The heartbeats of share groups have no pattern, assignor or owned partitions.
  const consumerRequest = 'serverAssignor' in requestBody ? requestBody : null;
  const subscribed: { topics?: string[]; pattern?: string; assignors?: string[] } = {};
  if (requestBody.subscribedTopicNames) subscribed.topics = requestBody.subscribedTopicNames;
  // An empty pattern is a change too: it removes the pattern.
  if (typeof consumerRequest?.subscribedTopicRegex === 'string') subscribed.pattern = consumerRequest.subscribedTopicRegex;
  if (consumerRequest?.serverAssignor) subscribed.assignors = [consumerRequest.serverAssignor];

  const owned = assignmentById(consumerRequest?.topicPartitions);
  const assigned = assignmentById(responseBody?.assignment?.topicPartitions);
  const assignedCount = assigned === undefined ? undefined : countPartitions(assigned);
  readHeartbeat(exchange, groups, protocol, { subscribed, owned, assigned, assignedCount });
}

function assignmentById(topics: readonly { topicId: string; partitions: number[] }[] | null | undefined): Assignment | undefined {
  return topics?.map(({ topicId, partitions }) => ({ topic: topicId, partitions: partitions.slice() }));
}

function readStreamsHeartbeat(exchange: ReadExchange<'StreamsGroupHeartbeat'>, model: Model): void {
  const { request, requestBody, responseBody } = exchange;
  const { groups } = model;
  if (requestBody === null) return;
  // Unless the coordinator accepted the heartbeat, only the membership is read, without the topology or tasks.
  if (responseBody?.errorCode !== 0) {
    readHeartbeat(exchange, groups, 'streams', { subscribed: {}, assigned: undefined, assignedCount: undefined });
    return;
  }

  const topology = requestBody.topology?.subtopologies.map(subtopologyOf);
  if (topology) groups.topologies.set(request.server, requestBody.groupId, topology);

  const tasks = responseBody.activeTasks;
  const member = readHeartbeat(exchange, groups, 'streams', {
    subscribed: topology ? subscriptionOf(topology) : {},
    assigned: tasks ? partitionsOfTasks(model, request, requestBody.groupId, tasks) : undefined,
    assignedCount: tasks ? sumOf(tasks, ({ partitions }) => partitions.length) : undefined,
  });
  if (member === null) return;

  // The coordinator repeats a status in each response for as long as it holds.
  const statuses = responseBody.status?.map((each) => ({ name: codeName(streamsStatuses, each.statusCode), detail: each.statusDetail }));
  groups.recordStatuses(member, statuses ?? []);
}

function subscriptionOf(topology: readonly Subtopology[]): Subscribed {
  return { topics: topology.flatMap(({ sources }) => sources), pattern: topology.flatMap(({ patterns }) => patterns).join('|') };
}

/** Records a heartbeat of any protocol. Returns its member, or null unless that is in the group afterwards. */
function readHeartbeat(exchange: HeartbeatExchange, groups: Groups, protocol: Member['protocol'], changes: Changes): Member | null {
  const { request, requestBody, responseBody } = exchange;
  const memberId = requestBody?.memberId || responseBody?.memberId;
  if (requestBody === null || !memberId) return null;

  const { groupId, memberEpoch: sentEpoch } = requestBody;
  const isAccepted = responseBody?.errorCode === 0;
  const nextEpoch = isAccepted ? responseBody.memberEpoch : sentEpoch;
  const isFailedJoin = sentEpoch === JOIN_EPOCH && nextEpoch === JOIN_EPOCH;
  if (isFailedJoin) return null;

  const instanceId = 'instanceId' in requestBody ? requestBody.instanceId : null;
  const heartbeat: Heartbeat = { request, groupId, instanceId, sentEpoch, nextEpoch, changes };
  const joinKind = joinKindOf(groups, heartbeat);
  const member = recordMember(groups, memberId, heartbeat, joinKind);
  member.protocol = protocol;
  readResult(groups, member, responseBody?.errorCode, instanceId);

  const isLeaving = sentEpoch < 0;
  if (isLeaving && !responseBody?.errorCode) groups.endMembership(member, 'left');
  if (isLeaving || member.end !== null) return null;

  if ('rebalanceTimeoutMs' in requestBody && requestBody.rebalanceTimeoutMs > 0) {
    member.assumedPollIntervalMillis = requestBody.rebalanceTimeoutMs;
    member.hasStatedTimeouts = true;
  }
  if (isAccepted) member.heartbeatIntervalMillis = responseBody.heartbeatIntervalMs;

  recordChanges(groups, member, heartbeat, joinKind);
  return member;
}

/** Null if the heartbeat is no join. This compares with the group's earlier epoch, so it must be called before the request is recorded. */
function joinKindOf(groups: Groups, { request, groupId, instanceId, sentEpoch, nextEpoch, changes }: Heartbeat): JoinKind | null {
  if (sentEpoch !== JOIN_EPOCH) return null;
  // A new member would have raised the epoch. A static member that gets the group's existing epoch has taken its former place.
  if (instanceId && groups.hadGeneration(request, groupId, nextEpoch)) return 'static-rejoin';

  // Since Kafka 4.3 a coordinator computes at most one assignment per second. Until then a new member gets the previous epoch, and no
  // partitions (`GroupMetadataManager.canComputeNextTargetAssignment`).
  if (!changes.assignedCount && groups.isExistingEpoch(request, groupId, nextEpoch)) return 'deferred';
  return 'new';
}

function recordMember(groups: Groups, memberId: string, heartbeat: Heartbeat, joinKind: JoinKind | null): Member {
  const { request, groupId, instanceId, nextEpoch } = heartbeat;
  if (joinKind === 'static-rejoin' && instanceId) {
    const restartedMember = groups.staticMember(request, groupId, instanceId);
    if (restartedMember !== undefined) groups.recordRestart(restartedMember, request, memberId);
  }

  const isNew = joinKind === 'new' || joinKind === 'deferred';
  return groups.recordRequest(request, groupId, memberId, nextEpoch, isNew);
}

function recordChanges(groups: Groups, member: Member, heartbeat: Heartbeat, joinKind: JoinKind | null): void {
  const { subscribed, assigned, assignedCount } = heartbeat.changes;
  for (const topic of subscribed.topics ?? []) groups.recordSubscription(member, topic);

  // Changes of the subscription are collected until the member's next epoch, in which they take effect.
  const { resubscriptions } = groups;
  if (Object.keys(subscribed).length > 0) resubscriptions.set(member, { ...resubscriptions.get(member), ...subscribed });

  // `member.generation` has already been updated from the response.
  if (member.generation > heartbeat.sentEpoch) recordNewEpoch(groups, member, heartbeat, joinKind);
  else recordChangeWithinEpoch(groups, member, heartbeat);

  if (assignedCount !== undefined) groups.recordAssignment(member, assigned ?? [], assignedCount);
}

/** Records the member as a participant of the epoch that it has just got. What is unchanged is taken from its previous epoch. */
function recordNewEpoch(groups: Groups, member: Member, { request, sentEpoch, changes }: Heartbeat, joinKind: JoinKind | null): void {
  // `revocation` is the earlier heartbeat whose response took partitions away from the member, if there was one.
  const { revocation } = member;
  const previous = participantIn(groups, member, sentEpoch);
  const { topics, pattern, assignors } = { ...previous, ...groups.resubscriptions.get(member) };
  const previousAssignment = changes.owned ?? previous?.assignment;

  // For this member, the rebalance began with its deferred join, with the revocation of its partitions, or else with this heartbeat.
  const wasDeferred = previous?.isDeferred === true;
  const firstRequest = wasDeferred ? member.firstRequest : (revocation ?? request);

  groups.participants.record(request, member.groupId, member.generation, member.id, {
    member,
    isNew: joinKind !== null || wasDeferred,
    isWithoutRebalance: joinKind === 'static-rejoin',
    isDeferred: joinKind === 'deferred',
    // These protocols have no JoinGroup. Its stand-in lasts from the start of the member's rebalance to the response to this heartbeat.
    join: { ...request, sentAt: firstRequest.sentAt },
    revocationMillis: revocation ? elapsed(revocation.answeredAt, request.sentAt) : undefined,
    // With a pattern, an empty list of names doesn't mean that the member subscribes to nothing.
    topics: pattern && topics?.length === 0 ? undefined : topics,
    pattern: pattern || undefined,
    assignors,
    assignment: changes.assignedCount === undefined ? previousAssignment : changes.assigned,
  });

  groups.resubscriptions.delete(member);
  member.revocation = null;
}

/** Without a new epoch, the coordinator either revokes partitions, or adds those that other members have released. */
function recordChangeWithinEpoch(groups: Groups, member: Member, { request, sentEpoch, changes }: Heartbeat): void {
  if (changes.assignedCount === undefined) return;

  const previousCount = member.assignment?.partitions ?? 0;
  if (changes.assignedCount < previousCount) {
    member.revocation = request;
    return;
  }

  // Added partitions complete the assignment of the present epoch. After a revocation, the member is on its way to the next epoch instead.
  if (member.revocation === null && participantIn(groups, member, sentEpoch) !== undefined) {
    groups.participants.record(request, member.groupId, member.generation, member.id, { assignment: changes.assigned });
  }
}

function participantIn({ participants }: Groups, member: Member, epoch: number): Participant | undefined {
  return participants.of({ ...member, generation: epoch });
}
