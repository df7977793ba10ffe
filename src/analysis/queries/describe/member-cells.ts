// The cells that describe a member of a consumer group.

import { groupBy, unique } from '../../../base/collections.ts';
import { elapsed } from '../../../request/instants.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { assignedPartitions, type MemberTopics, subscribedTopics } from '../../entities/assignments.ts';
import { membersWithSharedId } from '../../inference/consumers/consumers.ts';
import type { Member } from '../../model/members.ts';
import * as say from '../../wording/say.ts';
import { clientNames, listOf, name, numberRanges, type ShortenableList, topicName } from '../shared/cells.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';

/** Returns a function that names a member by its client. Members that share a client id are told apart by their connections. */
export function memberNames(facts: ScopeFacts, members: readonly Member[]): (member: Member) => Message {
  // An endpoint is the client's address and port. If all members with an id used the same endpoint, printing it would not tell them apart.
  const byId = groupBy(members, ({ lastRequest }) => lastRequest.client.id);
  const hasOneEndpoint = (namesakes: readonly Member[]) => unique(namesakes, ({ lastRequest }) => lastRequest.endpoint).length === 1;
  const idsWithOneEndpoint = new Set([...byId].filter(([, namesakes]) => hasOneEndpoint(namesakes)).map(([id]) => id));
  const nameOf = clientNames(members.flatMap(({ request: firstRequest, lastRequest }) => [firstRequest.client, lastRequest.client]));

  return (member) => {
    const { client, endpoint } = facts.requestOf(member);
    const needsEndpoint = membersWithSharedId(facts.model).has(member) && !idsWithOneEndpoint.has(client.id);
    return needsEndpoint ? message`${name('client', client.id ?? '')} at ${say.endpoint(endpoint)}` : nameOf(client);
  };
}

/** When a member joined. `isNew` means that its first request in the capture was its join. */
export function joinedText(facts: ScopeFacts, { isNew, generation, request: firstRequest, assumedSessionTimeoutMillis }: Member): Message {
  const hasCompletedJoin = generation > 0;
  if (isNew) return message`${hasCompletedJoin ? '' : 'tried at '}${facts.timeText(firstRequest.sentAt)}`;

  // The join is not in the capture. A member sends a heartbeat at least once per session timeout, so one that joined before the capture
  // appears within that time. A member that appears later may have joined meanwhile, at a coordinator outside the capture.
  const appearedInFirstSession = elapsed(facts.model.capture.start, firstRequest.sentAt) <= assumedSessionTimeoutMillis;
  return appearedInFirstSession ? literal('before the capture') : message`before ${facts.timeText(firstRequest.sentAt)}`;
}

/**
 * Whether a member is assigned a partition of each topic that it subscribes to, so that printing the subscription would add nothing. That
 * is also true of an unknown subscription, but never of a pattern.
 */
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
