import { unique } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { groupAt } from '../../entities/groups.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Participant } from '../../model/participants.ts';
import { lagsByGroup, memberName, partitionsIn } from '../consumers/shared/consumers.ts';
import { type Rebalance, rebalancesOf } from './shared/rebalances.ts';
import { aboutGroup } from './shared/rejoins.ts';

/** A member that rejects its assignment rejoins at once, and the others follow by their next heartbeat. */
const LASTING_MILLIS = 10_000;

export const assignmentMismatch: Rule = {
  code: 'assignment-mismatch',
  docs: {
    what: "The members of a group subscribe to different topics, and the leader's assignor ignored that. Some partitions go unread.",
    routineWhen: 'A deployment that changes the subscription is under way.',
    action:
      "First copy the old group's offsets to a new group: without them, auto.offset.reset decides where it begins. " +
      'Then give each application its own group.id.',
  },
  *find(cluster) {
    const latest = new Map(rebalancesOf(cluster).map((rebalance) => [rebalance.group, rebalance]));
    for (const [group, rebalance] of latest) {
      const millis = elapsed(rebalance.last, group.latest.last);
      if (!rebalance.isClassic || millis < LASTING_MILLIS) continue;
      if (cluster.groups.membersOf(group.id).some(({ generation }) => generation > (rebalance.generation ?? 0))) continue;
      const strays = rebalance.participants.flatMap((each) => strayOf(cluster, each) ?? []);
      const unassigned = unassignedTopics(cluster, rebalance);
      if (strays.length + unassigned.length === 0) continue;
      const nobody = message`nobody was assigned ${say.listed(unassigned.map((topic) => say.resource('TOPIC', topic)))}`;
      const what = say.joined('; ', strays[0]?.clause, unassigned.length > 0 && nobody);
      yield {
        message: message`group ${say.groupName(group.id)} has an assignment that does not fit its subscriptions: ${what}`,
        count: strays.length + unassigned.length,
        first: rebalance.first,
        last: group.latest.last,
        proof: rebalance.leader?.sync?.first ?? null,
        ...aboutGroup(group),
        harm: { kind: 'blocked', clients: strays.length, millis },
        subjects: [groupAt(cluster, group.id, group.latest.server)],
      };
    }
  },
};

/** A topic that a member got without subscribing to it. One that subscribes by a pattern may read it all the same. */
function strayOf(cluster: Cluster, { group, member, memberId, topics, assignment }: Participant) {
  const subscribed = new Set(topics);
  const stray = topics && assignment?.find(({ topic, partitions }) => partitions.length > 0 && !subscribed.has(topic));
  if (
    !stray ||
    lagsByGroup(cluster)
      .get(groupAt(cluster, group.id, group.latest.server))
      ?.some((lag) => lag.member === member && lag.topic === stray.topic)
  )
    return null;
  const who = member ? memberName(cluster, member) : message`member ${say.quoted(memberId)}`;
  const got = partitionsIn(
    stray.topic,
    stray.partitions.map((partition) => ({ partition })),
  );
  return {
    clause: message`${who} subscribes to ${topics.length === 0 ? 'nothing' : say.listed(topics.map(say.topicName))} but got ${got}`,
  };
}

/** Existing topics that only members other than the leader subscribe to. */
function unassignedTopics(cluster: Cluster, { leader, participants, server }: Rebalance): string[] {
  if (!leader?.topics || participants.some(({ assignment }) => assignment === undefined)) return [];
  const assigned = participants.flatMap(({ assignment = [] }) => assignment.map(({ topic }) => topic));
  const known = new Set([...leader.topics, ...assigned]);
  const subscribed = new Set(unique(participants, ({ topics }) => topics ?? []).flat());
  return [...subscribed].filter((topic) => !known.has(topic) && cluster.topics.partitionCount(topic, server));
}
