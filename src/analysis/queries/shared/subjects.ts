import { unique } from '../../../base/collections.ts';
import { BROKER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import type { Client } from '../../../request/request-info.ts';
import { exactPattern } from '../../../wording/exact-pattern.ts';
import { serviceKey } from '../../../wording/service-name.ts';
import { descriptions } from '../../entities/assignments.ts';
import { type Broker, brokerAt, brokerWithId } from '../../entities/brokers.ts';
import { isForKafka } from '../../entities/connections.ts';
import { type Group, groupAt } from '../../entities/groups.ts';
import { memberships } from '../../entities/memberships.ts';
import { operationsOf } from '../../entities/operations.ts';
import { type Topic, topicAt } from '../../entities/topics.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import type { ScopeFacts } from './scope-facts.ts';

/** Some topics, groups, clients and brokers. `hosts` are those of the clients, and those whose connections carried no request. */
export interface Subjects {
  readonly topics: readonly Topic[];
  readonly groups: readonly Group[];
  readonly clients: readonly Client[];
  readonly hosts: readonly string[];
  readonly brokers: readonly Broker[];
}

export const NO_SUBJECTS: Subjects = { topics: [], groups: [], clients: [], hosts: [], brokers: [] };

/** The client of a page that is about one client; its sentences needn't name it. */
export function soleClient({ clients, hosts }: Subjects): Client | undefined {
  return clients.length === 1 && hosts.length > 0 ? clients[0] : undefined;
}

/** What a fact is about. */
export interface Mentioned {
  readonly topics?: readonly (Topic | null)[] | undefined;
  readonly groups?: readonly (Group | null)[] | undefined;
  readonly clients?: readonly Pick<Client, 'id' | 'host'>[] | undefined;
  readonly hosts?: readonly string[] | undefined;
  readonly brokers?: readonly Broker[] | undefined;
}

/** The keys under which a fact is indexed, or by which the facts about some subjects are looked up. */
export function keysOf({ topics = [], groups = [], brokers = [], hosts = [], clients = [] }: Mentioned): unknown[] {
  return [...topics, ...groups, ...brokers, ...hosts, ...clients.map(({ id, host }) => `${host} ${JSON.stringify(id)}`)];
}

/** Returns a test of whether a fact is about any of the subjects. */
export function concerning(subjects: Subjects): (mentioned: Mentioned) => boolean {
  const known = new Set(keysOf(subjects));
  return (mentioned) => keysOf(mentioned).some((key) => known.has(key));
}

/** The subjects that the capture names and that match the choice; all of them if nothing was chosen. */
export function chosenSubjects(facts: ScopeFacts, choice: SubjectChoice): Subjects {
  const isAll = choice.filter === null;
  const ifAsked = <Item>(type: number, all: (facts: ScopeFacts) => Item[], namesOf: (item: Item) => (string | null)[]) =>
    isAll || choice.asksFor(type)
      ? [...new Set(all(facts))].filter((each) => isAll || namesOf(each).some((name) => name !== null && choice.hasResource(type, name)))
      : [];
  const profiled = Array.from(facts.model.profiles.all(), ({ client }) => client);
  const clients = [...new Set([...facts.usages.map(({ request }) => request.client), ...(facts.scope.filter ? [] : profiled)])].filter(
    (client) => isAll || choice.hasClient(client),
  );
  const isByHost = choice.isClient && choice.filter?.options.clientId === undefined;
  const silent = isByHost ? unique(facts.connections, ({ host }) => host).filter((host) => choice.hasHost(host)) : [];
  return {
    topics: ifAsked(TOPIC, allTopics, (topic) => [topic.name, topic.id]),
    groups: ifAsked(GROUP, allGroups, ({ id }) => [id]),
    clients,
    hosts: [...new Set([...clients.map(({ host }) => host), ...silent])],
    brokers: ifAsked(BROKER, allBrokers, ({ nodeId, servers }) => [nodeId?.toString() ?? null, ...servers.map(({ address }) => address)]),
  };
}

function allTopics({ model, listedTopics, flows, offsets, failures }: ScopeFacts): Topic[] {
  return [
    ...[...flows, ...offsets, ...failures].flatMap(({ topic }) => topic ?? []),
    ...Array.from(model.configs.inEachCluster(TOPIC), ({ resource, server }) => topicAt(model, resource.name, server)),
    ...listedTopics.keys(),
    ...operationsOf(model).flatMap((operation) => ('topic' in operation ? operation.topic : [])),
  ];
}

function allGroups({ model, details, flows, offsets, failures }: ScopeFacts): Group[] {
  return [
    ...memberships(model).keys(),
    ...[...descriptions(model)].flatMap(([group, { members }]) => (members.length > 0 ? group : [])),
    ...[...flows, ...offsets, ...failures].flatMap(({ group }) => group ?? []),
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

function allBrokers({ model, brokers, serverUsages, connections }: ScopeFacts): Broker[] {
  const tried = unique(connections, ({ server }) => server).filter((server) => isForKafka(model, server));
  const described = [...model.configs.inEachCluster(BROKER)].filter(({ resource }) => /^\d+$/.test(resource.name));
  const all = [
    ...[...unique(serverUsages, ({ request }) => request.server), ...tried].map((server) => brokerAt(model, server)),
    ...brokers.members,
    ...described.map(({ resource, server }) => brokerWithId(model, Number(resource.name), server)),
  ];
  return all.sort((one, other) => (one.nodeId ?? Number.MAX_SAFE_INTEGER) - (other.nodeId ?? Number.MAX_SAFE_INTEGER));
}

/**
 * The subjects of the pages that a choice asks for; null if it matches several names, which get an index. A name has a page for each
 * cluster. A client id or a service has one page for all its hosts, and a host one for all its client ids.
 */
export function subjectsOfPages({ topics, groups, clients, hosts, brokers }: Subjects, choice: SubjectChoice): Subjects[] | null {
  if (choice.isClient) {
    const names = choice.filter?.options.clientId === undefined ? hosts : unique(clients, ({ id }) => serviceKey(id));
    return names.length === 1 ? [{ ...NO_SUBJECTS, clients, hosts }] : null;
  }
  const names = [...topics.map(({ name }) => `topic ${name}`), ...groups.map(({ id }) => `group ${id}`)];
  if (new Set([...names, ...brokers.map((broker) => broker.nodeId ?? broker)]).size !== 1) return null;
  const byCluster = (one: Topic | Group | Broker, other: Topic | Group | Broker) =>
    (one.clusterId ?? '') < (other.clusterId ?? '') ? -1 : 1;
  return [
    ...topics.toSorted(byCluster).map((topic) => ({ ...NO_SUBJECTS, topics: [topic] })),
    ...groups.toSorted(byCluster).map((group) => ({ ...NO_SUBJECTS, groups: [group] })),
    ...brokers.toSorted(byCluster).map((broker) => ({ ...NO_SUBJECTS, brokers: [broker] })),
  ];
}

/** The options of `describe` that choose a subject. */
export const topicOption = ({ name }: Topic) => ['--topic', exactPattern(name)];
export const groupOption = ({ id }: Group) => ['--group', exactPattern(id)];
export const clientOption = ({ id, host }: Pick<Client, 'id' | 'host'>) => (id ? ['--client-id', exactPattern(id)] : ['--client', host]);
export const brokerOption = ({ nodeId, servers }: Broker) => ['--resource', `broker:${nodeId ?? servers[0]?.address}`];
