import { unique } from '../../../base/collections.ts';
import { BROKER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import type { Client } from '../../../request/request-info.ts';
import { exactPattern } from '../../../wording/exact-pattern.ts';
import { serviceKey } from '../../../wording/service-name.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import type { Group } from '../../entities/groups/groups.ts';
import type { Topic } from '../../entities/topics/topics.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { allBrokers, allClients, allGroups, allTopics } from './all-subjects.ts';
import type { ScopeFacts } from './scope-facts.ts';

// A subject is a topic, group, client or broker that `describe` can show a page about. A `SubjectChoice` holds the options by which the
// user chose subjects, such as `--topic`.

/** Some topics, groups, clients and brokers. `hosts` are those of the clients, and those whose connections carried no request. */
export interface Subjects {
  readonly topics: readonly Topic[];
  readonly groups: readonly Group[];
  readonly clients: readonly Client[];
  readonly hosts: readonly string[];
  readonly brokers: readonly Broker[];
}

export const NO_SUBJECTS: Subjects = { topics: [], groups: [], clients: [], hosts: [], brokers: [] };

export function hasAnySubject(subjects: Subjects): boolean {
  return Object.values(subjects).some(({ length }) => length > 0);
}

/** The client of a page that is about one client; its sentences needn't name it. */
export function soleClient({ clients, hosts }: Subjects): Client | undefined {
  // The page of a topic or group may list clients too, but only the page of a client has `hosts`.
  const isClientPage = hosts.length > 0;
  return isClientPage && clients.length === 1 ? clients[0] : undefined;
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
export function lookupKeysOf({ topics = [], groups = [], brokers = [], hosts = [], clients = [] }: Mentioned): unknown[] {
  return [...topics, ...groups, ...brokers, ...hosts, ...clients.map(({ id, host }) => `${host} ${JSON.stringify(id)}`)];
}

/** Returns a test of whether a fact is about any of the subjects. */
export function concerning(subjects: Subjects): (mentioned: Mentioned) => boolean {
  const subjectKeys = new Set(lookupKeysOf(subjects));
  return (mentioned) => lookupKeysOf(mentioned).some((key) => subjectKeys.has(key));
}

/** The subjects that the capture names and that match the choice; all of them if nothing was chosen. */
export function chosenSubjects(facts: ScopeFacts, choice: SubjectChoice): Subjects {
  const clients = allClients(facts).filter((client) => includesEverything(choice) || choice.hasClient(client));
  return {
    topics: chosenOfKind(facts, choice, TOPICS),
    groups: chosenOfKind(facts, choice, GROUPS),
    clients,
    hosts: [...new Set([...clients.map(({ host }) => host), ...hostsChosenByAddress(facts, choice)])],
    brokers: chosenOfKind(facts, choice, BROKERS),
  };
}

function includesEverything({ filter }: SubjectChoice): boolean {
  return filter === null;
}

/** A kind of subject that is also a Kafka resource. */
interface ResourceKind<Item> {
  readonly type: number;
  /** The result may have duplicates. */
  findAll(facts: ScopeFacts): Item[];
  /** The names by which a user can choose a subject. */
  namesOf(item: Item): (string | null)[];
}

const TOPICS: ResourceKind<Topic> = { type: TOPIC, findAll: allTopics, namesOf: ({ name, id }) => [name, id] };
const GROUPS: ResourceKind<Group> = { type: GROUP, findAll: allGroups, namesOf: ({ id }) => [id] };
const BROKERS: ResourceKind<Broker> = {
  type: BROKER,
  findAll: allBrokers,
  namesOf: ({ nodeId, servers }) => [nodeId?.toString() ?? null, ...servers.map(({ address }) => address)],
};

function chosenOfKind<Item>(facts: ScopeFacts, choice: SubjectChoice, { type, findAll, namesOf }: ResourceKind<Item>): Item[] {
  if (includesEverything(choice)) return [...new Set(findAll(facts))];
  if (!choice.asksFor(type)) return [];

  const isChosenName = (name: string | null) => name !== null && choice.hasResource(type, name);
  return [...new Set(findAll(facts))].filter((item) => namesOf(item).some(isChosenName));
}

/** The hosts that `--client` matches. They are taken from the connections, so a host that sent no request is found too. */
function hostsChosenByAddress({ connections }: ScopeFacts, choice: SubjectChoice): string[] {
  if (!isByHost(choice)) return [];
  return unique(connections, ({ host }) => host).filter((host) => choice.hasHost(host));
}

/** Whether clients were chosen by `--client` alone, without `--client-id`. */
function isByHost(choice: SubjectChoice): boolean {
  return choice.isClient && choice.filter?.options.clientId === undefined;
}

/**
 * Divides the chosen subjects into pages. Returns null unless they all have one name, because several names get an overview instead.
 *
 * A topic, group or broker gets one page for each cluster in which its name occurs. A client id or a service (the client ids of one
 * application's instances) gets one page for all its hosts. A host gets one page for all its client ids.
 */
export function subjectsOfPages({ topics, groups, clients, hosts, brokers }: Subjects, choice: SubjectChoice): Subjects[] | null {
  if (choice.isClient) {
    const names = isByHost(choice) ? hosts : unique(clients, ({ id }) => serviceKey(id));
    return names.length === 1 ? [{ ...NO_SUBJECTS, clients, hosts }] : null;
  }

  const distinctNames = new Set([
    ...topics.map(({ name }) => `topic ${name}`),
    ...groups.map(({ id }) => `group ${id}`),
    // A broker whose node id is unknown counts as a name of its own.
    ...brokers.map((broker) => broker.nodeId ?? broker),
  ]);
  if (distinctNames.size !== 1) return null;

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
