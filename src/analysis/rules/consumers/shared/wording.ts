import { indexed } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../contract/message.ts';
import { type Group, groupAt } from '../../../entities/groups.ts';
import type { Partition } from '../../../entities/topics.ts';
import type { About } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import type { Client } from '../../../model/clients.ts';
import type { Cluster } from '../../../model/cluster.ts';
import type { PartitionEvent } from '../../../model/traffic-events.ts';

// How findings name consumers.

export interface Consumer {
  readonly client: Client;
  /** Null if the capture shows no group for the client, or several. */
  readonly group: Group | null;
}

/** Who sent a request about a topic. */
export function consumerOf(cluster: Cluster, { origin, topic }: Pick<PartitionEvent, 'origin' | 'topic'>): Consumer {
  const id = cluster.groups.groupOf(origin.client, topic);
  return { client: origin.client, group: id === null ? null : groupAt(cluster, id, origin.server) };
}

/** For titles: `group "billing"`, or `client "worker-1"` where the group isn't known. */
export function shortName({ client, group }: Consumer): Message {
  return group === null ? say.client(client) : say.group(group);
}

/** For titles: `client "worker-1"`, `3 clients` */
export function clientOrCount(clients: readonly Client[]): Message {
  const [first, ...others] = new Set(clients);
  return first && others.length === 0 ? say.client(first) : say.counted(others.length + 1, 'client');
}

/** `client "worker-1" of group "billing"`, `clients "a" and "b" of group "billing" and client "c"` */
export function fullNames(consumers: readonly Consumer[]): Message {
  const names = Array.from(
    indexed(consumers, ({ group }) => group),
    ([group, same]) => say.joined(' of ', say.clients(same.map(({ client }) => client)), group && say.group(group)),
  );
  return say.listed(names);
}

export function aboutConsumers(consumers: readonly Consumer[]): Required<Pick<About, 'clients' | 'groups'>> {
  return { clients: consumers.map(({ client }) => client), groups: consumers.flatMap(({ group }) => group ?? []) };
}

/** For titles: `1 partition of topic "a"`, `9 partitions of 3 topics` */
export function countedPartitions(all: readonly Partition[]): Message {
  const [first, ...others] = new Set(all.map(({ topic }) => topic));
  const topics = first && others.length === 0 ? say.topic(first) : say.counted(others.length + 1, 'topic');
  return message`${say.counted(new Set(all).size, 'partition')} of ${topics}`;
}
