import { hasKafkaPort, hostOf, isLoopback, portOf } from '../../printed/address.ts';
import { grouped, indexed, type NonEmpty, sumOf } from '../../printed/grouped.ts';
import type { Message } from '../../printed/message.ts';
import type { Losses } from '../../printed/records.ts';
import type { ConnectionFacts, Side } from '../../tcp/connection-facts.ts';
import { elapsed, isAfter, spanOf } from '../instants.ts';
import type { Origin } from '../model/clients.ts';
import { type Cluster, derived } from '../model/cluster.ts';
import type { Finding } from './rule.ts';
import * as say from './say.ts';

/** SSH, HTTP and HTTPS. */
const FOREIGN_PORTS = ['22', '80', '443'];

export const pathFacts = derived(({ connections }) => connections.watched.paths());

/** Endpoints that the protocol or a SYN shows to be servers, or that have several peers. */
const knownServers = derived((cluster) => {
  const all = pathFacts(cluster);
  const guessed = indexed(
    all.filter(({ isServerCertain, connections }) => !isServerCertain && connections === 1),
    ({ client }) => client,
  );
  const byServer = indexed(all, ({ server }) => server);
  return new Set([
    ...cluster.servers.byAddress.keys(),
    ...[...byServer].flatMap(([server, [one, other]]) => (one.isServerCertain || one.connections > 1 || other ? server : [])),
    // A client may use one port for several servers.
    ...[...guessed].flatMap(([client, group]) => (group.length > 1 && !group.some(({ server }) => isUsualServer(server)) ? client : [])),
  ]);
});

function isUsualServer(endpoint: string): boolean {
  return hasKafkaPort(endpoint) || hasForeignPort(endpoint);
}

export function hasForeignPort(endpoint: string): boolean {
  return FOREIGN_PORTS.includes(portOf(endpoint));
}

/** Whether the ports of a connection without a handshake suggested the wrong side as the server. */
export function isReversed(cluster: Cluster, { client, server }: Pick<ConnectionFacts, 'client' | 'server'>): boolean {
  const known = knownServers(cluster);
  return known.has(client) && !known.has(server);
}

export function oriented<Ends extends Pick<ConnectionFacts, 'client' | 'server'>>(cluster: Cluster, ends: Ends): Ends {
  return isReversed(cluster, ends) ? { ...ends, client: ends.server, server: ends.client } : ends;
}

export function otherSide<Other>(side: Side | Other): Side | Other {
  return side === 'client' ? 'server' : side === 'server' ? 'client' : side;
}

/** The TCP connections, in the order in which they began. */
export const tcpConnections = derived((cluster): ConnectionFacts[] =>
  cluster.connections.watched.facts().flatMap((facts) => {
    if (facts.attempts > 0) return facts;
    const { client: server, server: client, clientBytes: serverBytes, serverBytes: clientBytes, endedBy } = facts;
    const turned = isReversed(cluster, facts) ? { ...facts, client, server, clientBytes, serverBytes, endedBy: otherSide(endedBy) } : facts;
    return carriesKafka(cluster, turned.server) ? turned : [];
  }),
);

/** What the capture lacks, without the bytes that the network dropped. */
export const captureLosses = derived((cluster): Losses => {
  const { 'tcp-gap': gaps, ...others } = cluster.capture.record?.lost ?? {};
  const dropped = sumOf(tcpConnections(cluster), ({ droppedBytes }) => droppedBytes);
  return gaps === undefined || (dropped > 0 && dropped >= gaps.bytes)
    ? others
    : { ...others, 'tcp-gap': { ...gaps, bytes: gaps.bytes - dropped } };
});

const byEndpoints = derived((cluster) => indexed(tcpConnections(cluster), ({ client, server }) => `${client} ${server}`));

/** The connection of a request: a port may be used again. */
export function connectionOf(cluster: Cluster, { endpoint, server, first }: Origin): ConnectionFacts | undefined {
  return byEndpoints(cluster)
    .get(`${endpoint} ${server}`)
    ?.findLast((connection) => !isAfter(connection.first, first));
}

export function speaksPlaintextKafka({ servers }: Cluster, server: string): boolean {
  return servers.byAddress.get(server)?.isPlaintext === true;
}

