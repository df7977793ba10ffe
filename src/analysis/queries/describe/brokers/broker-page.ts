// A broker's page of `describe`. A usage (`ApiUsage`) holds the counts of the requests of one API that one client sent to one server.

import { groupBy, sumOf } from '../../../../base/collections.ts';
import type { Configured } from '../../../../configs/conclusions/last-values.ts';
import { BROKER, BROKER_LOGGER } from '../../../../protocol/schema/enums.ts';
import { ALL_BROKERS } from '../../../../protocol/schema/special-values.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { DescribePage, Section } from '../../../../wording/description.ts';
import { type Broker, brokerAt } from '../../../entities/brokers/brokers.ts';
import type { ApiUsage } from '../../../model/details/api-usage.ts';
import * as say from '../../../names/say.ts';
import { allConfigsOf } from '../../shared/configs/last-values.ts';
import { closeSection } from '../../shared/connections/close-section.ts';
import { chosenHeaderOnly } from '../../shared/connections/header-facts.ts';
import { headerSection } from '../../shared/connections/header-section.ts';
import { openConnectionsSection } from '../../shared/connections/open-connections-section.ts';
import { connectionsAbout, indexedLookup, usagesAbout } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { clientOption, NO_SUBJECTS } from '../../shared/subjects.ts';
import { punctuated } from '../../shared/tables/table.ts';
import { brokerCaveats, inferredNameCaveats } from '../capture/coverage.ts';
import { brokerClientSection } from '../clients/client-sections.ts';
import { brokerConfigSections, configSection, configSectionsByServer } from '../configs/config-sections.ts';
import { loggerSection } from '../configs/logger-section.ts';
import { openingSections } from '../opening-sections.ts';
import { leadershipSection } from '../replication/leadership-section.ts';
import { brokerFollowerSection } from '../replication/replica-sections.ts';
import { requestSection } from '../requests/request-sections.ts';
import { availabilitySection, brokerIntroduction, listenerSection } from './broker-sections.ts';
import { brokerTopicSection, diskSection } from './load-sections.ts';

/** Looks up a broker's usages, including the sums of those that the model dropped at its memory limit. */
const usagesIncludingDropped = indexedLookup(
  ({ serverUsages }) => serverUsages,
  ({ request }, { model }) => [brokerAt(model, request.server)],
);

export function brokerPage(facts: ScopeFacts, broker: Broker): DescribePage {
  const usages = usagesAbout(facts, [broker]);
  const connections = connectionsAbout(facts, [broker]);
  const unreadableConnections = chosenHeaderOnly(facts.scope, connections);
  const clusterBrokers = facts.brokers.clusterMembers.filter(({ clusterId }) => clusterId === broker.clusterId);

  const sections = [
    ...openingSections(facts, { ...NO_SUBJECTS, brokers: [broker] }, broker.clusterId),
    headerSection(facts.scope, facts.style, unreadableConnections),
    // Only for the unreadable connections. How the readable ones were closed is in the section of errors, one of the opening sections.
    closeSection(facts.scope, facts.style.maxRows, unreadableConnections),
    availabilitySection(facts, broker),
    leadershipSection(facts, clusterBrokers, broker),
    brokerTopicSection(facts, broker),
    brokerFollowerSection(facts, broker),
    diskSection(facts, broker),
    listenerSection(facts, broker),
    ...configAndLoggerSections(facts, broker),
    brokerClientSection(facts, usages, connections),
    openConnectionsSection(facts.scope, connections),
    requestSection(facts, usagesIncludingDropped(facts, [broker]), 'broker'),
  ];

  const busiest = busiestClient(usages);
  return {
    title: say.broker(broker),
    introduction: brokerIntroduction(facts, broker),
    caveats: punctuated([...brokerCaveats(facts, broker), ...inferredNameCaveats(facts.brokers.logs.get(broker) ?? [])]),
    // If some traffic can't be read, the sections that say "none were seen" are left out, since they would read as "there were none".
    sections: unreadableConnections.length > 0 ? sections.filter((section) => !saysNoneWereSeen(section)) : sections,
    related: busiest ? [clientOption(busiest)] : [],
  };
}

function saysNoneWereSeen({ absent }: Section): boolean {
  return absent !== undefined;
}

function configAndLoggerSections(facts: ScopeFacts, broker: Broker): Section[] {
  const resourceName = configResourceName(facts, broker);
  // Servers of unknown cluster may describe the same node id without being the same broker.
  const { servers } = facts.model.configs.history;
  const mayBeOfBroker = ({ server }: Configured) =>
    !servers.hasUnknownCluster(server) || broker.servers.length === 0 || broker.servers.includes(server);
  const configsOf = (type: number, name?: string) =>
    name === undefined ? [] : allConfigsOf(facts, type, name, broker.clusterId).filter(mayBeOfBroker);

  const allConfigs = configsOf(BROKER, resourceName);
  const [configs] = allConfigs;
  const [loggers] = configsOf(BROKER_LOGGER, resourceName);
  const [clusterDefaults] = configsOf(BROKER, ALL_BROKERS);

  const sections = allConfigs.length > 1 ? configSectionsByServer(facts, allConfigs) : brokerConfigSections(facts, configs);
  if (clusterDefaults && !configs) sections.push(configSection(facts, clusterDefaults, 'Defaults for all brokers'));
  if (loggers) sections.push(loggerSection(facts, loggers));
  return sections;
}

/** A broker's configs are named by its node id. If that is unknown, they are those that were described at one of its addresses. */
function configResourceName({ model }: ScopeFacts, { nodeId, servers }: Broker): string | undefined {
  if (nodeId !== null) return nodeId.toString();
  return servers.flatMap((server) => model.configs.ofBrokerAt(server)?.name ?? [])[0];
}

/** The client that sent the most requests. */
function busiestClient(usages: readonly ApiUsage[]): Client | undefined {
  const byClient = groupBy(usages, ({ request }) => request.client);
  const totals = Array.from(byClient, ([client, clientUsages]) => ({ client, requests: sumOf(clientUsages, ({ requests }) => requests) }));
  return totals.sort((one, other) => other.requests - one.requests)[0]?.client;
}
