// This folder builds the pages of `describe`: the facts about one topic, group, client or broker. This file says which sections each page
// has, and the files named after the sections build them. What went wrong comes first on every page. A page states only facts: causes are
// left to the rules, whose findings it lists by title.

import { groupBy, sumOf, unique } from '../../../base/collections.ts';
import { nearest } from '../../../base/text/nearest.ts';
import { recordApis } from '../../../protocol/schema/api-keys.ts';
import { BROKER, BROKER_LOGGER, GROUP, TOPIC } from '../../../protocol/schema/enums.ts';
import { spanOf } from '../../../request/instants.ts';
import type { DescribePage, Section } from '../../../wording/description.ts';
import { literal, type Message, message, typed } from '../../../wording/message.ts';
import { serviceKey, serviceName } from '../../../wording/service-name.ts';
import { topicsByGroup } from '../../entities/assignments.ts';
import { type Broker, brokerAt, brokerWithId, clusterIdOf } from '../../entities/brokers.ts';
import { type Group, groupAt } from '../../entities/groups.ts';
import { groupOfMember } from '../../entities/memberships.ts';
import type { Flow, Topic } from '../../entities/topics.ts';
import { range } from '../../findings/wording/range.ts';
import { blindSpotOf } from '../../inference/blind-spots.ts';
import { capturedBroker, onlyBrokerOf } from '../../inference/capture-point.ts';
import { latestAssignor } from '../../inference/groups/assignors.ts';
import { clientsWithPollInterval } from '../../inference/groups/poll-timeouts.ts';
import * as say from '../../wording/say.ts';
import { byService, isWorthFolding, knownIds } from '../../wording/services.ts';
import { chosenHeaderOnly } from '../header-facts.ts';
import { profileRow } from '../profiles/profiles.ts';
import { closeSection } from '../shared/close-section.ts';
import { headerSection } from '../shared/header-section.ts';
import { configsOf } from '../shared/last-values.ts';
import {
  clientOffsetsInTopics,
  connectionsAbout,
  failuresOfClients,
  flowsAbout,
  lookup,
  offsetsAbout,
  oncePerCapture,
  usagesAbout,
} from '../shared/lookups.ts';
import { openConnectionsSection } from '../shared/open-connections-section.ts';
import { growthOf, partitionsOf } from '../shared/partition-counts.ts';
import { progressText, ratesText } from '../shared/progress-text.ts';
import { quantityText } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { clientOption, groupOption, NO_SUBJECTS, type Subjects, topicOption } from '../shared/subjects.ts';
import { name, sentences } from '../shared/table.ts';
import { accessSection } from './access-section.ts';
import { availabilitySection, brokerIntroduction, listenerSection } from './broker-sections.ts';
import { changeSection } from './change-section.ts';
import { brokerConfigSections, configSection, loggerSection } from './config-sections.ts';
import { connectionSection } from './connection-section.ts';
import {
  brokerCaveats,
  captureCaveats,
  clusterCaveats,
  coordinatorCaveats,
  damageCaveat,
  inferredNameCaveats,
  leaderCaveats,
  soleClientHostNote,
} from './coverage.ts';
import { emptySection } from './empty-sections.ts';
import { lossSection, readSection, writeSection } from './flow-sections.ts';
import { groupMemberSections, memberSection, rebalanceSection } from './group-sections.ts';
import { brokerTopicSection, diskSection, leadershipSection } from './load-sections.ts';
import { memberActivitySection } from './member-activity-section.ts';
import { offsetSection } from './offset-section.ts';
import { groupSection } from './overview.ts';
import { errorSection, findingSection } from './problem-sections.ts';
import { activitySection, identityOf, serviceSection, settingSection } from './profile-sections.ts';
import { abnormalSubjects } from './related-pages.ts';
import { brokerFollowerSection, leaderChangeSection, reassignmentSection, topicFollowerSection } from './replica-sections.ts';
import { busiestClient, clientSection, destinationSection, requestSection } from './request-sections.ts';
import { timestampSection } from './timestamp-section.ts';
import { keySection, partitionSection, recordSection } from './topic-sections.ts';

/** A page of more clients than this leaves out the profiles and settings of the others. */
const MAX_PROFILED_CLIENTS = 20;
/** A page of several services prints only what is unusual in the profiles, so it can take more. */
const MAX_PROFILED_OF_SERVICES = 200;
/** A page of more clients than this is divided by service, if it has several. */
const MAX_UNDIVIDED_CLIENTS = 5;

