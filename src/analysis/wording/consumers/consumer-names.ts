import { groupBy } from '../../../base/collections.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { ConsumerRead } from '../../entities/consumers/positions.ts';
import type { Partition } from '../../entities/topics/topics.ts';
import type { About } from '../../findings/rule.ts';
import * as say from '../../names/say.ts';

// How findings name consumers.

type Consumer = Pick<ConsumerRead, 'request' | 'group'>;

/** For titles: `group "billing"`, or `client "worker-1"` where the group isn't known. */
export function shortName({ request, group }: Consumer): Message {
  return group === null ? say.client(request.client) : say.group(group);
}

/** `client "worker-1" of group "billing"`, `clients "a" and "b" of group "billing" and client "c"` */
export function fullNames(consumers: readonly Consumer[]): Message {
  const consumersByGroup = groupBy(consumers, ({ group }) => group);
  const names = Array.from(consumersByGroup, ([group, groupConsumers]) => {
    const clients = say.clients(groupConsumers.map(({ request }) => request.client));
    return group === null ? clients : message`${clients} of ${say.group(group)}`;
  });
  return say.list(names);
}

export function aboutConsumers(consumers: readonly Consumer[]): Required<Pick<About, 'clients' | 'groups'>> {
  return { clients: consumers.map(({ request }) => request.client), groups: consumers.flatMap(({ group }) => group ?? []) };
}

/** For titles: `1 partition of topic "a"`, `9 partitions of 3 topics` */
export function countedPartitions(partitions: readonly Partition[]): Message {
  const [first, ...others] = new Set(partitions.map(({ topic }) => topic));
  const topics = first && others.length === 0 ? say.topic(first) : say.pluralize(others.length + 1, 'topic');
  return message`${say.pluralize(new Set(partitions).size, 'partition')} of ${topics}`;
}
