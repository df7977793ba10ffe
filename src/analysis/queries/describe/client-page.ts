// A client's page of `describe`. A service is the set of clients that are instances of one application. A flow holds the counts of what one
// client wrote to one topic, or read from it. A usage (`ApiUsage`) holds the counts of the requests of one API that one client sent to one
// server.

import { groupBy, unique } from '../../../base/collections.ts';
import { recordApis } from '../../../protocol/schema/api-keys.ts';
import type { Client } from '../../../request/request-info.ts';
import type { DescribePage, Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { serviceKey, serviceName } from '../../../wording/service-name.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Group } from '../../entities/groups.ts';
import { groupOfMember } from '../../entities/memberships.ts';
import type { Flow, Topic } from '../../entities/topics.ts';
import type { Sentences } from '../../findings/rule.ts';
import { blindSpotOf } from '../../inference/blind-spots.ts';
import { capturedBroker } from '../../inference/capture-point.ts';
import type { ApiUsage } from '../../model/details/request-log.ts';
import * as say from '../../wording/say.ts';
import { byService, type ClientService, knownIds, shouldGroupByService } from '../../wording/services.ts';
import { profileRow } from '../profiles/profiles.ts';
import { failuresOfClients, flowsAbout, indexedLookup, offsetsAbout, usagesAbout } from '../shared/lookups.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { groupOption, type Subjects, topicOption } from '../shared/subjects.ts';
import { punctuated } from '../shared/table.ts';
import { activeSpanOf } from './behaviour-sentences.ts';
import { connectionSection } from './connection-section.ts';
import { clusterCaveats, damageCaveat, inferredNameCaveats } from './coverage.ts';
import { emptySection } from './empty-sections.ts';
import type { FlowView } from './flow-rows.ts';
import { lossSection } from './loss-section.ts';
import { memberSection } from './member-sections.ts';
import { offsetSection } from './offset-section.ts';
import { openingSections } from './opening-sections.ts';
import { activitySection, identityOf, type Profiled } from './profile-sections.ts';
import { readSection } from './read-section.ts';
import { destinationSection, requestSection } from './request-sections.ts';
import { serviceSection } from './service-section.ts';
import { settingSection } from './setting-section.ts';
import { timestampSection } from './timestamp-section.ts';
import { writeSection } from './write-section.ts';

/** A page shows the profiles and settings of at most this many clients. */
const MAX_PROFILED_CLIENTS = 20;
/** The same limit for a page that is divided by service. It is higher because such a page prints only what is unusual in a profile. */
const MAX_PROFILED_OF_SERVICES = 200;
/** A page of more clients than this is divided by service, if it has several. */
const MAX_UNDIVIDED_CLIENTS = 5;

/** What the capture shows of the clients of a page. */
interface ClientActivity {
  readonly clients: readonly Client[];
  readonly flows: readonly Flow[];
  readonly usages: readonly ApiUsage[];
  /** The topics that they used, or got errors for. */
  readonly topics: readonly Topic[];
  readonly joinedGroups: readonly Group[];
  /** The groups that they joined, read in or committed to. */
  readonly groups: readonly Group[];
}

/** The page of one client id or service on all its hosts, or of all the clients on one host. */
export function clientPage(facts: ScopeFacts, subjects: Subjects): DescribePage {
  const { clients, hosts } = subjects;
  const activity = activityOf(facts, clients);
  const { flows, usages, topics, groups } = activity;
  const server = usages[0]?.request.server;
  const clusterId = server ? clusterIdOf(facts.model, server) : null;

  const services = dividedByService(facts, clients);
  const isDivided = services !== null;
  const profiles = profilesOf(facts, clients.slice(0, isDivided ? MAX_PROFILED_OF_SERVICES : MAX_PROFILED_CLIENTS));
  const showsOnlyUnusual = isDivided && !facts.isFull;
  const work = workSections(facts, activity, profiles, flowViewOf(activity, isDivided));

  return {
    title: clientTitle(facts, subjects),
    introduction: say.joined(', ', ...identityOf(facts, clients, profiles), usages.length > 0 && activeTime(facts, usages)),
    caveats: punctuated([...missingBrokerCaveats(facts, hosts, usages), damageCaveat(usages), ...inferredNameCaveats(flows)]),
    sections: [
      ...openingSections(facts, subjects, clusterId, { topics, groups }),
      ...(isDivided ? [serviceSection(facts, services)] : []),
      activitySection(facts, profiles, clients, showsOnlyUnusual),
      ...work,
      requestSection(facts, usages, 'client'),
      destinationSection(facts, usages),
      connectionSection(facts, clients, hosts),
    ],
    related: [...groups.map(groupOption), ...topics.map(topicOption)],
  };
}

const membersOfClients = indexedLookup(
  ({ model }) => [...model.groups.members()],
  ({ firstRequest, lastRequest }) => [firstRequest.client, lastRequest.client],
);

function activityOf(facts: ScopeFacts, clients: readonly Client[]): ClientActivity {
  const flows = flowsAbout(facts, clients);
  const usages = usagesAbout(facts, clients);
  const failures = failuresOfClients(facts, clients);
  const topics = [...new Set([...flows, ...failures].flatMap(({ topic }) => topic ?? []))];

  const joinedGroups = unique(membersOfClients(facts, clients), (member) => groupOfMember(facts.model, member));
  const commits = offsetsAbout(facts, clients);
  const groups = [...new Set([...joinedGroups, ...flows.flatMap((flow) => facts.groupsOf(flow)), ...commits.map(({ group }) => group)])];
  return { clients, flows, usages, topics, joinedGroups, groups };
}

/** The applications behind a client id that many clients share, such as a library's default. Null if the page is not divided. */
function dividedByService({ model }: ScopeFacts, clients: readonly Client[]): ClientService<Client>[] | null {
  const haveOneName = unique(clients, (client) => serviceKey(client.id)).length === 1;
  if (!haveOneName) return null;

  const services = byService(model, clients, (client) => client);
  return services.length > 1 && shouldGroupByService(model, clients.length, MAX_UNDIVIDED_CLIENTS) ? services : null;
}

function profilesOf({ model, options }: ScopeFacts, clients: readonly Client[]): Profiled[] {
  return clients.flatMap((client) => {
    const profile = model.profiles.of(client);
    return profile ? { client, row: profileRow(model, profile, options.packets) } : [];
  });
}

/**
 * Names the host if the client ids are missing or unrelated, the client id if all share one, and otherwise the service. `serviceKey` is the
 * part of a client id that the instances of a service have in common.
 */
function clientTitle({ model }: ScopeFacts, { clients, hosts }: Subjects): Message {
  const where = hosts.length > 2 ? say.pluralize(hosts.length, 'host') : say.list(hosts.map(say.host));
  const [first, ...others] = clients;
  if (!first?.id || others.some(({ id }) => serviceKey(id) !== serviceKey(first.id))) return message`host ${where}`;
  if (others.every(({ id }) => id === first.id)) return message`client ${say.clientId(first.id)} on ${where}`;
  return message`clients ${serviceName([first, ...others], knownIds(model))}`;
}

function activeTime(facts: ScopeFacts, usages: readonly ApiUsage[]): Message {
  const { first, last } = activeSpanOf(usages);
  return message`active ${facts.timeText(first, last)}`;
}

/** A capture at a broker has all requests of the clients on that broker's own host, so they need no caveat. */
function missingBrokerCaveats(facts: ScopeFacts, hosts: readonly string[], usages: readonly ApiUsage[]): Sentences {
  const broker = capturedBroker(facts.model);
  const isAtCapturePoint = broker !== null && hosts.every((host) => broker.servers.some((server) => server.host === host));
  return isAtCapturePoint ? [] : clusterCaveats(facts, usages);
}

function flowViewOf({ clients, flows }: ClientActivity, isDivided: boolean): FlowView {
  const flowsInTopicOrder = [...groupBy(flows, ({ topic }) => topic).values()].flat();
  if (isDivided) return { flows: flowsInTopicOrder, about: 'services' };
  return { flows: flowsInTopicOrder, about: clients.length > 1 ? 'clients' : 'client' };
}

/** The sections about producing, consuming and group membership, as far as the clients do any of that. */
function workSections(facts: ScopeFacts, activity: ClientActivity, profiles: readonly Profiled[], view: FlowView): Section[] {
  const { clients, flows, usages, groups, joinedGroups } = activity;
  const isProducer = flows.some(({ role }) => role === 'producer');
  const isConsumer = flows.some(({ role }) => role === 'consumer');
  const isMember = joinedGroups.length > 0;

  const sections: Section[] = [];
  if (flows.length > 0 || isMember) sections.push(settingSection(facts, profiles, clients));
  if (flows.length === 0) sections.push(noTrafficSection(facts, clients, usages));
  if (isProducer) sections.push(writeSection(facts, 'Writes', view));
  sections.push(lossSection(facts, view));
  if (isConsumer) sections.push(readSection(facts, 'Reads', view), offsetSection(facts, groups, flows, clients));
  sections.push(timestampSection(facts, view));
  if (isMember) sections.push(memberSection(facts, 'Members of its group', joinedGroups));
  return sections;
}

function noTrafficSection({ model }: ScopeFacts, clients: readonly Client[], usages: readonly ApiUsage[]): Section {
  const title = 'Writes and reads';
  if (usages.length === 0) return { title, note: literal('unknown, since none of its requests could be read') };

  const isUnreadable = usages.some(({ request, damaged }) => damaged > 0 && recordApis.has(request.apiKey));
  if (isUnreadable) return { title, note: literal('unknown, since their topics could not be read') };

  const hasRequests = usages.some(({ request }) => recordApis.has(request.apiKey));
  // If there were Produce or Fetch requests but no flows, the section says why the capture may not show the reads.
  return emptySection(title, 'writes or reads', hasRequests ? blindSpotOf(model, 'reads', { clients }) : null);
}