const kafkaPortsAndHosts = derived(({ servers, brokers }) => {
  const addresses = [...servers.byAddress.values()].filter(({ apis }) => apis.size > 0).map(({ address }) => address);
  return new Set([...addresses.map(portOf), ...brokers.ports(), ...addresses.map(hostOf).filter((host) => !isLoopback(host))]);
});

/**
 * Whether clients expected Kafka at an address: it shares its port or its host with a listener. A capture of a whole host has databases and web servers
 * too; one without any Kafka was taken for the sake of what it does have.
 */
export function isForKafka(cluster: Cluster, server: string): boolean {
  const known = kafkaPortsAndHosts(cluster);
  if (hasForeignPort(server)) return carriesKafka(cluster, server);
  return known.size === 0 || known.has(portOf(server)) || known.has(hostOf(server));
}

const kafkaServers = derived((cluster) => {
  const { connections, servers } = cluster;
  const serverOf = (ends: Pick<ConnectionFacts, 'client' | 'server'>) => oriented(cluster, ends).server;
  const all = pathFacts(cluster).map(serverOf);
  const encrypted = new Set([...connections.tls.values()].flatMap(({ facts }) => (facts.reason === 'not-kafka' ? [] : serverOf(facts))));
  const known = kafkaPortsAndHosts(cluster);
  const isListener = (server: string) =>
    hasKafkaPort(server) || known.has(portOf(server)) || (encrypted.has(server) && (known.size === 0 || known.has(hostOf(server))));
  const likely = [...servers.byAddress.keys(), ...all.filter((server) => !hasForeignPort(server) && isListener(server))];
  return new Set(likely.length > 0 ? likely : all.filter((server) => portOf(server) !== '22'));
});

/** Whether the traffic of a server is Kafka, or may be though it can't be read. Kafka behind port 443 counts if there is no other. */
export function carriesKafka(cluster: Cluster, server: string): boolean {
  return kafkaServers(cluster).has(server);
}

export function isTls(bytes: Uint8Array): boolean {
  return (bytes[0] === 21 || bytes[0] === 22) && bytes[1] === 3 && (bytes[2] as number) <= 4;
}

export function beginsWith(bytes: Uint8Array, text: string): boolean {
  return [...text].every((character, index) => bytes[index] === character.charCodeAt(0));
}

export function isProxyHeader(bytes: Uint8Array): boolean {
  return beginsWith(bytes, 'PROXY ') || beginsWith(bytes, '\r\n\r\n\0\r\nQUIT\n');
}

/** Whether the server closed a connection without a byte, after the client began it in a certain way. */
export function closedAt(begins: (bytes: Uint8Array) => boolean, { clientBegins, serverBytes, endedBy }: ConnectionFacts): boolean {
  return serverBytes === 0 && endedBy === 'server' && begins(clientBegins);
}

/** A SYN that was sent again and got no reply. In a capture of one direction the client goes on to speak. */
export function isIgnored({ answer, attempts, clientBytes }: ConnectionFacts): boolean {
  return answer === null && attempts > 1 && clientBytes === 0;
}

/** The connections of one server in a sentence. */
export interface ConnectionWords {
  readonly server: Message;
  readonly clients: Message;
  /** `3 connections` */
  readonly some: Message;
}

/** One finding for each server that has such connections. They count as failed unless `describe` says otherwise. */
export function perServer(
  connections: readonly ConnectionFacts[],
  describe: (words: ConnectionWords, group: NonEmpty<ConnectionFacts>) => Pick<Finding, 'message'> & Partial<Finding>,
): Finding[] {
  return grouped(connections, ({ server }) => server).map((group) => {
    const [{ client, server }] = group;
    const clients = say.listed(group.map((each) => say.host(each.client)));
    const span = spanOf(group.map(({ first }) => first));
    return {
      count: group.length,
      ...span,
      client,
      server,
      see: ['trace', '--server', server, '--client', hostOf(client)],
      harm: { kind: 'blocked', clients: new Set(group.map((each) => hostOf(each.client))).size, millis: elapsed(span.first, span.last) },
      ...describe({ server: say.endpoint(server), clients, some: say.counted(group.length, 'connection') }, group),
    };
  });
}
