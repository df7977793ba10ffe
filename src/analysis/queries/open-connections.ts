import { groupBy, type NonEmpty, unique } from '../../base/collections.ts';
import type { OpenConnectionsRow } from '../../contract/open-connections-row.ts';
import type { Client } from '../../request/request-info.ts';
import { type Message, message, messageText, withMessages } from '../../wording/message.ts';
import { connectionCount, countConnections } from '../entities/connection-counts.ts';
import { type Connection, isForKafka, tcpConnections } from '../entities/connections.ts';
import { wouldShowClosing } from '../inference/coverage.ts';
import { type Model, memoized } from '../model/model.ts';
import type { Scope } from '../scope/scope.ts';
import * as say from '../wording/say.ts';
import { byService, type Service, serviceOf } from '../wording/services.ts';
import { hostText } from './host-text.ts';

const LISTED_SERVICES = 10;

/** The services with the most open connections among `connections`. */
export function openConnectionRows(scope: Scope, connections: readonly Connection[] = tcpConnections(scope.model)): OpenConnectionsRow[] {
  const { model } = scope;
  const open = openAtEnd(scope, connections).filter((each) => isChosen(scope, each));
  const { count: total, isLowerBound } = countConnections(open);
  const services = largestFirst(groupBy(open, (each) => ownerKey(model, each))).slice(0, LISTED_SERVICES);
  return services.map((own) => {
    const byHost = groupBy(own, ({ host }) => host);
    const [most = own] = largestFirst(byHost);
    const service = ownerName(model, own);
    const row: OpenConnectionsRow = {
      type: 'openConnections',
      service: messageText(service),
      open: connectionCount(own),
      newlyOpened: connectionCount(own.filter(({ attempts, first }) => attempts > 0 && scope.overlaps(first))),
      hostCount: byHost.size,
      topHost: { client: hostText(most[0].host), clientId: clientOf(model, most[0])?.id ?? null, open: connectionCount(most) },
      total,
      showsCloses: wouldShowClosing(model),
      ...(isLowerBound && { isLowerBound }),
    };
    return withMessages(row, { service });
  });
}

function largestFirst(groups: ReadonlyMap<string, NonEmpty<Connection>>): NonEmpty<Connection>[] {
  const counted = Array.from(groups.values(), (group) => ({ group, count: connectionCount(group) }));
  return counted.sort((one, other) => other.count - one.count).map(({ group }) => group);
}

/** The established connections that had begun, and had not ended, by the end of the selected time. */
function openAtEnd(scope: Scope, connections: readonly Connection[]): Connection[] {
  // A connection whose port was reused has ended, even if the capture missed that.
  const latest = new Map<string, Connection>();
  for (const each of connections) {
    if (each.attempts === 0 || scope.overlaps(each.first, null)) latest.set(`${each.client} ${each.server.address}`, each);
  }
  return [...latest.values()].filter(({ attempts, answer, clientBytes, outcome, ended }) => {
    const isEstablished = attempts === 0 || answer === 'accepted' || clientBytes > 0;
    return isEstablished && (outcome === 'open' || (ended !== null && !scope.overlaps(ended, null)));
  });
}

/** The second leg of a proxied connection is left out. A filter for what requests contain selects all connections of their clients. */
function isChosen(scope: Scope, connection: Connection): boolean {
  const { model, filter, matches } = scope;
  const { stream, server } = connection;
  const client = clientOf(model, connection);
  if (model.network.forwarded.has(stream) || (client === undefined && !isForKafka(model, server))) return false;
  if (filter === null) return true;
  const tookPart = filter.isNetworkOnly || (client !== undefined && matches.clients.has(client));
  return tookPart && scope.span.end !== null && scope.hasOccurrence({ client: connection.client, server: server.address });
}

function clientOf({ network }: Model, { stream }: Connection): Client | undefined {
  return network.byStream.get(stream)?.client;
}

/** The clients of each host on which the capture shows only one service. */
const soleServices = memoized((model) => {
  const byHost = [...groupBy(model.clients.all(), ({ host }) => host)];
  return new Map(byHost.filter(([, clients]) => clients.every((client) => serviceOf(model, client) === serviceOf(model, clients[0]))));
});

/** An idle or encrypted connection has no client id. It may belong to the service on its host, but that is not certain, so it is counted apart. */
function ownerKey(model: Model, connection: Connection): string {
  const client = clientOf(model, connection);
  if (client !== undefined) return `of ${serviceOf(model, client)}`;
  const neighbour = soleServices(model).get(connection.host)?.[0];
  return neighbour === undefined ? 'unknown' : `beside ${serviceOf(model, neighbour)}`;
}

/** The connections have the same {@link ownerKey}. */
function ownerName(model: Model, connections: NonEmpty<Connection>): Message {
  const serviceWith = (clients: readonly Client[]): Service<Client> | undefined => byService(model, clients, (client) => client)[0];
  const owner = serviceWith(connections.flatMap((each) => clientOf(model, each) ?? []));
  if (owner !== undefined) return owner.name;
  const hosts = unique(connections, ({ host }) => host);
  const neighbour = serviceWith(hosts.flatMap((host) => soleServices(model).get(host) ?? []));
  const unknown = message`unknown, on ${say.pluralize(hosts.length, 'host')}`;
  return neighbour === undefined ? unknown : message`${unknown} of ${neighbour.id}`;
}
