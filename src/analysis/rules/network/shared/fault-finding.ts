import { maxOf, sumOf, unique } from '../../../../base/collections.ts';
import type { TcpSide } from '../../../../pipeline/tcp/connection-facts.ts';
import { elapsed, isKnownBefore, spanOf } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { type CapturedConnection, connectionsOf, type TcpStall } from '../../../entities/connections.ts';
import type { Evidence } from '../../../findings/evidence.ts';
import { aboutServers, type Finding, type PartialFinding } from '../../../findings/rule.ts';
import { faultsOf, type PathFault } from '../../../inference/network/path-faults.ts';
import { clientsOf, hasDataWithin, type NetworkPath, pathsTo } from '../../../inference/network/paths.ts';
import type { Model } from '../../../model/model.ts';
import { instantAt, secondsOf } from '../../../model/series.ts';
import * as say from '../../../wording/say.ts';

// Fields and phrases that all findings about network faults share. A fault consists of stalls (long waits of single connections) or of
// episodes (series of short delays), on one or more paths between a client host and a server.

/** Names for one end of a fault's paths: `short` for the title, and `full`, with client ids and addresses, for the text. */
interface EndNames {
  readonly short: Message;
  readonly full: Message;
}

/** The clients and servers at the two ends of a fault's paths. */
export interface Parties {
  readonly clients: readonly Client[];
  readonly hosts: readonly string[];
  readonly servers: readonly Server[];
  readonly names: Readonly<Record<TcpSide, EndNames>>;
  /** The number of clients, or of hosts if that is larger because requests could not be decoded. */
  readonly clientCount: number;
}

/** One finding for each fault of these kinds. `describe` gets the default fields, and the fields that it returns replace them. */
export function perFault(
  model: Model,
  kinds: readonly PathFault['kind'][],
  describe: (fault: PathFault, parties: Parties, fields: ReturnType<typeof faultFields>) => PartialFinding,
): Finding[] {
  return faultsOf(model, ...kinds).map((fault) => {
    const parties = partiesOf(model, fault);
    const fields = faultFields(model, fault, parties);
    return { ...fields, ...describe(fault, parties, fields) };
  });
}

function partiesOf(model: Model, fault: PathFault): Parties {
  const { kind, stalls, paths } = fault;
  const hosts = unique(paths, ({ host }) => host);
  const servers = unique(paths, ({ server }) => server);

  // Episodes are measured for a whole path. A cut path blocks all its clients, including those whose connections show no stall.
  const affectsWholePaths = stalls.length === 0 || kind === 'cut';
  const pathClients = affectsWholePaths ? paths.flatMap((path) => clientsDuring(model, path, fault)) : [];
  const clients = [...new Set([...pathClients, ...clientsOf(model, stalls)])];

  const names = { client: clientNames(clients, hosts), server: serverNames(model, servers) };
  return { clients, hosts, servers, names, clientCount: Math.max(clients.length, hosts.length) };
}

