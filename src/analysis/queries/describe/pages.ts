// This folder builds the pages of `describe`: the facts about one topic, group, client or broker. This file says which sections each page
// has, and the `*-sections.ts` files build them. What went wrong comes first on every page. A page states facts only: causes are the
// business of the rules, whose findings it lists by title.

import { unique } from '../../../base/collections.ts';
import type { Description, Section } from '../../../contract/description.ts';
import { exactPattern } from '../../../contract/exact-pattern.ts';
import { type Message, message, messageOf, plain, typed } from '../../../contract/message.ts';
import { BROKER, BROKER_LOGGER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import { topicsByGroup } from '../../entities/assignments.ts';
import { type Broker, brokerAt, brokerWithId, clusterIdOf } from '../../entities/brokers.ts';
import type { Group } from '../../entities/groups.ts';
import { groupOfMember } from '../../entities/memberships.ts';
import type { Topic } from '../../entities/topics.ts';
import * as say from '../../findings/say.ts';
import { elapsed, spanOf } from '../../instants.ts';
import type { Client } from '../../model/clients.ts';
import type { Server } from '../../model/server.ts';
import { profileRow } from '../profiles/profiles.ts';
import { accessSection, changeSection } from './change-sections.ts';
import { activitySection, clientSection, connectionSection, offerSentences, requestSection, settingSection } from './client-sections.ts';
import { configSection, loggerSection } from './config-sections.ts';
import { memberSection, rebalanceSection } from './group-sections.ts';
import type { Configured } from './last-values.ts';
import { offsetSection, partitionSection } from './offset-sections.ts';
import type { PageFacts } from './page-facts.ts';
import { errorSection, findingSection } from './problem-sections.ts';
import { keySection, readSection, recordSection, writeSection } from './record-sections.ts';
import { NO_SUBJECTS, type Subjects } from './subjects.ts';
import { name, table } from './table.ts';

/** A page of more clients than this leaves out their profiles and settings. */
const MAX_PROFILED_CLIENTS = 20;

export function pageOf(facts: PageFacts, subjects: Subjects): Description {
  const {
    topics: [topic],
    groups: [group],
    brokers: [broker],
  } = subjects;
  const page = topic
    ? topicPage(facts, topic)
    : group
      ? groupPage(facts, group)
      : broker
        ? brokerPage(facts, broker)
        : clientPage(facts, subjects);
  const clusterId = (topic ?? group ?? broker)?.clusterId;
  return { ...page, title: say.joined(' of cluster ', page.title, !!clusterId && typed('cluster', clusterId)), isIndex: false };
}

type Page = Omit<Description, 'isIndex'>;

/** `used` are the topics and groups that the subjects use: their changes matter to the subjects too. */
function problemSections(facts: PageFacts, subjects: Subjects, used: Partial<Subjects>, clusterId: string | null): Section[] {
  const server = [...facts.cluster.directory.all()].find((each) => clusterIdOf(facts.cluster, each) === clusterId);
  return [
    findingSection(facts, { ...subjects, groups: used.groups ?? subjects.groups }),
    errorSection(facts, subjects),
    changeSection(facts, { ...subjects, ...used }),
    accessSection(facts, subjects.clients.length > 0 && subjects.groups.length === 0 ? subjects : { ...subjects, clients: [] }, server),
  ];
}

function configsOf({ cluster }: PageFacts, type: number, resourceName: string, clusterId: string | null): Configured | undefined {
  const resource = cluster.configs.get(type, resourceName);
  const parts = resource ? [...cluster.configs.history.servers.split(resource).values()] : [];
  const placed = parts.flatMap((part) => {
    const server = (part.descriptions[0] ?? part.writes[0] ?? part.records[0]?.log)?.server;
    return server ? { resource: part, server } : [];
  });
  return placed.find(({ server }) => clusterIdOf(cluster, server) === clusterId);
}

const topicOption = (topic: Topic) => ['--topic', exactPattern(topic.name)];
const groupOption = ({ id }: Group) => ['--group', exactPattern(id)];
const clientOption = ({ id, host }: Client) => (id ? ['--client-id', exactPattern(id)] : ['--client', host]);

function topicPage(facts: PageFacts, topic: Topic): Page {
  const flows = facts.flows.filter((flow) => flow.topic === topic);
  const view = { flows, namesClients: true, namesTopics: false };
  const { partitionCount, id, isUnnamed } = topic;
  const replicas = topic.stateOf(0)?.replicas.length;
  const groups = unique([...flows, ...facts.offsets.filter((each) => each.topic === topic)], ({ group }) => group).filter(
    (group) => group !== null,
  );
  return {
    title: say.topic(topic),
    introduction: [
      say.joined(
        ', ',
        partitionCount !== null && say.counted(partitionCount, 'partition'),
        !!replicas && say.counted(replicas, 'replica'),
        id !== null && !isUnnamed && message`topic id ${name('topic', id)}`,
      ),
    ],
    sections: [
      ...problemSections(facts, { ...NO_SUBJECTS, topics: [topic] }, {}, topic.clusterId),
      configSection(facts, configsOf(facts, TOPIC, topic.name, topic.clusterId)),
      partitionSection(facts, topic),
      recordSection(facts, topic, flows),
      keySection(facts, topic),
      ...(flows.length > 0 ? [writeSection(facts, 'Writers', view), readSection(facts, 'Readers', view)] : []),
    ],
    related: [...groups.map(groupOption), ...flows.map(({ origin }) => clientOption(origin.client))],
  };
}

function groupPage(facts: PageFacts, group: Group): Page {
  const { cluster } = facts;
  const members = facts.membersOf(group);
  const clients = [...new Set(members.flatMap(({ origin, latest }) => [origin.client, latest.client]))];
  const flows = facts.flows.filter((flow) => flow.group === group);
  const topics = [...new Set([...flows.map(({ topic }) => topic), ...(topicsByGroup(cluster).get(group) ?? [])])];
  const protocols = unique(members, ({ protocol }) => protocol).filter((protocol) => protocol !== null);
  const coordinators = members.map(({ latest }) => brokerAt(cluster, latest.server));
  const limits = (what: string, millis: readonly number[]) =>
    millis.length > 0 && message`${plain(what)} ${say.listed(millis.map(say.duration))}`;
  const declared = (key: 'session.timeout.ms' | 'max.poll.interval.ms') =>
    clients.flatMap((client) => cluster.profiles.of(client)?.settings.get(key) ?? []).map(Number);
  const configured = configsOf(facts, GROUP, group.id, group.clusterId);
  return {
    title: say.group(group),
    introduction: [
      say.joined(
        ', ',
        protocols.length > 0 && plain(`${protocols.join(' and ')} protocol`),
        members.length > 0 && message`coordinated by ${say.brokers(coordinators)}`,
        limits('session timeout', declared('session.timeout.ms')),
        limits('poll interval', declared('max.poll.interval.ms')),
      ),
    ],
    sections: [
      ...problemSections(facts, { ...NO_SUBJECTS, groups: [group], clients }, { topics, clients: [] }, group.clusterId),
      ...(configured ? [configSection(facts, configured)] : []),
      memberSection(facts, 'Members', [group]),
      offsetSection(facts, [group], null),
      readSection(facts, 'Reads', { flows, namesClients: true, namesTopics: true }),
      rebalanceSection(facts, [group]),
    ],
    related: [...topics.map(topicOption), ...clients.map(clientOption)],
  };
}

function clientPage(facts: PageFacts, subjects: Subjects): Page {
  const { cluster, options } = facts;
  const { clients, hosts } = subjects;
  const own = new Set(clients);
  const flows = facts.flows.filter(({ origin }) => own.has(origin.client));
  const usages = facts.usages.filter(({ origin }) => own.has(origin.client));
  const memberships = [...cluster.groups.members()].filter(({ origin, latest }) => own.has(origin.client) || own.has(latest.client));
  const committedTo = facts.offsets.filter(({ committer }) => committer && own.has(committer.client));
  const groups = [
    ...new Set([
      ...memberships.map((member) => groupOfMember(cluster, member)),
      ...[...flows, ...committedTo].flatMap(({ group }) => group ?? []),
    ]),
  ];
  const refusedTopics = facts.failures.flatMap(({ origin, topic }) => (topic && own.has(origin.client) ? topic : []));
  const topics = [...new Set([...flows.map(({ topic }) => topic), ...refusedTopics])];
  const all = clients.flatMap((client) => cluster.profiles.of(client) ?? []);
  const profiles = all
    .slice(0, MAX_PROFILED_CLIENTS)
    .map((profile) => [profile.client, profileRow(cluster, profile, options.packets)] as const);
  const view = { flows, namesClients: clients.length > 1, namesTopics: true };
  const [first] = clients;
  const isOneId = first !== undefined && clients.every(({ id }) => id === first.id);
  const where = hosts.length > 2 ? say.counted(hosts.length, 'host') : say.listed(hosts.map(say.host));
  const server = usages[0]?.origin.server;
  return {
    title: isOneId && first.id ? message`client ${say.clientId(first.id)} on ${where}` : message`host ${where}`,
    introduction: [
      say.joined(
        ', ',
        ...unique(
          all.flatMap(({ software }) => software),
          (each) => `${each.name} ${each.version}`,
        )
          .slice(0, 3)
          .map((text) => plain(text)),
        ...unique(
          all.flatMap(({ principals }) => principals),
          (each) => each,
        )
          .slice(0, 3)
          .map((principal) => name('principal', principal)),
        all.length > 0 && all.every(({ principals }) => principals.length === 0) && plain('login not seen'),
        ...profiles.slice(0, 1).map(([, { configs }]) => messageOf(configs, 'sasl.mechanism')),
        usages.length > 0 && activeTime(facts, usages),
      ),
    ],
    sections: [
      ...problemSections(facts, subjects, { topics, groups }, server ? clusterIdOf(cluster, server) : null),
      activitySection(facts, profiles),
      ...(flows.length + memberships.length > 0
        ? [
            settingSection(
              facts,
              profiles.map(([, row]) => row),
            ),
          ]
        : []),
      ...(flows.length === 0 ? [{ title: 'Writes and reads', note: plain('none seen') }] : []),
      ...(flows.some(({ role }) => role === 'producer') ? [writeSection(facts, 'Writes', view)] : []),
      ...(flows.some(({ role }) => role === 'consumer') ? [readSection(facts, 'Reads', view), offsetSection(facts, groups, clients)] : []),
      ...(memberships.length > 0 ? [memberSection(facts, 'Members of its group', groups)] : []),
      requestSection(facts, usages, clients),
      connectionSection(facts, clients, hosts),
    ],
    related: [...groups.map(groupOption), ...topics.map(topicOption)],
  };
}

function activeTime(facts: PageFacts, usages: PageFacts['usages']): Message {
  const { first, last } = spanOf(usages.map(({ origin, latest }) => ({ first: origin.first, last: latest })));
  return message`requests ${elapsed(first, last) >= 1000 ? 'from' : 'at'} ${facts.when(first, elapsed(first, last) >= 1000 ? last : first)}`;
}

function brokerPage(facts: PageFacts, broker: Broker): Page {
  const { cluster } = facts;
  const { nodeId, clusterId } = broker;
  const isOwn = (server: Server) => brokerAt(cluster, server) === broker;
  const usages = facts.usages.filter(({ origin }) => isOwn(origin.server));
  const clients = unique(usages, ({ origin }) => origin.client);
  const described = nodeId?.toString() ?? broker.servers.flatMap((server) => cluster.configs.ofBrokerAt(server)?.name ?? [])[0];
  const [configs, loggers] = [BROKER, BROKER_LOGGER].map((type) =>
    described === undefined ? undefined : configsOf(facts, type, described, clusterId),
  );
  const defaults = configsOf(facts, BROKER, '', clusterId);
  return {
    title: say.broker(broker),
    introduction: [],
    sections: [
      ...problemSections(facts, { ...NO_SUBJECTS, brokers: [broker] }, {}, clusterId),
      listenerSection(facts, broker),
      configSection(facts, configs),
      ...(defaults && !configs ? [configSection(facts, defaults, 'Defaults for all brokers')] : []),
      ...(loggers ? [loggerSection(facts, loggers)] : []),
      clientSection(
        facts,
        clients,
        usages,
        facts.connections.filter(({ server }) => isOwn(server)),
      ),
      requestSection(facts, usages),
    ],
    related: clients.map(clientOption),
  };
}

/** The addresses that were advertised for a broker, beside those at which clients reached it. */
function listenerSection(facts: PageFacts, broker: Broker): Section {
  const { cluster, details } = facts;
  const all = [...details.listeners.values()].filter(({ server }) => clusterIdOf(cluster, server) === broker.clusterId);
  const own = all.filter(({ nodeId, server }) => brokerWithId(cluster, nodeId, server) === broker);
  const sharing = ({ host, port }: (typeof all)[number]) =>
    all.filter((each) => each.host === host && each.port === port && each.nodeId !== broker.nodeId);
  const reached = broker.servers.filter((server) => facts.connections.some((each) => each.server === server));
  const lastResponses = reached.flatMap((server) => cluster.servers.of(server).lastResponse ?? []);
  const lastResponse = lastResponses.length > 0 && facts.scope.filter === null && spanOf(lastResponses).last;
  return table(
    facts,
    'Listeners',
    own,
    [
      { heading: 'advertised as', of: ({ host, port }) => message`${name('host', host)}:${port}` },
      {
        heading: 'also advertised for',
        of: (each) =>
          sharing(each).length === 0 ? null : say.brokers(sharing(each).map(({ nodeId, server }) => brokerWithId(cluster, nodeId, server))),
      },
    ],
    {
      note: say.joined(
        '; ',
        own.length === 0 && plain('no advertised address seen'),
        reached.length > 0 && message`connections went to ${say.listed(reached.map(say.server))}`,
      ),
      facts: [
        ...reached.flatMap((server) => offerSentences(facts, server)),
        lastResponse &&
          elapsed(lastResponse, facts.end) > 5000 &&
          message`its last response came at ${facts.when(lastResponse)}, ${say.duration(elapsed(lastResponse, facts.end))} before the end of the capture`,
      ],
    },
  );
}
