import { sumOf } from '../../base/collections.ts';
import type { Bodies } from '../../protocol/decode/views.ts';
import { codeName, streamsStatuses } from '../../protocol/schema/enums.ts';
import { elapsed } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Groups, Subtopology } from '../model/groups.ts';
import type { Member } from '../model/members.ts';
import type { Model } from '../model/model.ts';
import { type Assignment, countPartitions, type Subscribed } from '../model/participants.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { readResult } from './members.ts';

/**
 * A few bytes of tasks can stand for many partitions. Beyond these sizes of a topology or of an assignment, the assignment is unknown,
 * which bounds the work for each heartbeat.
 */
const EXPANDED_SUBTOPOLOGIES = 1000;
const EXPANDED_PARTITIONS = 10_000;

/** The members of consumer, share and Streams groups, whose coordinator computes the assignment (KIP-848, KIP-932, KIP-1071). */
export const heartbeats: Handler = {
  ConsumerGroupHeartbeat: (exchange, { groups }) => consumerHeartbeat(exchange, groups, 'consumer'),
  ShareGroupHeartbeat: (exchange, { groups }) => consumerHeartbeat(exchange, groups, 'share'),
  StreamsGroupHeartbeat: streamsHeartbeat,
};

type Heartbeat = ReadExchange<`${'Consumer' | 'Share' | 'Streams'}GroupHeartbeat`>;

/** What a heartbeat and its response say. Either side sends only the fields that changed (KIP-848). */
interface Changes {
  readonly subscribed: Subscribed;
  /** The partitions that the member says it has, and those that the coordinator gives it. */
  readonly owned?: Assignment | undefined;
  readonly given: Assignment | undefined;
  /** The number of partitions or tasks given. It is known even if the topics of the tasks are not. */
  readonly givenCount: number | undefined;
}

/** A member joins with epoch 0, and leaves with -1, or with -2 if it is static. Returns null unless it is in the group afterwards. */
function readHeartbeat(exchange: Heartbeat, groups: Groups, protocol: Member['protocol'], changes: Changes): Member | null {
  const { request, requestBody, responseBody } = exchange;
  const memberId = requestBody?.memberId || responseBody?.memberId;
  if (requestBody === null || !memberId) return null;
  const { groupId, memberEpoch } = requestBody;
  const nextEpoch = responseBody?.errorCode === 0 ? responseBody.memberEpoch : memberEpoch;
  if (nextEpoch === 0 && memberEpoch === 0) return null;
  const { instanceId = null, rebalanceTimeoutMs = -1 } = 'instanceId' in requestBody ? requestBody : {};
  const previous = memberEpoch === 0 && instanceId ? groups.staticMember(request, groupId, instanceId) : undefined;
  // A new member raises the group's epoch; a static member that rejoins doesn't.
  const isWithoutRebalance = memberEpoch === 0 && Boolean(instanceId) && groups.hadGeneration(request, groupId, nextEpoch) === true;
  if (isWithoutRebalance && previous !== undefined) groups.replaced(previous, request, memberId);
  // Since Kafka 4.3 a coordinator computes at most one assignment per second. Until then a new member gets the previous epoch, and no
  // partitions (`GroupMetadataManager.canComputeNextTargetAssignment`).
  const isDeferred = memberEpoch === 0 && !isWithoutRebalance && !changes.givenCount && groups.isEarlierEpoch(request, groupId, nextEpoch);
  const member = groups.seen(request, groupId, memberId, nextEpoch, memberEpoch === 0 && !isWithoutRebalance);
  member.protocol = protocol;
  readResult(groups, member, responseBody?.errorCode, instanceId);
  if (memberEpoch < 0 && !responseBody?.errorCode) groups.ended(member, 'left');
  if (member.end !== null || memberEpoch < 0) return null;
  if (rebalanceTimeoutMs > 0) {
    member.pollIntervalMillis = rebalanceTimeoutMs;
    member.hasStatedTimeouts = true;
  }
  if (responseBody?.errorCode === 0) member.heartbeatIntervalMillis = responseBody.heartbeatIntervalMs;
  readChanges(groups, member, { request, memberEpoch, isWithoutRebalance, isDeferred }, changes);
  return member;
}

function readChanges(
  groups: Groups,
  member: Member,
  { request, memberEpoch, ...joining }: { request: RequestInfo; memberEpoch: number; isWithoutRebalance: boolean; isDeferred: boolean },
  { subscribed, owned, given, givenCount }: Changes,
): void {
  const { participants, resubscriptions } = groups;
  const { revocation } = member;
  for (const topic of subscribed.topics ?? []) groups.consumes(member, topic);
  if (Object.keys(subscribed).length > 0) resubscriptions.set(member, { ...resubscriptions.get(member), ...subscribed });
  const isNextEpoch = member.generation > memberEpoch;
  if (givenCount === undefined && !isNextEpoch) return;
  const before = participants.of({ ...member, generation: memberEpoch });
  const learned = participants.learned.bind(participants, request, member.groupId, member.generation, member.id);
  if (isNextEpoch) {
    const { topics, pattern, assignors } = { ...before, ...resubscriptions.get(member) };
    learned({
      member,
      isNew: memberEpoch === 0 || before?.isDeferred === true,
      ...joining,
      join: { ...request, sentAt: (before?.isDeferred ? member.request : (revocation ?? request)).sentAt },
      revocationMillis: revocation ? elapsed(revocation.answeredAt, request.sentAt) : undefined,
      // With a pattern, an empty list of names doesn't mean that the member subscribes to nothing.
      topics: pattern && topics?.length === 0 ? undefined : topics,
      pattern: pattern || undefined,
      assignors,
      assignment: givenCount === undefined ? (owned ?? before?.assignment) : given,
    });
    resubscriptions.delete(member);
    member.revocation = null;
  } else if (givenCount !== undefined && givenCount < (member.assignment?.partitions ?? 0)) member.revocation = request;
  // Partitions that other members have released are assigned without a new epoch.
  else if (before !== undefined && revocation === null) learned({ assignment: given });
  if (givenCount !== undefined) groups.assigned(member, given ?? [], givenCount);
}

