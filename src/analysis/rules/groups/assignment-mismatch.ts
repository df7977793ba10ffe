import { groupBy } from '../../../base/collections.ts';
import { KAFKA_COMMANDS } from '../../../protocol/schema/kafka-commands.ts';
import { elapsed } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import { offsetsByGroup } from '../../entities/consumers/offsets.ts';
import { assignedPartitions, subscribedTopics } from '../../entities/groups/assignments.ts';
import type { Group } from '../../entities/groups/groups.ts';
import { type Membership, memberships } from '../../entities/groups/memberships.ts';
import type { Partition, Topic } from '../../entities/topics/topics.ts';
import type { Finding, Rule, Sentences } from '../../findings/rule.ts';
import { type Rebalance, rebalancesOf } from '../../inference/groups/rebalances.ts';
import type { Participant } from '../../model/groups/participants.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { groupFields } from '../../wording/groups/group-findings.ts';
import { memberName } from '../../wording/groups/member-name.ts';

/** A mismatch must last this long. A member that rejects its assignment rejoins at once, and the others follow at their next heartbeat. */
const LASTING_MILLIS = 10_000;

/** A rolling deployment replaces the next member within this time, which causes a rebalance. This is a heuristic. */
const DEPLOYMENT_STEP_MILLIS = 120_000;

/** Partitions of a topic that a member got without subscribing to it. */
interface WrongAssignment {
  readonly participant: Participant;
  readonly subscribed: readonly Topic[];
  readonly topic: Topic;
  readonly partitions: readonly Partition[];
}

export const assignmentMismatch: Rule = {
  code: 'assignment-mismatch',
  docs: {
    title: 'Assignment does not match subscriptions',
    what: "The members of a group subscribe to different topics, and the leader's assignor ignored that. Nobody reads some of the partitions.",
    causes: ['Different applications use the same group.id.'],
    routineWhen: 'A deployment that changes the subscription is in progress.',
    action:
      'If different applications share this group, give each its own group id. First copy the committed offsets to the new group, or ' +
      'it will skip or repeat records.',
  },
  *find(model) {
    const rebalancesByGroup = groupBy(rebalancesOf(model), ({ group }) => group);
    for (const membership of memberships(model).values()) {
      const rebalance = rebalancesByGroup.get(membership.group)?.at(-1);
      // Only in the classic protocol does a member, the leader, compute the assignment.
      if (!rebalance?.isClassic) continue;

      const finding = mismatchIn(model, membership, rebalance);
      if (finding !== null) yield finding;
    }
  },
};

function mismatchIn(model: Model, membership: Membership, rebalance: Rebalance): Finding | null {
  const { group, members, lastRequest } = membership;
  const isSuperseded = members.some(({ generation }) => generation > (rebalance.generation ?? 0));
  const millisInEffect = elapsed(rebalance.last, lastRequest.answeredAt);
  if (isSuperseded || millisInEffect < LASTING_MILLIS) return null;

  const wrongAssignments = rebalance.participants.flatMap((each) => wrongAssignmentOf(model, rebalance, each) ?? []);
  const unassigned = unassignedTopics(model, rebalance);
  if (wrongAssignments.length === 0 && unassigned.length === 0) return null;

  const mayBeDeployment = millisInEffect < DEPLOYMENT_STEP_MILLIS && haveCommonTopic(model, rebalance);
  return {
    title: message`the assignment of ${say.group(group)} does not match its members' subscriptions`,
    text: [
      ...describeWrong(model, group, wrongAssignments),
      unassigned.length > 0 &&
        message`nobody was assigned ${say.topics(unassigned)}, although members of ${say.group(group)} subscribe to ${unassigned.length === 1 ? 'it' : 'them'}`,
    ],
    about: {
      groups: [group],
      topics: [...wrongAssignments.flatMap(({ subscribed, topic }) => [topic, ...subscribed]), ...unassigned],
      clients: wrongAssignments.flatMap(({ participant }) => participant.member?.lastRequest.client ?? []),
    },
    count: wrongAssignments.length + unassigned.length,
    first: rebalance.first,
    last: lastRequest.answeredAt,
    course: [{ confirmedAt: members.some(({ end }) => end === null) ? lastRequest.answeredAt : null, isOver: false }],
    proof: rebalance.leader?.sync?.sentAt ?? null,
    ...groupFields(membership),
    evidence: { view: 'trace', resource: group, page: group },
    ...(mayBeDeployment
      ? {
          doubt: message`the subscriptions overlap, so a deployment that changes them may be in progress`,
          actionInDoubt: message`once all members run the same version, check with ${KAFKA_COMMANDS.describeGroup} that each partition has a consumer`,
        }
      : { harm: { kind: 'blocked', clients: wrongAssignments.length, millis: millisInEffect } }),
    subjects: [group],
  };
}

