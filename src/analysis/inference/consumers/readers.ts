import { indexed, maxOf } from '../../../base/collections.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { likelyName } from '../../entities/topics.ts';
import { type CommittedOffset, committedOffsetsOf } from '../../entities/traffic.ts';
import type { Client } from '../../model/clients.ts';
import { type Cluster, derived } from '../../model/cluster.ts';
import type { FetchPosition } from '../../model/fetch-position.ts';
import { secondsOf } from '../../model/series.ts';
import { MOST_LISTED } from '../../model/small-index.ts';
import type { PartitionEvent } from '../../model/traffic-events.ts';
import { positionsOf } from './consumers.ts';

// Finds the readers of a partition. A consumer is a group member or a connection: groups are known by their commits, and connections by
// their fetches. A Fetch names no group, so only the client (its id and host) relates the two.
// A partition may have 10,000 groups and a group 10,000 members, so no lookup may scan all groups or all members.

/** A partition, with a server of its cluster. */
type Place = CommittedOffset | PartitionEvent;

const positionsByTopic = derived((cluster) => indexed(positionsOf(cluster), ({ topic }) => likelyName(cluster, topic)));
const lagsByTopic = derived((cluster) => indexed(committedOffsetsOf(cluster), ({ topic }) => likelyName(cluster, topic)));

const positionsIn = lookup(positionsByTopic);
const positionsOfClientIn = lookup(positionsByTopic, ({ origin }) => origin.client.serial);
const lagsIn = lookup(lagsByTopic);
const lagsOfGroupIn = lookup(lagsByTopic, ({ group }) => group);

/** The fetch positions in a partition of all connections with the same client id and host as the event. */
export function positionsOfReader(cluster: Cluster, event: PartitionEvent): readonly FetchPosition[] {
  return positionsOfClientIn(cluster, event, event.origin.client.serial);
}

/** The positions of the connections that may fetch for a group. */
export function positionsOfGroup(cluster: Cluster, lag: CommittedOffset): FetchPosition[] {
  const all = positionsIn(cluster, lag);
  const clients = all.length > MOST_LISTED ? (groupClients(cluster).byGroup.get(lag.group) ?? []) : null;
  const candidates =
    clients && clients.length < all.length ? clients.flatMap(({ client }) => positionsOfClientIn(cluster, lag, client.serial)) : all;
  return candidates.filter(({ origin }) => mayFetchFor(cluster, origin.client, lag));
}

/** The committed offsets of the groups that a connection may fetch for. There are several if applications on its host share a client id. */
export function lagsOfReader(cluster: Cluster, event: PartitionEvent): CommittedOffset[] {
  const { client } = event.origin;
  const all = lagsIn(cluster, event);
  const groups = all.length > MOST_LISTED ? (groupClients(cluster).byClient.get(client) ?? []) : null;
  const candidates = groups && groups.length < all.length ? groups.flatMap(({ group }) => lagsOfGroupIn(cluster, event, group)) : all;
  return candidates.filter((lag) => mayFetchFor(cluster, client, lag));
}

function mayFetchFor({ groups }: Cluster, client: Client, { group, committer }: CommittedOffset): boolean {
  return committer?.client === client || groups.isMember(client, group);
}

/** Each pair of a group and a client that is its member or commits for it. */
const groupClients = derived((cluster) => {
  const pairs = new Map<string, { readonly group: string; readonly client: Client }>();
  const add = (group: string, client: Client) => pairs.set(`${client.serial} ${group}`, { group, client });
  // A static member may have moved to another host.
  for (const { groupId, origin, latest } of cluster.groups.members()) for (const { client } of [origin, latest]) add(groupId, client);
  for (const { group, committer } of committedOffsetsOf(cluster)) if (committer !== null) add(group, committer.client);
  return { byGroup: indexed(pairs.values(), ({ group }) => group), byClient: indexed(pairs.values(), ({ client }) => client) };
});

/** When a connection last began to read a partition, in seconds since 1970; 0 if none did. */
interface Starts {
  readonly latest: number;
  /** The same, counting only consumers whose group is unknown. */
  readonly latestWithoutGroup: number;
}

const knownStarts = derived(() => new WeakMap<readonly FetchPosition[], Starts>());

export function startsIn(cluster: Cluster, place: Place): Starts {
  const all = positionsIn(cluster, place);
  const startOf = ({ since }: FetchPosition) => secondsOf(since);
  const hasNoGroup = ({ origin, topic }: FetchPosition) => cluster.groups.groupOf(origin.client, topic) === null;
  const starts = knownStarts(cluster).get(all) ?? {
    latest: maxOf(all, startOf),
    latestWithoutGroup: maxOf(all.filter(hasNoGroup), startOf),
  };
  knownStarts(cluster).set(all, starts);
  return starts;
}

/**
 * Returns a function that finds the items of a partition, optionally only those with a given value of `keyOf`. A topic with many items is
 * indexed on first use.
 */
function lookup<Item extends Place>(
  byTopic: (cluster: Cluster) => ReadonlyMap<string, readonly Item[]>,
  keyOf: (item: Item) => string | number = () => '',
): (cluster: Cluster, place: Place, key?: string | number) => readonly Item[] {
  const indexes = derived(() => new Map<readonly Item[], Map<string, readonly Item[]>>());
  return (cluster, place, key = '') => {
    const fullKey = (each: Place, own: string | number) =>
      `${each.partition} ${clusterIdOf(cluster, 'server' in each ? each.server : each.origin.server)} ${own}`;
    const items = byTopic(cluster).get(likelyName(cluster, place.topic)) ?? [];
    const wanted = fullKey(place, key);
    if (items.length <= MOST_LISTED) return items.filter((item) => fullKey(item, keyOf(item)) === wanted);
    const index = indexes(cluster).get(items) ?? indexed(items, (item) => fullKey(item, keyOf(item)));
    indexes(cluster).set(items, index);
    return index.get(wanted) ?? [];
  };
}