/** `subjects` are one topic, group or broker, or some clients with their hosts. */
export function pageOf(facts: ScopeFacts, subjects: Subjects): DescribePage {
  const [page = clientPage(facts, subjects)] = [
    ...subjects.topics.map((topic) => topicPage(facts, topic)),
    ...subjects.groups.map((group) => groupPage(facts, group)),
    ...subjects.brokers.map((broker) => brokerPage(facts, broker)),
  ];
  const clusterId = [...subjects.topics, ...subjects.groups, ...subjects.brokers][0]?.clusterId;
  return {
    ...page,
    title: say.joined(' of cluster ', page.title, !!clusterId && typed('cluster', clusterId)),
    // The title of a client's page has its host.
    captureNote: subjects.hosts.length === 0 ? soleClientHostNote(facts) : undefined,
    caveats: [...captureCaveats(facts), ...(page.caveats ?? [])],
    related: [...abnormalSubjects(page.title, page.sections), ...page.related],
  };
}

const serversByCluster = oncePerCapture(({ model }) => groupBy(model.directory.all(), (server) => clusterIdOf(model, server)));

/** `used` are the topics, groups and coordinators that the subjects use: their changes and failures matter to the subjects too. */
function problemSections(facts: ScopeFacts, subjects: Subjects, used: Partial<Subjects>, clusterId: string | null): Section[] {
  const server = serversByCluster(facts).get(clusterId)?.[0];
  const findings = findingSection(facts, { ...subjects, groups: used.groups ?? subjects.groups }, { ...NO_SUBJECTS, ...used });
  const errors = errorSection(facts, subjects, findings);
  const hasOnlyErrors = !findings.rows?.length && Boolean(errors.rows?.length);
  return [
    hasOnlyErrors
      ? { ...findings, note: literal('none of the known faults matched, but see the errors and closed connections below') }
      : findings,
    errors,
    changeSection(facts, { ...subjects, ...used, brokers: subjects.brokers }),
    // The quotas of a group's members, and their ACLs on other resources, are on their own pages.
    accessSection(facts, subjects.groups.length > 0 ? { ...subjects, clients: [] } : subjects, server),
  ];
}

function topicPage(facts: ScopeFacts, topic: Topic): DescribePage {
  const flows = flowsAbout(facts, [topic]);
  const offsets = offsetsAbout(facts, [topic]);
  const { id, isUnnamed } = topic;
  const view = { flows, about: 'topic', subject: { topics: [topic] } } as const;
  const partitions = partitionsOf(facts, topic);
  const replicas = partitions.flatMap((partition) => facts.leaders.stateOf(partition)?.replicas.length || []);
  const groups = [...new Set([...flows.flatMap((flow) => facts.groupsOf(flow)), ...offsets.map(({ group }) => group)])];
  const introduction = say.joined(
    ', ',
    quantityText(facts, facts.partitionCountOf(topic), (count) => say.pluralize(count, 'partition')),
    replicas.length > 0 && message`${range(replicas, say.number)} ${replicas.every((count) => count === 1) ? 'replica' : 'replicas'}`,
    id !== null && !isUnnamed && message`topic id ${name('topic', id)}`,
  );
  const growth = flows.some(({ role }) => role === 'producer')
    ? 0
    : sumOf(
        unique(clientOffsetsInTopics(facts, [topic]), ({ partition }) => partition),
        (partition) => growthOf(facts, partition),
      );
  const whereWriters = blindSpotOf(facts.model, 'writes', view.subject) === null ? 'not in the capture' : 'unknown';
  const unseenWriters = { title: 'Writers', note: message`${whereWriters}, though the log grew by ${say.pluralize(growth, 'offset')}` };
  return {
    title: say.topic(topic),
    introduction,
    caveats: sentences([...leaderCaveats(facts, [topic]), damageCaveat(facts.damagedUsages), ...inferredNameCaveats(flows)]),
    sections: [
      ...problemSections(facts, { ...NO_SUBJECTS, topics: [topic] }, {}, topic.clusterId),
      configSection(facts, configsOf(facts, TOPIC, topic.name, topic.clusterId)),
      growth > 0 ? unseenWriters : writeSection(facts, 'Writers', view),
      lossSection(facts, view),
      readSection(facts, 'Readers', view),
      groupSection(facts, groups, topic),
      partitionSection(facts, topic, flows),
      leaderChangeSection(facts, topic),
      reassignmentSection(facts, topic),
      topicFollowerSection(facts, topic),
      recordSection(facts, topic, flows),
      keySection(facts, topic),
      timestampSection(facts, view),
    ],
    related: [
      ...groups.map(groupOption),
      ...flows.filter(({ role }) => role !== 'follower').map(({ request }) => clientOption(request.client)),
    ],
  };
}