/** Whether the known subscriptions all share a topic, as those of two versions of one application do. */
function haveCommonTopic(model: Model, { participants }: Rebalance): boolean {
  const [first = [], ...others] = distinctSubscriptions(model, participants);
  return others.length > 0 && others.reduce((common, topics) => common.intersection(new Set(topics)), new Set(first)).size > 0;
}

/** Members mostly share one `topics` array, so each array is resolved only once. */
function distinctSubscriptions(model: Model, participants: readonly Participant[]): (readonly Topic[])[] {
  const onePerSubscription = Array.from(groupBy(participants, ({ topics }) => topics).values(), ([first]) => first);
  return onePerSubscription.map((participant) => subscribedTopics(model, participant)).filter((topics) => topics !== null);
}

function wrongAssignmentOf(model: Model, { group }: Rebalance, participant: Participant): WrongAssignment | null {
  const subscribed = subscribedTopics(model, participant);
  if (subscribed === null) return null;

  const assigned = assignedPartitions(model, participant);
  const subscribedSet = new Set(subscribed);
  const topic = assigned.find((partition) => !subscribedSet.has(partition.topic))?.topic;
  if (topic === undefined) return null;

  // A member that subscribes by pattern may read the topic anyway, which its commits show.
  const offsets = offsetsByGroup(model).get(group) ?? [];
  if (offsets.some((offset) => offset.member === participant.member && offset.topic === topic)) return null;

  return { participant, subscribed, topic, partitions: assigned.filter((partition) => partition.topic === topic) };
}

/**
 * Existing topics that nobody was assigned, and that only members other than the leader subscribe to. Such topics are left over when the
 * leader's assignor considers only the leader's own subscription. Empty unless the capture has that subscription and all assignments.
 */
function unassignedTopics(model: Model, { leader, participants }: Rebalance): Topic[] {
  if (!leader?.topics || participants.some(({ assignment }) => assignment === undefined)) return [];

  const leaderTopics = new Set(subscribedTopics(model, leader));
  const assignedTopics = new Set(participants.flatMap((each) => assignedPartitions(model, each).map(({ topic }) => topic)));
  const groupTopics = new Set(distinctSubscriptions(model, participants).flat());

  const existingTopics = [...groupTopics].filter(({ partitionCount }) => partitionCount !== null && partitionCount !== 0);
  return existingTopics.filter((topic) => !leaderTopics.has(topic) && !assignedTopics.has(topic));
}

function describeWrong(model: Model, group: Group, [first, ...others]: readonly WrongAssignment[]): Sentences {
  if (first === undefined) return [];

  const { participant, subscribed, partitions } = first;
  const who = participant.member ? memberName(model, participant.member) : message`member ${say.quoted(participant.memberId)}`;
  return [
    message`${who} in ${say.group(group)} subscribes to ${subscribed.length === 0 ? 'nothing' : say.topics(subscribed)}, but got ${say.partitions(partitions)}`,
    others.length > 0 && message`the same happened to ${say.pluralize(others.length, 'other member')}`,
  ];
}
