// A client's page of `describe`. A service is the set of clients that are instances of one application. A usage (`ApiUsage`) holds the
// counts of the requests of one API that one client sent to one server.
//
// `serviceKey` looks only at the client id. Several services can have the same key, such as a library's default id. `byService` tells them
// apart by their work, and their common page may then be "divided" by service.

import type { Client } from '../../../../request/request-info.ts';
import type { DescribePage } from '../../../../wording/description.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { hasOneServiceKey, serviceName } from '../../../../wording/service-name.ts';
import { clusterIdOf } from '../../../entities/brokers/brokers.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { capturedBroker } from '../../../inference/capture/captured-broker.ts';
import type { ApiUsage } from '../../../model/details/api-usage.ts';
import * as say from '../../../names/say.ts';
import { byService, type ClientService, knownIds, shouldGroupByService } from '../../../names/services.ts';
import { profileRow } from '../../shared/clients/profiles.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { groupOption, type Subjects, topicOption } from '../../shared/subjects.ts';
import { punctuated } from '../../shared/tables/table.ts';
import { clusterCaveats, damageCaveat, inferredNameCaveats } from '../capture/coverage.ts';
import { connectionSection } from '../connections/connection-section.ts';
import { troubleSections } from '../consumers/progress-sections.ts';
import { openingSections } from '../opening-sections.ts';
import { destinationSection, requestSection } from '../requests/request-sections.ts';
import { activeSpanOf } from './behaviour-sentences.ts';
import { activityOf, trafficViewOf, workSections } from './client-work.ts';
import { activitySection, identityOf, type Profiled } from './profile-sections.ts';
import { serviceSection } from './service-section.ts';

/** A page shows the profiles and settings of at most this many clients. */
const MAX_PROFILED_CLIENTS = 20;
/** The same limit for a page that is divided by service. It is higher because such a page prints only what is unusual in a profile. */
const MAX_PROFILED_CLIENTS_IF_DIVIDED = 200;
/** A page of more clients than this is divided by service, if it has several. */
const MAX_UNDIVIDED_CLIENTS = 5;

/** The page of one client id or service on all its hosts, or of all the clients on one host. */
export function clientPage(facts: ScopeFacts, subjects: Subjects): DescribePage {
  const { clients, hosts } = subjects;
  const activity = activityOf(facts, clients);
  const { traffic, usages, topics, groups } = activity;
  const server = usages[0]?.request.server;
  const clusterId = server ? clusterIdOf(facts.model, server) : null;

  const services = dividedByService(facts, clients);
  const isDivided = services !== null;
  const profiles = profilesOf(facts, clients.slice(0, isDivided ? MAX_PROFILED_CLIENTS_IF_DIVIDED : MAX_PROFILED_CLIENTS));
  const showsOnlyUnusual = isDivided && !facts.isFull;
  const work = workSections(facts, activity, profiles, trafficViewOf(activity, isDivided));

  return {
    title: clientTitle(facts, subjects),
    introduction: say.joined(', ', ...identityOf(facts, clients, profiles), usages.length > 0 && activeTime(facts, usages)),
    caveats: punctuated([...missingBrokerCaveats(facts, hosts, usages), damageCaveat(usages), ...inferredNameCaveats(traffic)]),
    sections: [
      ...troubleSections(facts, groups),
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

/** The applications behind a client id that many clients share, such as a library's default. Null if the page is not divided. */
function dividedByService({ model }: ScopeFacts, clients: readonly Client[]): ClientService<Client>[] | null {
  if (!hasOneServiceKey(clients)) return null;

  const services = byService(model, clients, (client) => client);
  return services.length > 1 && shouldGroupByService(model, clients.length, MAX_UNDIVIDED_CLIENTS) ? services : null;
}

function profilesOf({ model, options }: ScopeFacts, clients: readonly Client[]): Profiled[] {
  return clients.flatMap((client) => {
    const profile = model.profiles.of(client);
    return profile ? { client, profile: profileRow(model, profile, options.packets) } : [];
  });
}

/** Names the host if the client ids are missing or unrelated, the client id if all share one, and otherwise the service. */
function clientTitle({ model }: ScopeFacts, { clients, hosts }: Subjects): Message {
  const where = hosts.length > 2 ? say.pluralize(hosts.length, 'host') : say.list(hosts.map(say.host));
  const [first, ...others] = clients;
  if (!first?.id || !hasOneServiceKey(clients)) return message`host ${where}`;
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
