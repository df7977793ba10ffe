import { indexed, unique } from '../../../../printed/grouped.ts';
import { type Message, message } from '../../../../printed/message.ts';
import { type CommittedOffset, flowsOf, lagsOf } from '../../../entities/traffic.ts';
import type { Finding } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import type { Origin } from '../../../model/clients.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import type { FetchPosition } from '../../../model/fetch-position.ts';
import type { Member } from '../../../model/members.ts';
import { secondsAt, secondsOf } from '../../../model/series.ts';
import { itemsOf } from '../../../model/small-index.ts';
import type { PartitionEvent } from '../../../model/traffic-events.ts';

// Who a consumer is: a member of a group, or a connection. A client id only relates the two, since a Fetch names no group.

/** A consumer that is back sooner was restarted or deployed. */
export const RESTART_SECONDS = 60;
/** Offsets of transaction markers, which the capture shows only where they are fetched. */
export const MARKERS = 2;

/** Of all consumers, in the order of their connections. */
export const positionsOf = derived(({ fetchers }): FetchPosition[] =>
  fetchers.all().flatMap(({ positions }) => [...positions.values()].flatMap(itemsOf)),
);

/** The same for a partition, whether its topic is given by name or by id. */
export function partitionKey({ topics }: Cluster, { topic, partition }: Pick<PartitionEvent, 'topic' | 'partition'>): string {
  return `${partition} ${topics.name(topic)}`;
}

/** The same for a client in a partition, on any connection. */
export function readerKey(cluster: Cluster, event: PartitionEvent): string {
  return `${event.origin.client.serial} ${event.partition} ${likelyName(cluster, event.topic)}`;
}

export const lagsByGroup = derived((cluster) => indexed(lagsOf(cluster), ({ group }) => group));

const assigneesByGroup = derived(() => new Map<string, Map<string, Member>>());

/** The member that has a partition, or had it last; null where the capture doesn't show one. */
export function ownerOf(cluster: Cluster, lag: CommittedOffset): Member | null {
  const { group, member, committer } = lag;
  const assignees = assigneesByGroup(cluster).get(group) ?? assigneesOf(cluster, group);
  assigneesByGroup(cluster).set(group, assignees);
  const assignee = assignees.size === 0 ? undefined : assignees.get(partitionKey(cluster, lag));
  if (assignee !== undefined && assignee.generation >= (member?.generation ?? 0)) return assignee;
  return member !== null && secondsOf(member.steadySince) <= secondsAt(committer?.last) ? member : null;
}

function assigneesOf(cluster: Cluster, group: string): Map<string, Member> {
  const assignees = new Map<string, Member>();
  for (const member of [...cluster.groups.membersOf(group)].sort((one, other) => one.generation - other.generation))
    for (const { topic, partitions } of cluster.groups.participants.of(member)?.assignment ?? [])
      for (const partition of partitions) assignees.set(partitionKey(cluster, { topic, partition }), member);
  return assignees;
}

/** Whether a log grew in the middle of a time at the broker that a consumer fetched it from, so that it had no reason to go elsewhere. */
export function grewAt(cluster: Cluster, { origin, topic, partition }: FetchPosition, from: number, to: number): boolean {
  const third = (to - from) / 3;
  const name = likelyName(cluster, topic);
  return [topic, name, cluster.topics.id(name, origin.server) ?? name]
    .flatMap((key) => cluster.traffic.logsOf(key, partition))
    .some(({ server, highWatermark: end }) => server.host === origin.server.host && end.at(from + third) !== end.at(to - third));
}

const withSharedId = derived(({ groups }) => {
  const namesakes = [...groups.all()].flatMap(({ id }) => [...indexed(groups.membersOf(id), ({ origin }) => origin.client.id).values()]);
  return new Set(namesakes.filter(({ length }) => length > 1).flat());
});

/** `"worker-1"`; with its connection where other members have the same client id: `"rdkafka" (10.0.0.9:40000)`. */
export function memberName(cluster: Cluster, member: Member): Message {
  const { client, endpoint } = member.latest;
  return withSharedId(cluster).has(member) ? message`${say.clientId(client.id)} (${say.endpoint(endpoint)})` : say.sender(member.latest);
}

const likelyNames = derived((cluster) => {
  const unnamed = flowsOf(cluster).filter(({ role, topic }) => role === 'consumer' && cluster.traffic.isId(topic));
  const commits = indexed(
    lagsOf(cluster).filter(({ topic }) => cluster.topics.id(topic) === null),
    ({ committer }) => committer?.client,
  );
  const names = new Map<string, string>();
  for (const [client, flows] of indexed(unnamed, ({ origin }) => origin.client)) {
    const [name, ...others] = unique(commits.get(client) ?? [], ({ topic }) => topic);
    if (name !== undefined && others.length === 0 && flows.length === 1) names.set(flows[0].topic, name);
  }
  return names;
});

/** To relate findings, never to print: a consumer that fetches one topic by id and commits one by name means the same topic. */
export function likelyName(cluster: Cluster, topic: string): string {
  return likelyNames(cluster).get(topic) ?? cluster.topics.name(topic);
}

/** `"worker-1" of group "billing"` */
export function consumer({ groups }: Cluster, { origin, topic }: { readonly origin: Origin; readonly topic: string }): Message {
  const group = groups.groupOf(origin.client, topic);
  return group === null ? say.sender(origin) : message`${say.sender(origin)} of group ${say.groupName(group)}`;
}

/** `topic "orders" partitions 0 and 2` */
export function partitionsIn(topic: string, items: readonly { readonly partition: number }[]): Message {
  const numbers = [...new Set(items.map(({ partition }) => partition))].sort((one, other) => one - other);
  const listed = say.listed(numbers.map((each) => message`${each}`));
  return message`topic ${say.topicName(topic)} ${say.plural(numbers.length, 'partition')} ${listed}`;
}

export function aboutTopic(topic: string): Pick<Finding, 'resourceTypeName' | 'resourceName'> {
  return { resourceTypeName: 'TOPIC', resourceName: topic };
}