function groupPage(facts: ScopeFacts, group: Group): DescribePage {
  const { model } = facts;
  const members = facts.membersOf(group);
  const clients = [...new Set(members.flatMap(({ request, lastRequest }) => [request.client, lastRequest.client]))];
  const flows = flowsAbout(facts, [group]);
  const offsets = offsetsAbout(facts, [group]);
  const topics = [...new Set([...[...flows, ...offsets].map(({ topic }) => topic), ...(topicsByGroup(model).get(group) ?? [])])];
  const writes = flowsAbout(facts, clients).filter(({ role }) => role === 'producer');
  const protocols = unique(members, ({ protocol }) => protocol).filter((protocol) => protocol !== null);
  const pollers = clientsWithPollInterval(model, group, clients);
  const others = clients.filter((client) => !pollers.has(client));
  const limits = (what: string, millis: readonly number[]) =>
    millis.length > 0 && message`${literal(what)} ${say.list(millis.map(say.duration))}`;
  const declared = (key: 'session.timeout.ms' | 'max.poll.interval.ms', of = clients) =>
    of.flatMap((client) => model.profiles.of(client)?.settings.get(key) ?? []).map(Number);
  const configured = configsOf(facts, GROUP, group.id, group.clusterId);
  const coordinators = coordinatorsOf(facts, group);
  const assignor = latestAssignor(model, group, facts.end);
  const isOnlyDescribed = configured !== undefined && members.length + offsets.length === 0 && !facts.descriptionOf(group)?.members.length;
  const introduction = say.joined(
    ', ',
    protocols.length > 0 && literal(`${protocols.join(' and ')} protocol`),
    assignor !== null && message`assignor ${name('text', assignor)}`,
    // In the newer protocols, the broker decides the session timeout.
    protocols.join() === 'classic' && limits('session timeout', declared('session.timeout.ms')),
    limits('poll interval', declared('max.poll.interval.ms', [...pollers])),
    limits('rebalance timeout', declared('max.poll.interval.ms', others)),
  );
  return {
    title: say.joined(' ', say.group(group), coordinators.length > 0 && message`(coordinator: ${say.brokers(coordinators)})`),
    introduction: isOnlyDescribed ? onlyDescribedNote(facts, group) : introduction,
    caveats: sentences([
      ...coordinatorCaveats(facts, coordinators),
      ...leaderCaveats(facts, topics),
      damageCaveat(facts.damagedUsages),
      ...inferredNameCaveats(flows),
    ]),
    sections: [
      ...problemSections(
        facts,
        { ...NO_SUBJECTS, groups: [group], clients },
        { topics, clients: [], brokers: coordinators },
        group.clusterId,
      ),
      ...(offsets.length > 0 || members.some(({ kind }) => kind === 'consumer') ? [progressSection(facts, group)] : []),
      ...(configured ? [configSection(facts, configured)] : []),
      ...groupMemberSections(facts, group),
      memberActivitySection(facts, group),
      offsetSection(facts, [group], flows, null),
      readSection(facts, 'Reads', { flows, about: 'group', subject: { topics, group } }),
      ...(writes.length > 0 ? [writeSection(facts, 'Writes of its members', { flows: writes, about: 'group' })] : []),
      rebalanceSection(facts, [group]),
    ],
    related: [...topics.map(topicOption), ...[...clients, ...flows.map(({ request }) => request.client)].map(clientOption)],
  };
}

function progressSection(facts: ScopeFacts, group: Group): Section {
  const progress = facts.lag.progressOf(group);
  return { title: 'Consumption', note: say.joined('; ', progressText(progress), ratesText(facts, progress)) };
}

const namedCoordinators = lookup(
  ({ details }) => [...details.coordinators.values()],
  ({ group, server }, { model }) => [groupAt(model, group, server)],
);

