import { hostOf } from '../../base/text/endpoint.ts';
import type { Filter } from '../../filters/filter.ts';
import { BROKER, GROUP, TOPIC } from '../../protocol/schema/enums.ts';
import { type Broker, brokerAt } from '../entities/brokers/brokers.ts';
import { serverAt } from '../entities/brokers/servers.ts';
import { trafficOf } from '../entities/topics/topics.ts';
import type { Finding } from '../findings/rule.ts';
import { Names, relatedNames, statedNames } from './names.ts';
import type { Scope } from './scope.ts';

/** The clients, servers, resources, config keys and errors by which a finding is compared with the filter. */
export interface ComparedNames {
  /** The names that the finding is explicitly about. Only these can cause a mismatch: `--topic a` excludes a finding about topic b. */
  readonly stated: Names;
  /** The stated names, and others that are connected with the finding. Any of these can cause a match. */
  readonly related: Names;
  /** What took part in the exchanges that the filter matched. */
  readonly inExchanges: Names;
}

export function comparedNames(finding: Finding, inExchanges: Names, scope: Scope): ComparedNames {
  const related = relatedNames(finding);
  addBrokerAliases(related, finding.about.brokers ?? [], scope);
  addNatAliases(related, scope);
  return { stated: statedNames(finding), related, inExchanges };
}

/** A filter may name a broker by its node id or by any of its listeners. */
function addBrokerAliases(names: Names, statedBrokers: readonly Broker[], { model }: Scope): void {
  const brokersOfServers = [...names.servers].map((server) => brokerAt(model, server));
  for (const { nodeId } of brokersOfServers) {
    if (nodeId !== null) names.ofType(BROKER).add(String(nodeId));
  }
  for (const broker of [...brokersOfServers, ...statedBrokers]) {
    for (const server of broker.servers) names.servers.add(server);
  }
}

/** A connection through NAT may be captured twice. Findings have the addresses of the original, but the filter matched the duplicate. */
function addNatAliases(names: Names, { model, matches }: Scope): void {
  for (const { duplicate, original } of matches.duplicateConnections.values()) {
    const hasOriginalServer = names.servers.has(serverAt(model, original.server, original.stream));
    if (hasOriginalServer) names.servers.add(serverAt(model, duplicate.server));

    const hasOriginalClient = names.clientAddresses.has(original.client) || names.clientAddresses.has(hostOf(original.client));
    if (hasOriginalClient) names.clientAddresses.add(duplicate.client);
  }
}

/** The clients, servers, topics and groups of the matching exchanges. */
export function namesInMatchingExchanges(scope: Scope, filter: Filter): Names {
  const { matches, model } = scope;
  const names = new Names();
  for (const { id, host } of matches.clients.keys()) {
    names.clientIds.add(id);
    names.clientAddresses.add(host);
  }
  for (const server of matches.servers.keys()) names.servers.add(server);
  for (const topic of matches.topics.keys()) names.ofType(TOPIC).add(model.topics.name(topic));
  for (const group of matches.groups.values()) names.ofType(GROUP).add(group);

  // A Fetch names no group, so add the groups for which the matching clients read.
  for (const { request, group } of trafficOf(model))
    if (group !== null && matches.clients.has(request.client)) names.ofType(GROUP).add(group.id);

  if (filter.isNetworkOnly) addMatchingConnections(names, scope);
  return names;
}

/** A filter that tests only addresses and times also matches connections without an exchange. */
function addMatchingConnections(names: Names, scope: Scope): void {
  const { model } = scope;
  for (const connection of model.connections.watched.facts()) {
    if (!scope.selectsNetworkEvent(connection)) continue;
    names.clientAddresses.add(hostOf(connection.client));
    names.servers.add(serverAt(model, connection.server, connection.stream));
  }
}

export function intersects<Item>(one: ReadonlySet<Item>, other: ReadonlySet<Item>): boolean {
  return some(one, (item) => other.has(item));
}

export function some<Item>(items: Iterable<Item>, test: (item: Item) => boolean): boolean {
  for (const item of items) if (test(item)) return true;
  return false;
}
