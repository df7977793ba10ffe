import { groupBy, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import type { Client } from '../../../request/request-info.ts';
import type { SubjectKey } from '../../../wording/report.ts';
import { byServiceKey, serviceId } from '../../../wording/service-name.ts';
import { type Broker, brokerAt } from '../../entities/brokers/brokers.ts';
import { tcpConnections } from '../../entities/connections/connections.ts';
import type { Group } from '../../entities/groups/groups.ts';
import type { Topic } from '../../entities/topics/topics.ts';
import { memoized } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { knownIds } from '../../names/services.ts';
import { EverySubject } from '../../scope/subject-choice.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { brokerOption, chosenSubjects, clientOption, groupOption, type Subjects, topicOption } from '../shared/subjects.ts';
import type { Labels, SubjectLabel } from './labels.ts';

/** A subject (a broker, topic, group, client id or host) that may get a page in the report. */
export interface PageCandidate {
  readonly label: SubjectLabel;
  /** Other keys that link to the page: a broker's addresses, or the name without its cluster, which is how sentences refer to it. */
  readonly aliases: readonly SubjectKey[];
  /** If the client id is one of several ids of the same application: the pattern that matches them all, such as `cart-*`. */
  readonly service?: string | undefined;
  /** The options with which the `describe` command prints this page, such as `--topic orders`. */
  readonly options: readonly string[];
  readonly subjects: Partial<Subjects>;
  /** Ranks the subjects of one kind. It is the bytes of a topic or group, and the requests of a broker, client or host. */
  readonly weight: number;
  /** Unless a finding names it, its page is built after all others. */
  readonly isMinor?: boolean;
}

type Weighable = Broker | Topic | Group | Client;

/** Returns the total weight of some subjects. */
type WeightOf = (subjects: readonly Weighable[]) => number;

/** One list each for brokers, topics, groups, client ids and hosts. `featuredKeys` are the subjects of findings and the unusual clients. */
export function candidatesByKind(facts: ScopeFacts, labels: Labels, featuredKeys: ReadonlySet<SubjectKey>): PageCandidate[][] {
  const { topics, groups, clients, brokers } = chosenSubjects(facts, new EverySubject(facts.model));
  const weightOf = weighSubjects(facts);

  // A host has a page if it sent a request, or if a finding names it.
  const clientsByHost = groupBy(clients, ({ host }) => host);
  const hasPage = (host: string) => clientsByHost.has(host) || featuredKeys.has(labels.label('host', host).subject);
  const hosts = unique([...clients, ...facts.connections], ({ host }) => host).filter(hasPage);

  const namedClients = clients.filter(({ id }) => id);
  const clientsById = groupBy(namedClients, ({ id }) => id);
  const patternsById = servicePatterns(labels, clients);

  return [
    brokers.map((broker) => brokerCandidate(labels, broker, weightOf)),
    topics.map((topic) => topicCandidate(labels, topic, weightOf)),
    groups.map((group) => groupCandidate(labels, group, weightOf)),
    Array.from(clientsById, ([id, instances]) => clientCandidate(labels, instances, patternsById.get(id), weightOf)),
    hosts.map((host) => hostCandidate(labels, host, clientsByHost.get(host) ?? [], weightOf)),
  ];
}

/** Weighs topics and groups by their bytes, and clients and brokers by their requests. */
function weighSubjects(facts: ScopeFacts): WeightOf {
  const weights = new Map<Weighable, number>();
  const addWeight = (subjects: readonly Weighable[], weight: number) => {
    for (const subject of subjects) weights.set(subject, (weights.get(subject) ?? 0) + weight);
  };

  for (const clientTraffic of facts.traffic) addWeight([clientTraffic.topic, ...facts.groupsOf(clientTraffic)], clientTraffic.bytes);
  for (const { request, requests } of facts.usages) addWeight([request.client, brokerAt(facts.model, request.server)], requests);
  return (subjects) => sumOf(subjects, (subject) => weights.get(subject) ?? 0);
}

/** By client id, the pattern of its service, if that service has several ids. */
function servicePatterns(labels: Labels, clients: readonly Client[]): Map<string | null, string> {
  const patterns = new Map<string | null, string>();
  for (const instances of byServiceKey(clients, ({ id }) => id)) {
    if (instances.every(({ id }) => id === instances[0].id)) continue;

    const pattern = labels.text(serviceId(instances, knownIds(labels.model)));
    for (const { id } of instances) patterns.set(id, pattern);
  }
  return patterns;
}

function brokerCandidate(labels: Labels, broker: Broker, weightOf: WeightOf): PageCandidate {
  return {
    label: serverLabel(labels, broker),
    aliases: [
      labels.brokerLabel({ ...broker, clusterId: null }).subject,
      ...broker.servers.map(({ address }): SubjectKey => `broker ${labels.text(say.endpoint(address))}`),
    ],
    options: brokerOption(broker),
    subjects: { brokers: [broker] },
    weight: weightOf([broker]),
  };
}

const reachedServers = memoized(
  (model) => new Set(tcpConnections(model).flatMap(({ server, answer }) => (answer === 'accepted' ? server : []))),
);

/** Adds a warning to the name of a server that was never reached and has no known node id. It may be only a stale bootstrap address. */
function serverLabel(labels: Labels, broker: Broker): SubjectLabel {
  const { model } = labels;
  const { name, subject } = labels.brokerLabel(broker);
  const wasReached = broker.servers.some((server) => reachedServers(model).has(server) || model.servers.states.has(server));
  return { name: broker.nodeId === null && !wasReached ? `${name} (unreachable, not a known broker)` : name, subject };
}

function topicCandidate(labels: Labels, topic: Topic, weightOf: WeightOf): PageCandidate {
  return {
    label: labels.topicLabel(topic),
    aliases: [labels.label('topic', topic.name).subject],
    options: topicOption(topic),
    subjects: { topics: [topic] },
    weight: weightOf([topic]),
  };
}

function groupCandidate(labels: Labels, group: Group, weightOf: WeightOf): PageCandidate {
  return {
    label: labels.groupLabel(group),
    aliases: [labels.label('group', group.id).subject],
    options: groupOption(group),
    subjects: { groups: [group] },
    weight: weightOf([group]),
  };
}

/** The clients have the same id, on different hosts. */
function clientCandidate(labels: Labels, clients: NonEmpty<Client>, service: string | undefined, weightOf: WeightOf): PageCandidate {
  return {
    label: labels.label('client', clients[0].id),
    aliases: service === undefined ? [] : [`service ${service}`],
    service,
    options: clientOption(clients[0]),
    subjects: { clients, hosts: unique(clients, ({ host }) => host) },
    weight: weightOf(clients),
  };
}

/** A host's page is minor if all its clients have ids, since their own pages have the same facts. */
function hostCandidate(labels: Labels, host: string, clients: readonly Client[], weightOf: WeightOf): PageCandidate {
  const hasClientWithoutId = clients.some(({ id }) => !id);
  return {
    label: labels.label('host', host),
    isMinor: !hasClientWithoutId,
    aliases: hasClientWithoutId ? [labels.label('client', null).subject] : [],
    options: ['--client', host],
    subjects: { clients, hosts: [host] },
    weight: weightOf(clients),
  };
}