function consumerHeartbeat(
  exchange: ReadExchange<'ConsumerGroupHeartbeat' | 'ShareGroupHeartbeat'>,
  groups: Groups,
  protocol: 'consumer' | 'share',
): void {
  const { requestBody, responseBody } = exchange;
  if (requestBody === null) return;
  const { subscribedTopicNames: topics } = requestBody;
  const { subscribedTopicRegex: pattern = null, serverAssignor, topicPartitions } = 'serverAssignor' in requestBody ? requestBody : {};
  const given = assignmentById(responseBody?.assignment?.topicPartitions);
  readHeartbeat(exchange, groups, protocol, {
    // An empty pattern removes the pattern.
    subscribed: { ...(topics && { topics }), ...(pattern !== null && { pattern }), ...(serverAssignor && { assignors: [serverAssignor] }) },
    owned: assignmentById(topicPartitions),
    given,
    givenCount: given && countPartitions(given),
  });
}

function streamsHeartbeat(exchange: ReadExchange<'StreamsGroupHeartbeat'>, model: Model): void {
  const { request, requestBody, responseBody } = exchange;
  const { groups } = model;
  if (requestBody === null) return;
  const isAccepted = responseBody?.errorCode === 0;
  const sent = isAccepted ? requestBody.topology?.subtopologies.map(subtopologyOf) : undefined;
  if (sent) groups.topologies.set(request.server, requestBody.groupId, sent);
  const pattern = sent?.flatMap(({ patterns }) => patterns).join('|');
  const tasks = isAccepted ? responseBody.activeTasks : null;
  const member = readHeartbeat(exchange, groups, 'streams', {
    subscribed: sent ? { topics: sent.flatMap(({ sources }) => sources), pattern } : {},
    given: tasks ? partitionsOfTasks(model, request, requestBody.groupId, tasks) : undefined,
    givenCount: tasks ? sumOf(tasks, ({ partitions }) => partitions.length) : undefined,
  });
  // The coordinator repeats a status in each response for as long as it holds.
  const statuses = responseBody?.status?.map((each) => ({ name: codeName(streamsStatuses, each.statusCode), detail: each.statusDetail }));
  if (member !== null && isAccepted) groups.reported(member, statuses ?? []);
}

type SentSubtopology = NonNullable<Bodies['StreamsGroupHeartbeatRequest']['topology']>['subtopologies'][number];

/** StreamsGroupDescribe has no patterns: it lists the topics that they match among the sources. */
export function subtopologyOf(
  sent: Omit<SentSubtopology, 'sourceTopicRegex' | 'copartitionGroups'> & { sourceTopicRegex?: string[] },
): Subtopology {
  const repartitioned = sent.repartitionSourceTopics.map(({ name }) => name);
  return {
    id: sent.subtopologyId,
    sources: [...sent.sourceTopics, ...repartitioned],
    patterns: sent.sourceTopicRegex ?? [],
    internalTopics: [...repartitioned, ...sent.stateChangelogTopics.map(({ name }) => name)],
  };
}

/** The partitions that tasks read; undefined if the capture doesn't show all their topics. */
export function partitionsOfTasks(
  { groups, topics }: Model,
  { server }: RequestInfo,
  groupId: string,
  tasks: readonly { subtopologyId: string; partitions: number[] }[],
): Assignment | undefined {
  const topology = groups.topologies.get(server, groupId) ?? [];
  if (topology.length > EXPANDED_SUBTOPOLOGIES) return undefined;
  const byId = new Map(topology.map((each) => [each.id, each]));
  const assignment: Assignment[number][] = [];
  let size = 0;
  for (const { subtopologyId, partitions } of tasks.filter((each) => each.partitions.length > 0)) {
    const subtopology = byId.get(subtopologyId);
    if (subtopology === undefined || subtopology.patterns.length > 0) return undefined;
    size += subtopology.sources.length * partitions.length;
    if (size > EXPANDED_PARTITIONS) return undefined;
    // A subtopology has as many tasks as its largest source has partitions.
    const isMerged = subtopology.sources.length > 1;
    for (const topic of subtopology.sources) {
      const count = (isMerged && topics.partitionCount(topic, server)) || Infinity;
      assignment.push({ topic, partitions: partitions.filter((index) => index < count) });
    }
  }
  return assignment;
}

function assignmentById(topics: readonly { topicId: string; partitions: number[] }[] | null | undefined): Assignment | undefined {
  return topics?.map(({ topicId, partitions }) => ({ topic: topicId, partitions: partitions.slice() }));
}