/** A coordinator may have moved, so there can be several. */
function coordinatorsOf(facts: ScopeFacts, group: Group): Broker[] {
  const { model } = facts;
  const servers = [
    ...facts.membersOf(group).map((member) => facts.requestOf(member).server),
    ...offsetsAbout(facts, [group]).map((each) => ('server' in each ? each : each.request).server),
    facts.descriptionOf(group)?.request.server ?? [],
  ].flat();
  return [
    ...servers.map((server) => brokerAt(model, server)),
    ...namedCoordinators(facts, [group]).map(({ nodeId, server }) => brokerWithId(model, nodeId, server)),
  ];
}

/** `ConfigHelper.describeConfigs` doesn't check whether a group exists. */
function onlyDescribedNote(facts: ScopeFacts, { id }: Group): Message {
  const { model } = facts;
  const others = [...model.configs.resources(GROUP)]
    .map((each) => each.name)
    .concat([...model.groups.members()].map(({ groupId }) => groupId));
  const similar = nearest(
    id,
    facts.visit(others).filter((other) => other !== id),
  );
  const note = literal('No member or offset was seen. Brokers describe the configs of any group id, even if there is no such group.');
  return say.joined(' ', note, similar !== null && message`The capture also has ${say.group({ id: similar })}.`);
}

const membersOfClients = lookup(
  ({ model }) => [...model.groups.members()],
  ({ request, lastRequest }) => [request.client, lastRequest.client],
);

function clientPage(facts: ScopeFacts, subjects: Subjects): DescribePage {
  const { model, options } = facts;
  const { clients, hosts } = subjects;
  const flows = flowsAbout(facts, clients);
  const usages = usagesAbout(facts, clients);
  const members = membersOfClients(facts, clients);
  const joined = unique(members, (member) => groupOfMember(model, member));
  const commits = offsetsAbout(facts, clients);
  const groups = [...new Set([...joined, ...flows.flatMap((flow) => facts.groupsOf(flow)), ...commits.map(({ group }) => group)])];
  const failures = failuresOfClients(facts, clients);
  const topics = [...new Set([...flows, ...failures].flatMap(({ topic }) => topic ?? []))];
  const hasOneKey = unique(clients, (client) => serviceKey(client.id)).length === 1;
  const services = hasOneKey ? byService(model, clients, (client) => client) : [];
  const isDivided = services.length > 1 && isWorthFolding(model, clients.length, MAX_UNDIVIDED_CLIENTS);
  const noun = clients.length > 1 ? 'clients' : 'client';
  const profiles = clients.slice(0, isDivided ? MAX_PROFILED_OF_SERVICES : MAX_PROFILED_CLIENTS).flatMap((client) => {
    const profile = model.profiles.of(client);
    return profile ? { client, row: profileRow(model, profile, options.packets) } : [];
  });
  const view = {
    flows: [...groupBy(flows, ({ topic }) => topic).values()].flat(),
    about: isDivided ? 'services' : noun,
  } as const;
  const has = (wanted: Flow['role']) => flows.some(({ role }) => role === wanted);
  const where = hosts.length > 2 ? say.pluralize(hosts.length, 'host') : say.list(hosts.map(say.host));
  const server = usages[0]?.request.server;
  const introduction = say.joined(', ', ...identityOf(facts, clients, profiles), usages.length > 0 && activeTime(facts, usages));
  const isAtCapturePoint = capturedBroker(model) !== null && hosts.every((host) => onlyBrokerOf(model, { host }) === null);
  const work = [
    flows.length + members.length > 0 && settingSection(facts, profiles, clients),
    flows.length === 0 && withoutFlows(facts, clients, usages),
    has('producer') && writeSection(facts, 'Writes', view),
    lossSection(facts, view),
    has('consumer') && readSection(facts, 'Reads', view),
    has('consumer') && offsetSection(facts, groups, flows, clients),
    timestampSection(facts, view),
    members.length > 0 && memberSection(facts, 'Members of its group', joined),
  ];
  return {
    title: clientTitle(facts, clients, where),
    introduction,
    caveats: sentences([...(isAtCapturePoint ? [] : clusterCaveats(facts, usages)), damageCaveat(usages), ...inferredNameCaveats(flows)]),
    sections: [
      ...problemSections(facts, subjects, { topics, groups }, server ? clusterIdOf(model, server) : null),
      ...(isDivided ? [serviceSection(facts, services)] : []),
      activitySection(facts, profiles, clients, isDivided && !facts.isFull),
      ...work.filter((section) => section !== false),
      requestSection(facts, usages, true),
      destinationSection(facts, usages),
      connectionSection(facts, clients, hosts),
    ],
    related: [...groups.map(groupOption), ...topics.map(topicOption)],
  };
}

