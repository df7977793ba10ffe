// The cells that describe a member of a consumer group.

import { groupBy, unique } from '../../../../base/collections.ts';
import { elapsed } from '../../../../request/instants.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { assignedPartitions, type MemberTopics, subscribedTopics } from '../../../entities/groups/assignments.ts';
import { membersWithSharedId } from '../../../inference/consumers/consumers.ts';
import type { Member } from '../../../model/groups/members.ts';
import * as say from '../../../names/say.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientNames, listOf, name, numberRanges, type ShortenableList, topicName } from '../../shared/tables/cells.ts';

/** Returns a function that names a member by its client. Members that share a client id are told apart by their address and port. */
export function memberNames(facts: ScopeFacts, members: readonly Member[]): (member: Member) => Message {
  const nameOf = clientNames(members.flatMap(({ request: firstRequest, lastRequest }) => [firstRequest.client, lastRequest.client]));
  const endpointCountById = new Map<string | null, number>();
  for (const [clientId, membersWithId] of groupBy(members, ({ lastRequest }) => lastRequest.client.id)) {
    endpointCountById.set(clientId, unique(membersWithId, ({ lastRequest }) => lastRequest.endpoint).length);
  }

  return (member) => {
    const { client, endpoint } = facts.requestOf(member);
    if (!membersWithSharedId(facts.model).has(member)) return nameOf(client);

    const isEndpointSharedToo = endpointCountById.get(client.id) === 1;
    return isEndpointSharedToo ? nameOf(client) : message`${name('client', client.id ?? '')} at ${say.endpoint(endpoint)}`;
  };
}

/** When a member joined. */
export function joinedText(facts: ScopeFacts, member: Member): Message {
  const { isNew: beganWithJoin, request: firstRequest, assumedSessionTimeoutMillis } = member;
  const hasCompletedJoin = member.generation > 0;
  if (beganWithJoin) return message`${hasCompletedJoin ? '' : 'tried at '}${facts.timeText(firstRequest.sentAt)}`;

  // The join is not in the capture. A member sends a heartbeat at least once per session timeout, so one that joined before the capture
  // appears within that time. A member that appears later may have joined meanwhile, at a coordinator outside the capture.
  const appearedInFirstSession = elapsed(facts.model.capture.start, firstRequest.sentAt) <= assumedSessionTimeoutMillis;
  return appearedInFirstSession ? literal('before the capture') : message`before ${facts.timeText(firstRequest.sentAt)}`;
}

/** Whether a member is assigned a partition of each topic that it is known to subscribe to. Always false for a pattern subscription. */
export function readsAllItsTopics(facts: ScopeFacts, memberTopics: MemberTopics | undefined): boolean {
  if (memberTopics === undefined) return true;
  if (memberTopics.pattern) return false;

  const assignedTopics = new Set(assignedPartitions(facts.model, memberTopics).map(({ topic }) => topic));
  return (subscribedTopics(facts.model, memberTopics) ?? []).every((topic) => assignedTopics.has(topic));
}

export function subscriptionOf(facts: ScopeFacts, memberTopics: MemberTopics | undefined): ShortenableList | null {
  if (memberTopics === undefined) return null;

  const topics = subscribedTopics(facts.model, memberTopics) ?? [];
  const names = topics.toSorted((one, other) => one.serial - other.serial).map(topicName);
  if (memberTopics.pattern) names.push(message`pattern ${name('text', memberTopics.pattern)}`);
  return listOf(names);
}

/** `orders [0 to 3]`; the topics with the most partitions come first. */
export function assignmentOf(facts: ScopeFacts, memberTopics: MemberTopics | undefined): ShortenableList | Message | null {
  if (memberTopics?.assignment === undefined) return null;

  const byTopic = [...groupBy(assignedPartitions(facts.model, memberTopics), ({ topic }) => topic)];
  const parts = byTopic
    .sort(([, one], [, other]) => other.length - one.length)
    .map(([topic, partitions]) => message`${topicName(topic)} [${numberRanges(partitions.map(({ index }) => index))}]`);
  return listOf(parts) ?? literal('nothing');
}
