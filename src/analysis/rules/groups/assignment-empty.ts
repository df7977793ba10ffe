import { sumOf } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { topicsByGroup } from '../../entities/assignments.ts';
import { type Membership, memberships } from '../../entities/memberships.ts';
import type { Topic } from '../../entities/topics.ts';
import { type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { memberName } from '../../findings/wording/member-name.ts';
import { wouldShow } from '../../inference/coverage.ts';
import { elapsed, isAfter } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Member } from '../../model/members.ts';
import { groupFields } from './shared/group-findings.ts';

/**
 * In an incremental rebalance, a new member waits until the others have revoked its partitions. That takes two heartbeat intervals of 5 s
 * (KIP-429, KIP-848).
 */
const HANDOVER_MILLIS = 12_000;

interface IdleMembers {
  readonly idle: readonly [Member, ...Member[]];
  /** The size of the group when the last idle member got its empty assignment. */
  readonly memberCount: number;
  /** The total over all subscribed topics; NaN if unknown. */
  readonly partitionCount: number;
}

export const assignmentEmpty: Rule = {
  code: 'assignment-empty',
  docs: {
    title: 'Consumer without partitions',
    what: 'A member of a consumer group was assigned no partition. It receives no records, and no error either.',
    routineWhen: 'The member is meant as a standby.',
    action:
      'Run fewer members, since each partition goes to only one of them. Add partitions only if the order within a key does not matter ' +
      'and no Kafka Streams application keeps state for the topic. Adding partitions cannot be undone. If each member should get all ' +
      'records, first choose its auto.offset.reset, and then give it its own group.id.',
  },
  *find(cluster) {
    for (const membership of memberships(cluster).values()) {
      const topics = [...(topicsByGroup(cluster).get(membership.group) ?? [])];
      const found = topics.length === 0 ? null : detect(cluster, membership, topics);
      if (found !== null) yield describe(cluster, membership, topics, found);
    }
  },
};

function detect(cluster: Cluster, membership: Membership, topics: readonly Topic[]): IdleMembers | null {
  const members = membership.members.filter(({ generation }) => generation > 0);
  const empty = members.filter(
    ({ assignment, latest }) => assignment?.partitions === 0 && wouldShow(cluster, latest, assignment.since, latest.last),
  );
  const since = empty.at(-1)?.assignment?.since;
  if (since === undefined) return null;
  const partitionCount = sumOf(topics, (topic) => topic.partitionCount ?? Number.NaN);
  const memberCount = members.filter(({ origin, latest }) => !isAfter(origin.first, since) && isAfter(latest.last, since)).length;
  const [first, ...others] = empty.filter((member) => idleMillis(member) > (memberCount > partitionCount ? 0 : HANDOVER_MILLIS));
  return first === undefined ? null : { idle: [first, ...others], memberCount, partitionCount };
}

function describe(
  cluster: Cluster,
  membership: Membership,
  topics: readonly Topic[],
  { idle, memberCount, partitionCount }: IdleMembers,
): Finding {
  const { group } = membership;
  const [member] = idle;
  const who = idle.length === 1 ? say.client(member.latest.client) : say.counted(idle.length, 'member');
  return {
    title: message`${say.group(group)} has no partition for ${who}`,
    text: [
      message`no partition was assigned to ${say.listed(idle.map((each) => memberName(cluster, each)))} in ${say.group(group)}`,
      memberCount > partitionCount
        ? message`the group has ${memberCount} members for ${say.counted(partitionCount, 'partition')} of ${say.topics(topics)}`
        : message`the group subscribes to ${say.topics(topics)}`,
    ],
    about: { groups: [group], topics, clients: idle.map(({ latest }) => latest.client) },
    count: idle.length,
    first: member.assignment?.since ?? null,
    last: member.latest.last,
    ...sentBy(member.origin),
    // The JoinGroup has the subscription that led to the assignment.
    ...groupFields(membership, cluster.groups.participants.of(member)?.join?.first),
  };
}

function idleMillis({ assignment, latest }: Member): number {
  return elapsed(assignment?.since ?? null, latest.last);
}
