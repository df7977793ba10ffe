import { indexed, unique } from '../../printed/grouped.ts';
import { type Message, message } from '../../printed/message.ts';
import type { Instant } from '../../printed/time.ts';
import type { Origin } from '../model/clients.ts';
import { type Cluster, derived } from '../model/cluster.ts';
import type { FetchPosition } from '../model/fetch-position.ts';
import { itemsOf } from '../model/small-index.ts';
import type { PartitionEvent } from '../model/traffic-events.ts';
import { flowsOf, type Lag, lagsOf } from '../model/traffic-view.ts';
import type { Finding } from './rule.ts';
import * as say from './say.ts';

// What the rules about consumers and producers share.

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

const positionsByReader = derived((cluster) => indexed(positionsOf(cluster), (position) => readerKey(cluster, position)));

/** The positions of a client in a partition, one for each connection. */
export function positionsOfReader(cluster: Cluster, event: PartitionEvent): readonly FetchPosition[] {
  return positionsByReader(cluster).get(readerKey(cluster, event)) ?? [];
}

const lagsByPartition = derived((cluster) => indexed(lagsOf(cluster), (lag) => partitionKey(cluster, lag)));

/** The committed offset of the group in which a client reads a partition. */
export function lagOfReader(cluster: Cluster, event: PartitionEvent): Lag | undefined {
  const { client } = event.origin;
  const group = cluster.groups.groupOf(client, event.topic);
  const lags = lagsByPartition(cluster).get(partitionKey(cluster, event)) ?? [];
  const own = lags.filter((lag) => (group === null ? lag.committer?.client === client : lag.group === group));
  return own.length === 1 ? own[0] : undefined;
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
  return group === null ? say.sender(origin) : message`${say.sender(origin)} of group ${say.group(group)}`;
}

/** `topic "orders" partitions 0 and 2` */
export function partitionsIn(topic: string, items: readonly { readonly partition: number }[]): Message {
  const numbers = [...new Set(items.map(({ partition }) => partition))].sort((one, other) => one - other);
  return message`topic ${say.topic(topic)} ${numbers.length === 1 ? 'partition' : 'partitions'} ${say.listed(numbers.map((each) => message`${each}`))}`;
}

export function aboutTopic(topic: string): Pick<Finding, 'resourceTypeName' | 'resourceName'> {
  return { resourceTypeName: 'TOPIC', resourceName: topic };
}

/** The time of a point of a series. */
export function instantAt(time: number): Instant {
  const micros = Math.round(time * 1e6);
  return { seconds: Math.floor(micros / 1e6), nanos: (micros % 1e6) * 1000, fine: false };
}
