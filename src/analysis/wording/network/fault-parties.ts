import { groupBy, unique } from '../../../base/collections.ts';
import type { TcpSide } from '../../../pipeline/tcp/connection-facts.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isKnownBefore } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { type Message, message } from '../../../wording/message.ts';
import { type CapturedConnection, connectionsOf } from '../../entities/connections/connections.ts';
import { trafficOf } from '../../entities/topics/topics.ts';
import { aboutServers } from '../../findings/rule.ts';
import type { PathFault } from '../../inference/network/path-faults.ts';
import { clientsOf, type NetworkPath } from '../../inference/network/paths.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import * as say from '../../names/say.ts';

// Who was affected by a network fault. A fault consists of stalls (long waits of single connections) or of episodes (series of short
// delays), on one or more paths between a client host and a server.

/** Names for one end of a fault's paths: `short` for the title, and `full`, with client ids and addresses, for the text. */
interface EndNames {
  readonly short: Message;
  readonly full: Message;
}

/** The clients and servers at the two ends of a fault's paths. */
export interface Parties {
  /** The clients that the capture shows to be affected. */
  readonly clients: readonly Client[];
  /** These, and the other clients that were connected over an affected path. They may have been idle, or their packets never arrived. */
  readonly connectedClients: readonly Client[];
  readonly hosts: readonly string[];
  readonly servers: readonly Server[];
  readonly names: Readonly<Record<TcpSide, EndNames>>;
  /** The number of clients, or of hosts if that is larger because requests could not be decoded. */
  readonly clientCount: number;
}

export function partiesOf(model: Model, fault: PathFault): Parties {
  const { kind, stalls, episodes, paths } = fault;
  const hosts = unique(paths, ({ host }) => host);
  const servers = unique(paths, ({ server }) => server);

  // Episodes are measured for a whole path. A cut path blocks all its clients, including those whose connections show no stall.
  const consistsOfEpisodes = stalls.length === 0;
  const affectsWholePaths = consistsOfEpisodes || kind === 'cut';
  const pathClients = affectsWholePaths ? paths.flatMap((path) => clientsDuring(model, path, fault)) : [];
  const delayedClients = new Set(clientsOf(model, [...stalls, ...episodes.flatMap(({ examples }) => examples)]));
  const connectedClients = [...new Set([...pathClients, ...delayedClients])];
  const clients = connectedClients.filter((client) => delayedClients.has(client) || wasActive(model, client, fault));

  const names = { client: clientNames(clients, hosts), server: serverNames(model, servers) };
  return { clients, connectedClients, hosts, servers, names, clientCount: Math.max(clients.length, hosts.length) };
}

const trafficByClient = memoized((model) => groupBy(trafficOf(model), ({ request }) => request.client));

/** Whether a client wrote or read records during a fault. A cut hides that from the capture, so the same time before it counts too. */
function wasActive(model: Model, client: Client, { kind, first, millis }: PathFault): boolean {
  const traffic = trafficByClient(model).get(client) ?? [];
  // A short snapshot length hides the records of Produce requests.
  const hasUnreadRecords = traffic.every(({ bytes }) => bytes === 0) && model.profiles.of(client)?.requests.get(PRODUCE) !== undefined;
  if (hasUnreadRecords) return true;

  const seconds = millis / 1000;
  const start = secondsOf(first);
  const from = kind === 'cut' ? start - seconds : start;
  return traffic.some(({ volume }) => volume.hasAddedWithin(from, start + seconds));
}

/** The clients of a path, except those whose connections on it were all opened after the fault or closed before it. */
function clientsDuring(model: Model, { clients, server }: NetworkPath, fault: PathFault): Client[] {
  return clients.filter((client) => {
    const connections = connectionsOf(model, client).filter((each) => each.server.address === server.address);
    const areConnectionsUnknown = connections.length === 0;
    return areConnectionsUnknown || connections.some((each) => mayBeOpenDuring(each, fault));
  });
}

function mayBeOpenDuring({ synCount, first, ended }: CapturedConnection, fault: PathFault): boolean {
  // The first captured packet is the opening of the connection only if the capture has a SYN.
  const isOpenedAfter = synCount > 0 && elapsed(fault.first, first) > fault.millis;
  const isClosedBefore = isKnownBefore(ended, fault.first);
  return !isOpenedAfter && !isClosedBefore;
}

/** `clients "a" and "b" on 10.0.0.9`, or `host 10.0.0.9`. The path of a client behind a proxy begins at the proxy. */
function clientNames(clients: readonly Client[], hosts: readonly string[]): EndNames {
  const short = say.hostsInBrief(hosts);
  // The snapshot length may have truncated a client id, which is then null.
  const namedClients = clients.filter(({ id }) => id !== null);
  if (namedClients.length === 0) return { short, full: say.hosts(hosts) };

  const isBehindProxy = clients.some(({ host }) => !hosts.includes(host));
  const place = hosts.length === 1 ? say.list(hosts.map(say.host)) : short;
  return { short, full: message`${say.clientIds(namedClients)} ${isBehindProxy ? 'via' : 'on'} ${place}` };
}

function serverNames(model: Model, servers: readonly Server[]): EndNames {
  const [first, ...others] = servers as [Server, ...Server[]];
  if (others.length === 0) return { short: say.listener(model, first, 'short'), full: say.listener(model, first) };

  const { brokers } = aboutServers(model, servers);
  if (brokers.some(({ nodeId }) => nodeId === null)) {
    return { short: say.pluralize(servers.length, 'server'), full: message`servers ${say.list(servers.map(say.server))}` };
  }

  const full = say.brokers(brokers);
  return { short: brokers.length > 2 ? say.pluralize(brokers.length, 'broker') : full, full };
}

/** The sender's and the receiver's names. */
export function fromAndTo({ names }: Parties, sender: TcpSide | null | undefined): [from: EndNames, to: EndNames] {
  return sender === 'server' ? [names.server, names.client] : [names.client, names.server];
}
