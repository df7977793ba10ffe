import { type Message, message } from '../../../../wording/message.ts';
import { subscribedTopics } from '../../../entities/groups/assignments.ts';
import { type Membership, memberships } from '../../../entities/groups/memberships.ts';
import type { Topic } from '../../../entities/topics/topics.ts';
import { type Finding, type Rule, senderFields } from '../../../findings/rule.ts';
import { isGone } from '../../../inference/groups/presence.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { groupFields } from '../../../wording/groups/group-findings.ts';
import { memberName } from '../../../wording/groups/member-name.ts';
import { type IdleMembers, idleMembersOf } from './idle-members.ts';
import { blockedByStatus } from './streams-status-finding.ts';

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
      subscriptionSentence(model, membership, idle),
    ],
    action: surplus
      ? message`unless standbys are intended, run at most ${say.pluralize(surplus.partitionCount, 'member')}. More partitions would also help, but they move keys and cannot be removed`
      : message`check that the subscription of ${who} matches existing topics, and that these have a partition for each member`,
    about: { groups: [group], topics, clients: members.map(({ lastRequest }) => lastRequest.client) },
    count: members.length,
    first: member.assignment?.since ?? null,
    last: member.lastRequest.answeredAt,
    ...senderFields(member.request),
    ...groupFields(membership),
    // The JoinGroup has the subscription that led to the assignment.
    evidence: { view: 'trace', resource: group, since: model.groups.participants.of(member)?.join?.sentAt, page: group },
  };
}

function subscriptionSentence(model: Model, membership: Membership, { topics, pattern, surplus }: IdleMembers): Message {
  if (pattern !== undefined) return message`the group subscribes to the pattern ${say.quoted(pattern)}`;

  if (surplus === null) {
    // A subscription has names and an assignment may have ids, so without Metadata `topics` can have one topic under both.
    const subscribed = subscriptionsOf(model, membership);
    return message`the group subscribes to ${say.topics(subscribed.length > 0 ? subscribed : topics)}`;
  }

  const { memberCount, partitionCount } = surplus;
  return message`the capture shows ${memberCount} members for ${say.pluralize(partitionCount, 'partition')} of ${say.topics(topics)}`;
}

function subscriptionsOf(model: Model, { members }: Membership): Topic[] {
  const participants = members.flatMap((member) => model.groups.participants.of(member) ?? []);
  return [...new Set(participants.flatMap((participant) => subscribedTopics(model, participant) ?? []))];
}
