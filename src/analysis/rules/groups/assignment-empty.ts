import { groupBy, sumOf, unique } from '../../../base/collections.ts';
import { UNKNOWN_TOPIC } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import { literal, message } from '../../../wording/message.ts';
import { topicsByGroup } from '../../entities/assignments.ts';
import { failuresOf } from '../../entities/failures.ts';
import { isGone, type Membership, memberships } from '../../entities/memberships.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import { memberName } from '../../findings/wording/member-name.ts';
import { wouldShow } from '../../inference/coverage.ts';
import { lastingStatuses } from '../../inference/groups/streams.ts';
import type { Member, Status } from '../../model/members.ts';
import { type Model, memoized } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { groupFields } from './shared/group-findings.ts';

/**
 * In an incremental rebalance, a new member waits until the others have revoked its partitions. That takes two heartbeat intervals of 5 s
 * (KIP-429, KIP-848).
 */
const HANDOVER_MILLIS = 12_000;

/** A status that a member still gets in its next heartbeat. */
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
      const finding = blockedByStatus(model, membership) ?? idleMembers(model, membership);
      if (finding !== null) yield finding;
    }
  },
};

function blockingStatus(member: Member): Status | undefined {
  return member.assignment?.partitions ? undefined : lastingStatuses(member).find(({ name }) => blockingStatuses.has(name));
}

/** A finding for the members of a Streams group whose coordinator said, in their last heartbeat, why it assigns no tasks. */
function blockedByStatus(model: Model, membership: Membership): Finding | null {
  const { group, members } = membership;
  const status = members.map(blockingStatus).find(Boolean);
  if (status === undefined) return null;
  const { name, detail, since } = status;
  const { cause, action } = blockingStatuses.get(name) as Explanation;
  const blocked = members.filter((member) => blockingStatus(member)?.name === name);
  const clients = unique(blocked, ({ lastRequest }) => lastRequest.client);
  const { first, last } = spanOf([since.answeredAt, ...blocked.map(({ lastRequest }) => lastRequest.answeredAt)]);
  const millis = elapsed(first, last);
  const hasRecovered = members.some(({ assignment }) => assignment?.partitions && isAfter(assignment.since, last));
  const unknownTopics = clients.flatMap((client) => failuresByClient(model).get(client) ?? []).filter(({ code }) => code === UNKNOWN_TOPIC);
  return {
    title: message`${name === 'STALE_TOPOLOGY' ? 'a member of ' : ''}Streams ${say.group(group)} got no tasks because ${literal(cause)}`,
    text: [
      message`the coordinator gave ${say.list(blocked.map((each) => memberName(model, each)))} the status ${literal(name)}`,
      message`it said ${say.quoted(detail)}`,
      hasRecovered && message`another member got tasks later`,
    ],
    action,
    about: { groups: [group], clients, topics: unknownTopics.flatMap(({ topic }) => topic ?? []) },
    count: blocked.length,
    first,
    last,
    ...sentBy(since),
    ...groupFields(membership, since.sentAt),
    harm: hasRecovered || millis < LASTING_MILLIS ? null : { kind: 'blocked', clients: blocked.length, millis },
    subjects: [group, ...unknownTopics],
  };
}

function idleMembers(model: Model, membership: Membership): Finding | null {
  const { group } = membership;
  const topics = [...(topicsByGroup(model).get(group) ?? [])];
  const members = membership.members.filter(({ generation }) => generation > 0);
  const empty = members.filter(
    ({ assignment, lastRequest }) =>
      assignment?.partitions === 0 && wouldShow(model, lastRequest, assignment.since, lastRequest.answeredAt),
  );
  const since = empty.at(-1)?.assignment?.since;
  const pattern = empty.map((member) => model.groups.participants.of(member)?.pattern).find(Boolean);
  if (since === undefined || (topics.length === 0 && pattern === undefined)) return null;
  // The capture shows only those matches of a pattern that were assigned.
  const partitionCount = pattern === undefined ? sumOf(topics, (topic) => topic.partitionCount ?? Number.NaN) : Number.NaN;
  const memberCount = members.filter(
    ({ request, lastRequest }) => !isAfter(request.sentAt, since) && isAfter(lastRequest.answeredAt, since),
  ).length;
  const allowedMillis = memberCount > partitionCount ? 0 : HANDOVER_MILLIS;
  const idle = empty.filter(({ assignment, lastRequest }) => elapsed(assignment?.since ?? null, lastRequest.answeredAt) > allowedMillis);
  const [member] = idle;
  if (member === undefined) return null;
  const who = idle.length === 1 ? say.client(member.lastRequest.client) : say.pluralize(idle.length, 'member');
  const when = idle.some(({ hadPartitions }) => hadPartitions) ? ' by the latest rebalance' : '';
  return {
    title: message`${say.group(group)} ${idle.every((each) => isGone(model, each)) ? 'had' : 'has'} no partition for ${who}`,
    text: [
      message`no partition was assigned to ${say.list(idle.map((each) => memberName(model, each)))} in ${say.group(group)}${when}`,
      memberCount > partitionCount
        ? message`the capture shows ${memberCount} members for ${say.pluralize(partitionCount, 'partition')} of ${say.topics(topics)}`
        : message`the group subscribes to ${pattern === undefined ? say.topics(topics) : message`the pattern ${say.quoted(pattern)}`}`,
    ],
    action:
      memberCount > partitionCount
        ? message`unless standbys are intended, run at most ${say.pluralize(partitionCount, 'member')}. More partitions would also help, but they move keys and cannot be removed`
        : message`check that the subscription of ${who} matches existing topics, and that these have a partition for each member`,
    about: { groups: [group], topics, clients: idle.map(({ lastRequest }) => lastRequest.client) },
    count: idle.length,
    first: member.assignment?.since ?? null,
    last: member.lastRequest.answeredAt,
    ...sentBy(member.request),
    // The JoinGroup has the subscription that led to the assignment.
    ...groupFields(membership),
    evidence: { view: 'trace', resource: group, since: model.groups.participants.of(member)?.join?.sentAt, page: group },
  };
}
