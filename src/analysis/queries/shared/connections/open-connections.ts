import { groupBy, maxBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import type { OpenConnectionsRow } from '../../../../contract/open-connections-row.ts';
import type { Client } from '../../../../request/request-info.ts';
import { type Message, message, messageText, withMessages } from '../../../../wording/message.ts';
import { isExpectedToBeKafka } from '../../../entities/brokers/kafka-servers.ts';
import { connectionCount, countConnections } from '../../../entities/connections/connection-counts.ts';
import { type CapturedConnection, tcpConnections } from '../../../entities/connections/connections.ts';
import { wouldShowClosing } from '../../../inference/capture/tcp-coverage.ts';
import { type Model, memoized } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { byService, type ClientService, serviceKeyOfClient } from '../../../names/services.ts';
import type { Scope } from '../../../scope/scope.ts';
import { largestFirst } from '../largest-first.ts';
import { hostText } from '../tables/host-text.ts';

const LISTED_SERVICES = 10;

/** The services with the most open connections among `connections`. A service is all the clients of one application. */
export function openConnectionRows(
  scope: Scope,
  connections: readonly CapturedConnection[] = tcpConnections(scope.model),
): OpenConnectionsRow[] {
  const { model } = scope;
  const openConnections = openAtEnd(scope, connections).filter((each) => isKafkaClient(model, each) && matchesFilter(scope, each));
  const { count: total, isLowerBound } = countConnections(openConnections);
  const byOwner = groupBy(openConnections, (each) => ownerKey(model, each));
  const largestOwners = largestFirst([...byOwner.values()], (group) => connectionCount(group)).slice(0, LISTED_SERVICES);

  return largestOwners.map((serviceConnections) => {
    const byHost = groupBy(serviceConnections, ({ host }) => host);
    const service = ownerName(model, serviceConnections);
    const row: OpenConnectionsRow = {
      type: 'openConnections',
      service: messageText(service),
      open: connectionCount(serviceConnections),
      newlyOpened: connectionCount(serviceConnections.filter(({ synCount, first }) => synCount > 0 && scope.isInWindow(first))),
      hostCount: byHost.size,
      topHost: topHostOf(model, byHost),
      total,
      showsCloses: wouldShowClosing(model),
      ...(isLowerBound && { isLowerBound }),
    };
    return withMessages(row, { service });
  });
}

/** The host with the most connections. */
function topHostOf(model: Model, byHost: ReadonlyMap<string, NonEmpty<CapturedConnection>>): OpenConnectionsRow['topHost'] {
  const hosts = Array.from(byHost.values(), (connections) => ({ sample: connections[0], open: connectionCount(connections) }));
  const { sample, open } = maxBy(hosts, (host) => host.open);
  return { client: hostText(sample.host), clientId: clientOf(model, sample)?.id ?? null, open };
}

/** The established connections that had begun, and had not ended, by the end of the selected time. */
function openAtEnd(scope: Scope, connections: readonly CapturedConnection[]): CapturedConnection[] {
  // Only the latest connection between two endpoints can be open. The earlier ones have ended, even if the capture missed their close.
  const latestByEndpoints = new Map<string, CapturedConnection>();
  for (const connection of connections) {
    const hasBegun = predatesCapture(connection) || scope.isBeforeWindowEnd(connection.first);
    if (hasBegun) latestByEndpoints.set(`${connection.client} ${connection.server.address}`, connection);
  }

  return [...latestByEndpoints.values()].filter((connection) => {
    const { answer, clientBytes, outcome, ended } = connection;
    const isEstablished = predatesCapture(connection) || answer === 'accepted' || clientBytes > 0;
    const endsAfterWindow = ended !== null && !scope.isBeforeWindowEnd(ended);
    return isEstablished && (outcome === 'open' || endsAfterWindow);
  });
}

/** The capture has no SYN of such a connection. */
function predatesCapture({ synCount }: CapturedConnection): boolean {
  return synCount === 0;
}

/** False for other protocols. Also false for a proxy's connection to the broker, since the client's connection to the proxy is counted. */
function isKafkaClient(model: Model, connection: CapturedConnection): boolean {
  if (model.network.forwarded.has(connection.stream)) return false;
  return clientOf(model, connection) !== undefined || isExpectedToBeKafka(model, connection.server);
}

/** A filter on the contents of requests selects all connections of the clients that sent a matching one. */
function matchesFilter(scope: Scope, connection: CapturedConnection): boolean {
  const { model, filter, matches } = scope;
  if (filter === null) return true;

  const client = clientOf(model, connection);
  const hasMatchingClient = client !== undefined && matches.clients.has(client);
  if (!filter.isNetworkOnly && !hasMatchingClient) return false;

  const isWindowEmpty = scope.span.end === null;
  return !isWindowEmpty && scope.selectsNetworkEvent({ client: connection.client, server: connection.server.address });
}

function clientOf({ network }: Model, { stream }: CapturedConnection): Client | undefined {
  return network.byStream.get(stream)?.client;
}

/** The clients of each host on which the capture shows only one service. */
const singleServiceHosts = memoized((model) => {
  const byHost = [...groupBy(model.clients.all(), ({ host }) => host)];
  return new Map(
    byHost.filter(([, clients]) => clients.every((client) => serviceKeyOfClient(model, client) === serviceKeyOfClient(model, clients[0]))),
  );
});

/**
 * The key by which connections are grouped into rows. An idle or encrypted connection has no client id. It may belong to the only service
 * on its host, but that is not certain, so it is counted apart from that service.
 */
function ownerKey(model: Model, connection: CapturedConnection): string {
  const client = clientOf(model, connection);
  if (client !== undefined) return `service ${serviceKeyOfClient(model, client)}`;

  const clientOnSameHost = singleServiceHosts(model).get(connection.host)?.[0];
  return clientOnSameHost === undefined ? 'unknown' : `unknown on a host of ${serviceKeyOfClient(model, clientOnSameHost)}`;
}

/** Names the owner of connections with the same {@link ownerKey}: a service, or `unknown, on 3 hosts of cart-*`. */
function ownerName(model: Model, connections: NonEmpty<CapturedConnection>): Message {
  const serviceWith = (clients: readonly Client[]): ClientService<Client> | undefined => byService(model, clients, (client) => client)[0];
  const owner = serviceWith(connections.flatMap((each) => clientOf(model, each) ?? []));
  if (owner !== undefined) return owner.name;

  const hosts = unique(connections, ({ host }) => host);
  const serviceOnHosts = serviceWith(hosts.flatMap((host) => singleServiceHosts(model).get(host) ?? []));
  const unknown = message`unknown, on ${say.pluralize(hosts.length, 'host')}`;
  return serviceOnHosts === undefined ? unknown : message`${unknown} of ${serviceOnHosts.id}`;
}
