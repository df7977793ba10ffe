import { unique } from '../../../../base/collections.ts';
import { UNKNOWN_TOPIC } from '../../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter, spanOf } from '../../../../request/instants.ts';
import { literal, message } from '../../../../wording/message.ts';
import { failuresByClient } from '../../../entities/failures.ts';
import type { Membership } from '../../../entities/groups/memberships.ts';
import { type Finding, senderFields } from '../../../findings/rule.ts';
import { lastingStatuses } from '../../../inference/groups/streams.ts';
import type { Member, StreamsStatus } from '../../../model/groups/members.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { groupFields } from '../../../wording/groups/group-findings.ts';
import { memberName } from '../../../wording/groups/member-name.ts';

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

/** A finding for the members of a Streams group whose coordinator said, in their last heartbeat, why it assigns no tasks. */
export function blockedByStatus(model: Model, membership: Membership): Finding | null {
  const { group, members } = membership;
  const status = members.map(blockingStatus).find((each) => each !== undefined);
  if (status === undefined) return null;

  const { name, detail, since: firstHeartbeat } = status;
  const { cause, action } = blockingStatuses.get(name) as Explanation;
  const blockedMembers = members.filter((member) => blockingStatus(member)?.name === name);
  const clients = unique(blockedMembers, ({ lastRequest }) => lastRequest.client);

  const { first, last } = spanOf([firstHeartbeat.answeredAt, ...blockedMembers.map(({ lastRequest }) => lastRequest.answeredAt)]);
  const millis = elapsed(first, last);
  const hasRecovered = members.some(
    ({ assignment }) => assignment !== null && assignment.partitions > 0 && isAfter(assignment.since, last),
  );
  const isHarmless = hasRecovered || millis < LASTING_MILLIS;

  // These errors name the topics that the blocked clients could not find.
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
    course: [{ confirmedAt: blockedMembers.some(({ end }) => end === null) ? last : null, isOver: hasRecovered }],
    ...senderFields(firstHeartbeat),
    ...groupFields(membership, firstHeartbeat.sentAt),
    harm: isHarmless ? null : { kind: 'blocked', clients: blockedMembers.length, millis },
    subjects: [group, ...unknownTopicErrors],
  };
}

function blockingStatus(member: Member): StreamsStatus | undefined {
  if (member.assignment !== null && member.assignment.partitions > 0) return undefined;
  return lastingStatuses(member).find(({ name }) => blockingStatuses.has(name));
}
