import { durationText, pluralize } from '../../base/text/quantities.ts';
import { type Bodies, entryOf, viewOf } from '../../protocol/decode/views.ts';
import { codeName, groupStates, streamsStatuses } from '../../protocol/schema/enums.ts';
import type { Context, Phrase, Phrases } from './description.ts';
import { clauses, joined, partitionsText, shortList, term } from './words.ts';

/** The assignors that ship with Kafka and its clients. Any other name may identify an application, so `--redact` hides it. */
const STOCK_ASSIGNOR = /^(range|roundrobin|RoundRobinAssigner|sticky|cooperative-sticky|stream|uniform|default|compatible|sessioned)$/;
const UUID_SUFFIX = /-([\da-f]{4})[\da-f]{4}(-[\da-f]{4}){3}-[\da-f]{12}$/;

type HeartbeatRequest = Pick<Bodies['ConsumerGroupHeartbeatRequest'], 'groupId' | 'memberEpoch'> &
  Partial<Bodies['ConsumerGroupHeartbeatRequest']>;

export const groupPhrases: Phrases = {
  JoinGroupRequest({ groupId, protocols, protocolType, sessionTimeoutMs, groupInstanceId, reason }, context) {
    const { say } = context;
    const topics = protocols[0] && embedded<'ConsumerProtocolSubscription'>(entryOf(protocols[0], 'metadata'), context)?.topics;
    return {
      text: clauses(say.group(groupId), topics && `subscribes to ${say.topics(topics) || 'nothing'}`),
      detail: clauses(
        protocolType !== 'consumer' && `protocol ${term(protocolType)}`,
        shortList(protocols, ({ name }) => assignorText(name, context), ' or '),
        `session timeout ${durationText(sessionTimeoutMs)}`,
        groupInstanceId && `instance ${say.value('text', groupInstanceId)}`,
        reason && !reason.startsWith('need to re-join with the given member-id') && `reason: ${say.value('text', reason)}`,
      ),
    };
  },
  // A consumer group has no leader, and doesn't use the assignor of a classic member (KIP-848).
  JoinGroupResponse: ({ generationId, leader, memberId, members, protocolName }, context) => ({
    text: `generation ${generationId}, ${roleText(memberId, leader, members.length)}`,
    detail:
      !leader || viewOf<'JoinGroupRequest'>(context.decoded.request)?.protocols.length === 1
        ? ''
        : assignorText(protocolName ?? '', context),
  }),
  SyncGroupRequest({ groupId, assignments }, context) {
    const share = (each: (typeof assignments)[number]) => `${assignmentText(each, context)} to ${memberText(each.memberId, context)}`;
    return { text: context.say.group(groupId), detail: assignments.length > 1 ? `assigns ${shortList(assignments, share, '; ')}` : '' };
  },
  SyncGroupResponse: (body, context) => `assigned ${assignmentText(body, context)}`,
  HeartbeatRequest: ({ groupId, generationId }, { say }) => `${say.group(groupId)}, generation ${generationId}`,
  HeartbeatResponse: () => 'no error',
  LeaveGroupRequest: ({ groupId, members = [] }, { say }) => ({
    text: clauses(say.group(groupId), members.length > 1 && pluralize(members.length, 'member')),
    detail: say.value('text', members[0]?.reason ?? ''),
  }),
  LeaveGroupResponse: () => 'left',
  ConsumerGroupHeartbeatRequest: heartbeatPhrase,
  ShareGroupHeartbeatRequest: heartbeatPhrase,
  StreamsGroupHeartbeatRequest: heartbeatPhrase,
  ConsumerGroupHeartbeatResponse: epochPhrase,
  ShareGroupHeartbeatResponse: epochPhrase,
  StreamsGroupHeartbeatResponse({ memberEpoch, activeTasks, status }, { say }) {
    if (memberEpoch < 0) return 'left';
    const filled = activeTasks?.filter(({ partitions }) => partitions.length > 0) ?? null;
    const tasks = filled && shortList(filled, (task) => partitionsText(say.value('text', task.subtopologyId), task.partitions));
    const statuses = shortList(status ?? [], ({ statusCode }) => codeName(streamsStatuses, statusCode));
    return {
      text: clauses(`epoch ${memberEpoch}`, tasks !== null && `assigned ${tasks ? `tasks ${tasks}` : 'nothing'}`, statuses),
      detail: shortList(status ?? [], ({ statusDetail }) => say.value('text', statusDetail)),
      isChange: tasks !== null,
    };
  },
  DescribeGroupsResponse: statesText,
  ConsumerGroupDescribeResponse: statesText,
  ShareGroupDescribeResponse: statesText,
  StreamsGroupDescribeResponse: statesText,
  ListGroupsResponse: ({ groups }) => pluralize(groups.length, 'group'),
  DeleteGroupsResponse: () => 'deleted',
};

