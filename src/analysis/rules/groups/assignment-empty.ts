import { groupBy, isNonEmpty, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { topicsByGroup } from '../../entities/assignments.ts';
import { failuresOf } from '../../entities/failures.ts';
import { isGone, type Membership, memberships } from '../../entities/memberships.ts';
import type { Topic } from '../../entities/topics.ts';
import { type Finding, type Rule, senderFields } from '../../findings/rule.ts';
import { memberName } from '../../findings/wording/member-name.ts';
import { wouldShowTraffic } from '../../inference/coverage.ts';
import { lastingStatuses } from '../../inference/groups/streams.ts';
import type { Member, StreamsStatus } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { groupFields } from './shared/group-findings.ts';

/**
 * In an incremental rebalance, a new member waits until the others have revoked its partitions. That takes two heartbeat intervals of 5 s
 * (KIP-429, KIP-848).
 */
const HANDOVER_MILLIS = 12_000;

/** One heartbeat interval. A status that keeps a Streams member from getting tasks is harmless if it lasts for less than this. */
const LASTING_MILLIS = 5000;

interface Explanation {
  readonly cause: string;
  readonly action: string;
}

/** The statuses with which the coordinator of a Streams group assigns no tasks (KIP-1071). */
const blockingStatuses = new Map<string, Explanation>([
  [
    'MISSING_SOURCE_TOPICS',
    {
      cause: 'a source topic is missing',
      action: 'Correct the name of the source topic, or create it. The coordinator then creates the internal topics.',
    },
  ],
  [
    'INCORRECTLY_PARTITIONED_TOPICS',
    {
      cause: 'topics have the wrong number of partitions',
      action:
        'Topics that are joined need the same number of partitions, and so do a changelog topic and its source. Repartition one side.',
    },
  ],
  [
    'MISSING_INTERNAL_TOPICS',
    {
      cause: 'internal topics are missing',
      action: 'Check that the application may create topics, and that its replication.factor does not exceed the number of brokers.',
    },
  ],
  ['STALE_TOPOLOGY', { cause: 'the topology is out of date', action: 'Update this instance to the topology of the group.' }],
]);

const failuresByClient = memoized((model) => groupBy(failuresOf(model), ({ request }) => request.client));

export const assignmentEmpty: Rule = {
  code: 'assignment-empty',
  docs: {
    title: 'Consumer without partitions',
    what:
      'A member of a group was assigned no partition. It receives no records, and no error either. ' +
      'In a Streams group, the finding quotes the status with which the coordinator explains that.',
    routineWhen: 'The member is meant as a standby.',
    action:
      'Run fewer members, since each partition goes to only one of them. Add partitions only if the order within a key does not matter ' +
      'and no Kafka Streams application keeps state for the topic. Adding partitions cannot be undone. If each member should get all ' +
      'records, first choose its auto.offset.reset, and then give it its own group.id.',
  },
  *find(model) {
    for (const membership of memberships(model).values()) {
      const finding = blockedByStatus(model, membership) ?? idleMembersFinding(model, membership);
      if (finding !== null) yield finding;
    }
  },
};

function blockingStatus(member: Member): StreamsStatus | undefined {
  if (member.assignment !== null && member.assignment.partitions > 0) return undefined;
  return lastingStatuses(member).find(({ name }) => blockingStatuses.has(name));
}

/** A finding for the members of a Streams group whose coordinator said, in their last heartbeat, why it assigns no tasks. */
function blockedByStatus(model: Model, membership: Membership): Finding | null {
  const { group, members } = membership;
  const status = members.map(blockingStatus).find(Boolean);
  if (status === undefined) return null;

  const { name, detail, since } = status;
  const { cause, action } = blockingStatuses.get(name) as Explanation;
  const blockedMembers = members.filter((member) => blockingStatus(member)?.name === name);
  const clients = unique(blockedMembers, ({ lastRequest }) => lastRequest.client);

  const { first, last } = spanOf([since.answeredAt, ...blockedMembers.map(({ lastRequest }) => lastRequest.answeredAt)]);
  const millis = elapsed(first, last);
  const hasRecovered = members.some(({ assignment }) => assignment?.partitions && isAfter(assignment.since, last));
  const unknownTopicErrors = clients
    .flatMap((client) => failuresByClient(model).get(client) ?? [])
    .filter(({ code }) => code === UNKNOWN_TOPIC);

  return {
    title: message`${name === 'STALE_TOPOLOGY' ? 'a member of ' : ''}Streams ${say.group(group)} got no tasks because ${literal(cause)}`,
    text: [
      message`the coordinator gave ${say.list(blockedMembers.map((each) => memberName(model, each)))} the status ${literal(name)}`,
      message`it said ${say.quoted(detail)}`,
      hasRecovered && message`another member got tasks later`,
    ],
    action,
    about: { groups: [group], clients, topics: unknownTopicErrors.flatMap(({ topic }) => topic ?? []) },
    count: blockedMembers.length,
    first,
    last,
    ...senderFields(since),
    ...groupFields(membership, since.sentAt),
    harm: hasRecovered || millis < LASTING_MILLIS ? null : { kind: 'blocked', clients: blockedMembers.length, millis },
    subjects: [group, ...unknownTopicErrors],
  };
}

/** The members of a group that have had no partition for too long. */
interface IdleMembers {
  readonly members: NonEmpty<Member>;
  readonly topics: readonly Topic[];
  /** The regular expression by which they subscribe, if any. */
  readonly pattern: string | undefined;
  /** Null unless the group is known to have more members than partitions. */
  readonly surplus: { readonly memberCount: number; readonly partitionCount: number } | null;
}

function idleMembersOf(model: Model, { group, members }: Membership): IdleMembers | null {
  // A member has a positive generation or member epoch once the coordinator has admitted it to the group.
  const admittedMembers = members.filter(({ generation }) => generation > 0);
  const emptyMembers = admittedMembers.filter((member) => hasEmptyAssignment(model, member));
  const assignedAt = emptyMembers.at(-1)?.assignment?.since;
  if (assignedAt === undefined) return null;

  const topics = [...(topicsByGroup(model).get(group) ?? [])];
  const pattern = emptyMembers.map((member) => model.groups.participants.of(member)?.pattern).find(Boolean);
  if (topics.length === 0 && pattern === undefined) return null;

  // The capture shows only those matches of a pattern that were assigned, so their partitions can't be counted.
  const surplus = pattern === undefined ? surplusAt(assignedAt, admittedMembers, topics) : null;

  // If there may be enough partitions, a member may just be waiting for the others to revoke some.
  const allowedMillis = surplus === null ? HANDOVER_MILLIS : 0;
  const idleMembers = emptyMembers.filter(
    ({ assignment, lastRequest }) => elapsed(assignment?.since ?? null, lastRequest.answeredAt) > allowedMillis,
  );
  return isNonEmpty(idleMembers) ? { members: idleMembers, topics, pattern, surplus } : null;
}

/** Whether the member's last assignment was empty, and the capture would show a later one. */
function hasEmptyAssignment(model: Model, { assignment, lastRequest }: Member): boolean {
  return assignment?.partitions === 0 && wouldShowTraffic(model, lastRequest, assignment.since, lastRequest.answeredAt);
}

/** The numbers of members and partitions at `time`, if the members are known to outnumber the partitions; otherwise null. */
function surplusAt(time: PacketPosition, members: readonly Member[], topics: readonly Topic[]): IdleMembers['surplus'] {
  if (topics.some((topic) => topic.partitionCount === null)) return null;

  const isPresent = ({ firstRequest, lastRequest }: Member) => !isAfter(firstRequest.sentAt, time) && isAfter(lastRequest.answeredAt, time);
  const memberCount = members.filter(isPresent).length;
  const partitionCount = sumOf(topics, (topic) => topic.partitionCount ?? 0);
  return memberCount > partitionCount ? { memberCount, partitionCount } : null;
}

function idleMembersFinding(model: Model, membership: Membership): Finding | null {
  const idle = idleMembersOf(model, membership);
  if (idle === null) return null;

  const { group } = membership;
  const { members, topics, surplus } = idle;
  const [member] = members;
  const areAllGone = members.every((each) => isGone(model, each));
  const who = members.length === 1 ? say.client(member.lastRequest.client) : say.pluralize(members.length, 'member');
  const when = members.some(({ hadPartitions }) => hadPartitions) ? ' by the latest rebalance' : '';

  return {
    title: message`${say.group(group)} ${areAllGone ? 'had' : 'has'} no partition for ${who}`,
    text: [
      message`no partition was assigned to ${say.list(members.map((each) => memberName(model, each)))} in ${say.group(group)}${when}`,
      subscriptionSentence(idle),
    ],
    action: surplus
      ? message`unless standbys are intended, run at most ${say.pluralize(surplus.partitionCount, 'member')}. More partitions would also help, but they move keys and cannot be removed`
      : message`check that the subscription of ${who} matches existing topics, and that these have a partition for each member`,
    about: { groups: [group], topics, clients: members.map(({ lastRequest }) => lastRequest.client) },
    count: members.length,
    first: member.assignment?.since ?? null,
    last: member.lastRequest.answeredAt,
    ...senderFields(member.firstRequest),
    ...groupFields(membership),
    // The JoinGroup has the subscription that led to the assignment.
    evidence: { view: 'trace', resource: group, since: model.groups.participants.of(member)?.join?.sentAt, page: group },
  };
}

function subscriptionSentence({ topics, pattern, surplus }: IdleMembers): Message {
  if (pattern !== undefined) return message`the group subscribes to the pattern ${say.quoted(pattern)}`;
  if (surplus === null) return message`the group subscribes to ${say.topics(topics)}`;

  const { memberCount, partitionCount } = surplus;
  return message`the capture shows ${memberCount} members for ${say.pluralize(partitionCount, 'partition')} of ${say.topics(topics)}`;
}
