import { unique } from '../../../base/collections.ts';
import { BROKER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Broker, brokerAt, brokerWithId } from '../../entities/brokers/brokers.ts';
import { isExpectedToBeKafka } from '../../entities/brokers/kafka-servers.ts';
import { descriptions } from '../../entities/groups/assignments.ts';
import { type Group, groupAt } from '../../entities/groups/groups.ts';
import { memberships } from '../../entities/groups/memberships.ts';
import { operationsOf } from '../../entities/operations.ts';
import { type Topic, topicAt } from '../../entities/topics/topics.ts';
import type { ScopeFacts } from './scope-facts.ts';

// Finds the clients, topics, groups and brokers that a capture names anywhere. The `all` lists may have duplicates.
// library/subject-kinds.ts lists the handlers that record the topics, groups and clients.

export function allClients({ model, scope, usages }: ScopeFacts): Client[] {
  // Profiles cover the whole capture, so they count only without a filter.
  const profiledClients = scope.filter ? [] : Array.from(model.profiles.all(), ({ client }) => client);
  return [...new Set([...usages.map(({ request }) => request.client), ...profiledClients])];
}

export function allTopics({ model, listedTopics, traffic, offsets, failures }: ScopeFacts): Topic[] {
  return [
    ...[...traffic, ...offsets, ...failures].flatMap(({ topic }) => topic ?? []),
    ...Array.from(model.configs.inEachCluster(TOPIC), ({ resource, server }) => topicAt(model, resource.name, server)),
    ...listedTopics.keys(),
    ...operationsOf(model).flatMap((operation) => ('topic' in operation ? operation.topic : [])),
  ];
}

export function allGroups({ model, details, traffic, offsets, failures }: ScopeFacts): Group[] {
  return [
    ...memberships(model).keys(),
    ...[...descriptions(model)].flatMap(([group, { members }]) => (members.length > 0 ? group : [])),
    ...[...traffic, ...offsets, ...failures].flatMap(({ group }) => group ?? []),
    ...Array.from(model.configs.inEachCluster(GROUP), ({ resource, server }) => groupAt(model, resource.name, server)),
    ...Array.from(details.partitions.uncommitted.values(), ({ group, request }) => groupAt(model, group, request.server)),
    ...operationsOf(model).flatMap((operation) => ('group' in operation ? operation.group : [])),
  ];
}

/** The capture's brokers, if no response shows the node id of any. */
export function unidentifiedBrokers(facts: ScopeFacts): Broker[] {
  const brokers = [...new Set(allBrokers(facts))];
  return brokers.every(({ nodeId }) => nodeId === null) ? brokers : [];
}

/** Sorted by node id, with the unidentified brokers last. */
export function allBrokers({ model, brokers, serverUsages, connections }: ScopeFacts): Broker[] {
  const contactedServers = unique(connections, ({ server }) => server).filter((server) => isExpectedToBeKafka(model, server));
  // The config resource of a broker is named by its node id. The cluster-wide defaults have the same type, but an empty name.
  const brokerConfigs = [...model.configs.inEachCluster(BROKER)].filter(({ resource }) => /^\d+$/.test(resource.name));
  const namedBrokers = [
    ...[...unique(serverUsages, ({ request }) => request.server), ...contactedServers].map((server) => brokerAt(model, server)),
    ...brokers.clusterMembers,
    ...brokerConfigs.map(({ resource, server }) => brokerWithId(model, Number(resource.name), server)),
  ];
  return namedBrokers.sort((one, other) => (one.nodeId ?? Number.MAX_SAFE_INTEGER) - (other.nodeId ?? Number.MAX_SAFE_INTEGER));
}