function roleText(memberId: string, leader: string, memberCount: number): string {
  if (leader === memberId) return `leader of ${pluralize(memberCount, 'member')}`;
  return leader ? 'follower' : 'no leader';
}

/** Decodes the consumer protocol data in a bytes field. Undefined for other protocols, and for redacted bytes. */
function embedded<Name extends keyof Bodies>(entry: number, { decoded, message }: Context): Bodies[Name] | undefined {
  return viewOf<Name>(decoded.context?.consumerData(message, entry)?.data ?? null) ?? undefined;
}

function assignmentText(holder: { assignment: Buffer }, context: Context): string {
  const topics = embedded<'ConsumerProtocolAssignment'>(entryOf(holder, 'assignment'), context)?.assignedPartitions;
  if (topics === undefined && holder.assignment.length > 0) {
    const isUnreadable = context.decoded.context?.consumerData(context.message, entryOf(holder, 'assignment'))?.problem;
    return `<${pluralize(holder.assignment.length, 'byte')}${isUnreadable ? ", not a consumer's assignment" : ''}>`;
  }

  const filled = topics?.filter(({ partitions }) => partitions.length > 0) ?? [];
  return shortList(filled, ({ topic, partitions }) => partitionsText(context.say.topic(topic), partitions)) || 'nothing';
}

function assignorText(name: string, { say }: Context): string {
  return STOCK_ASSIGNOR.test(name) ? name : say.value('text', name);
}

/** A member id is the client id followed by a UUID. The start of the UUID is enough to distinguish members. */
function memberText(id: string, { say }: Context): string {
  return say.value('text', id).replace(UUID_SUFFIX, '-$1…');
}

/** Member epoch 0 means a join, a negative epoch means a leave, and a field is null while it is unchanged (KIP-848). */
function heartbeatPhrase(body: HeartbeatRequest, context: Context): Phrase {
  const { groupId, memberEpoch, subscribedTopicNames, subscribedTopicRegex, serverAssignor, topicPartitions } = body;
  const { say } = context;
  const topics = clauses(say.topics(subscribedTopicNames ?? []), subscribedTopicRegex && `/${say.value('text', subscribedTopicRegex)}/`);
  return {
    text: clauses(say.group(groupId), memberEpoch <= 0 && (memberEpoch === 0 ? 'joins' : 'leaves'), topics && `subscribes to ${topics}`),
    detail: clauses(
      serverAssignor && assignorText(serverAssignor, context),
      memberEpoch > 0 && topicPartitions && `owns ${ownedText(topicPartitions, context)}`,
    ),
    isChange: memberEpoch <= 0,
  };
}

function epochPhrase({ memberEpoch, assignment }: Bodies['ShareGroupHeartbeatResponse'], context: Context): Phrase {
  if (memberEpoch < 0) return { text: 'left' };
  const assigned = assignment && `assigned ${ownedText(assignment.topicPartitions, context)}`;
  return { text: clauses(`epoch ${memberEpoch}`, assigned), isChange: assigned !== null };
}

function ownedText(topics: readonly { topicId: string; partitions: number[] }[], { say }: Context): string {
  const filled = topics.filter(({ partitions }) => partitions.length > 0);
  return shortList(filled, ({ topicId, partitions }) => partitionsText(say.topic(topicId, true), partitions)) || 'nothing';
}

function statesText({ groups }: { groups: { groupId: string; groupState: string; members: unknown[] }[] }, { say }: Context): string {
  const nameOf = (state: string) => (groupStates.has(state) ? state : say.value('text', state));
  const stateText = ({ groupId, groupState, members }: (typeof groups)[number]) =>
    joined(': ', groups.length > 1 && say.value('group', groupId), `${nameOf(groupState)}, ${pluralize(members.length, 'member')}`);
  return shortList(groups.map(stateText).sort(), String, '; ') || 'no groups';
}