function clientTitle({ model }: ScopeFacts, clients: Subjects['clients'], where: Message): Message {
  const [first, ...others] = clients;
  if (!first?.id || others.some(({ id }) => serviceKey(id) !== serviceKey(first.id))) return message`host ${where}`;
  return others.every(({ id }) => id === first.id)
    ? message`client ${say.clientId(first.id)} on ${where}`
    : message`clients ${serviceName([first, ...others], knownIds(model))}`;
}

function withoutFlows({ model }: ScopeFacts, clients: Subjects['clients'], usages: ScopeFacts['usages']): Section {
  const title = 'Writes and reads';
  if (usages.length === 0) return { title, note: literal('unknown, since none of its requests could be read') };
  const isUnreadable = usages.some(({ request, damaged }) => damaged > 0 && recordApis.has(request.apiKey));
  if (isUnreadable) return { title, note: literal('unknown, since their topics could not be read') };
  const hasRequests = usages.some(({ request }) => recordApis.has(request.apiKey));
  return emptySection(title, 'writes or reads', hasRequests ? blindSpotOf(model, 'reads', { clients }) : null);
}

function activeTime(facts: ScopeFacts, usages: ScopeFacts['usages']): Message {
  const { first, last } = spanOf(usages.map(({ request, last }) => ({ first: request.sentAt, last })));
  return message`active ${facts.when(first, last)}`;
}

const serverUsagesAt = lookup(
  ({ serverUsages }) => serverUsages,
  ({ request }, { model }) => [brokerAt(model, request.server)],
);

function brokerPage(facts: ScopeFacts, broker: Broker): DescribePage {
  const { model } = facts;
  const { nodeId, clusterId } = broker;
  const usages = usagesAbout(facts, [broker]);
  const clients = unique(usages, ({ request }) => request.client);
  const connections = connectionsAbout(facts, [broker]);
  const described = nodeId?.toString() ?? broker.servers.flatMap((server) => model.configs.ofBrokerAt(server)?.name ?? [])[0];
  const [configs, loggers] = [BROKER, BROKER_LOGGER].map((type) =>
    described === undefined ? undefined : configsOf(facts, type, described, clusterId),
  );
  const headerOnly = chosenHeaderOnly(facts.scope, connections);
  // Without readable requests, "none were seen" would read as "there were none".
  const isKnown = ({ absent }: Section) => absent === undefined || headerOnly.length === 0;
  const defaults = configsOf(facts, BROKER, '', clusterId);
  return {
    title: say.broker(broker),
    introduction: brokerIntroduction(facts, broker),
    caveats: sentences([...brokerCaveats(facts, broker), ...inferredNameCaveats(facts.brokers.logs.get(broker) ?? [])]),
    sections: [
      ...problemSections(facts, { ...NO_SUBJECTS, brokers: [broker] }, {}, clusterId),
      headerSection(facts.scope, facts.style, headerOnly),
      // The section of errors has the closes of the other connections, with their last requests.
      closeSection(facts.scope, facts.style.maxRows, headerOnly),
      availabilitySection(facts, broker),
      leadershipSection(
        facts,
        facts.brokers.members.filter((each) => each.clusterId === clusterId),
        broker,
      ),
      brokerTopicSection(facts, broker),
      brokerFollowerSection(facts, broker),
      diskSection(facts, broker),
      listenerSection(facts, broker),
      ...brokerConfigSections(facts, configs),
      ...(defaults && !configs ? [configSection(facts, defaults, 'Defaults for all brokers')] : []),
      ...(loggers ? [loggerSection(facts, loggers)] : []),
      clientSection(facts, clients, usages, connections),
      openConnectionsSection(facts.scope, connections),
      requestSection(facts, serverUsagesAt(facts, [broker]), false),
    ].filter(isKnown),
    related: busiestClient(usages).map(clientOption),
  };
}