/** The clients of a path, except those whose connections on it were all opened after the fault or closed before it. */
function clientsDuring(model: Model, { clients, server }: NetworkPath, fault: PathFault): Client[] {
  return clients.filter((client) => {
    const connections = connectionsOf(model, client).filter((each) => each.server.address === server.address);
    return connections.length === 0 || connections.some((each) => mayBeOpenDuring(each, fault));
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
  if (brokers.every(({ nodeId }) => nodeId !== null))
    return { short: brokers.length > 2 ? say.pluralize(brokers.length, 'broker') : say.brokers(brokers), full: say.brokers(brokers) };
  return { short: say.pluralize(servers.length, 'server'), full: message`servers ${say.list(servers.map(say.server))}` };
}

/** The sender's and the receiver's names. */
export function fromAndTo({ names }: Parties, sender: TcpSide | null | undefined): [from: EndNames, to: EndNames] {
  return sender === 'server' ? [names.server, names.client] : [names.client, names.server];
}

function faultFields(model: Model, fault: PathFault, { clients, hosts, servers }: Parties) {
  const { stalls, episodes, first, millis, kind } = fault;
  const [{ host, server }] = fault.paths;

  // The fault can explain other findings for as long as its stalls may have lasted. A stall's `presumedMillis` is its longest possible
  // duration: a stall that began 2 s into the fault and may have lasted 8 s extends the fault's effect to 10 s.
  const presumedMillis = maxOf(stalls, (stall) => elapsed(first, stall.first) + stall.presumedMillis);
  // `millis` is the duration that packets prove. It is NaN in a capture without timestamps.
  const effectMillis = Number.isNaN(millis) ? 0 : Math.max(millis, presumedMillis);
  // A finding can become the cause of other findings about its `subjects`. Drops of idle connections may be far apart in time, and must not
  // explain what happens between the drops, so their clients and paths are not subjects.
  const isIntermittent = kind === 'idle-drop' && stalls.length > 1;

  return {
    count: stalls.length + sumOf(episodes, ({ events }) => events),
    first,
    last: spanOf([...stalls, ...episodes]).last,
    until: instantAt(secondsOf(first) + effectMillis / 1000),
    client: stalls[0]?.client ?? host,
    server: stalls[0]?.server ?? server,
    ...(clients[0] && { clientId: clients[0].id }),
    about: { clients, hosts, ...aboutServers(model, servers) },
    evidence: evidenceOf(fault, servers),
    subjects: isIntermittent ? [fault] : [fault, ...clients, ...fault.paths],
  } satisfies Partial<Finding>;
}

/** The trace shows each stall and the first events of each episode, with their packets. */
function evidenceOf({ stalls, episodes }: PathFault, servers: readonly Server[]): Evidence {
  const hosts = unique([...stalls, ...episodes.flatMap(({ examples }) => examples)], ({ host }) => host);
  return { view: 'trace', host: hosts.length === 1 ? hosts[0] : undefined, server: servers.length === 1 ? servers[0] : undefined };
}

/**
 * A sentence about the slowest Produce that overlapped the fault; null if it took less than `minMillis`. Unlike latency, this time counts
 * from the request's first byte.
 */
export function slowestProduce({ network }: Model, fault: PathFault, minMillis: number): Message | null {
  const [slowest] = fault.paths
    .flatMap(({ host, server }) => network.useOf(host, server)?.slowestProduces ?? [])
    .filter(({ request }) => elapsed(fault.first, request.answeredAt) >= 0 && elapsed(fault.first, request.sentAt) <= fault.millis)
    .sort((one, other) => other.millis - one.millis);
  return slowest && slowest.millis >= minMillis
    ? message`Produce took up to ${say.duration(slowest.millis)} including the time to send it`
    : null;
}

/** The paths to other client hosts on which the fault's servers sent data within `millis` after the fault began. */
export function servedMeanwhile(model: Model, fault: PathFault, millis: number): NetworkPath[] {
  const hosts = new Set(fault.paths.map(({ host }) => host));
  return unique(fault.paths, ({ server }) => server)
    .flatMap((server) => pathsTo(model, server))
    .filter((path) => !hosts.has(path.host) && hasDataWithin(path.toClient, fault.first, millis));
}

/** `1 other client host` */
export function otherHosts(others: readonly NetworkPath[]): Message {
  return say.pluralize(unique(others, ({ host }) => host).length, 'other client host');
}

/**
 * Says that other hosts got responses during the fault. Only the first half of the first stall counts, because retransmission backoff makes
 * a stall last up to twice as long as its cause. With retransmissions after 1, 3 and 7 s, a cut of 3.5 s stalls data for 7 s.
 */
export function othersServed(model: Model, fault: PathFault): Message | null {
  const others = servedMeanwhile(model, fault, (fault.stalls[0]?.presumedMillis ?? 0) / 2);
  return others.length === 0 ? null : message`meanwhile ${otherHosts(others)} got responses`;
}

/**
 * `the connection had been idle for 8 s`, with the shortest idle time. An idle period that began before the capture was longer than
 * measured, so it is used only if there is no other.
 */
export function idleBefore({ capture }: Model, stalls: readonly TcpStall[]): Message {
  // These idle periods began after the start of the capture. The margin of a millisecond allows for rounding.
  const fullyMeasured = stalls.filter(({ first, idleMillis }) => elapsed(capture.start, first) - idleMillis > 1);
  const candidates = fullyMeasured.length > 0 ? fullyMeasured : stalls;
  const shortestMillis = candidates.map(({ idleMillis }) => idleMillis).reduce((one, other) => Math.min(one, other));
  const isExact = stalls.length === 1 && fullyMeasured.length === 1;

  const connections = stalls.length === 1 ? 'connection' : say.pluralize(stalls.length, 'connection');
  return message`the ${connections} had been idle for ${say.duration(shortestMillis)}${isExact ? '' : ' or more'}`;
}
