// Decides which brokers the capture shows. A capture on a broker's host has the requests of all clients to that broker, and a capture on a
// client's host has that client's requests to all brokers. Most packets don't say where they were captured, so this is
// inferred from the hosts.

import { groupBy, unique } from '../../../base/collections.ts';
import { isLoopback } from '../../../contract/address.ts';
import type { Server } from '../../../request/server.ts';
import { type Broker, brokerAt, brokerCount, clusterSize, sharedAddressesOf } from '../../entities/brokers/brokers.ts';
import { tcpConnections } from '../../entities/connections/connections.ts';
import { committedOffsetsOf } from '../../entities/consumers/offsets.ts';
import { logsOf, trafficOf } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { brokersUsedByClients, capturedBroker, capturedBrokerWithoutMetadata, hasSeveralHosts } from './captured-broker.ts';

export interface Coverage {
  /**
   * - `all`: a captured client's requests would be seen at every broker.
   * - `some`: brokers are missing.
   * - `unknown`: brokers may be missing, as when no Metadata response lists them.
   */
  readonly brokers: 'all' | 'some' | 'unknown';
  /**
   * Whether the capture has all requests of its one client host, as if it was taken there. It is `maybe` if that host used one broker's
   * host, and nothing shows whether there are other brokers or at which end the capture was taken.
   */
  readonly atClient: 'yes' | 'maybe' | 'no';
  /** The captured brokers, if others are missing, or if there is only one and the cluster's size is unknown. Otherwise empty. */
  readonly partOfCluster: readonly Broker[];
}

const ALL_BROKERS: Coverage = { brokers: 'all', atClient: 'no', partOfCluster: [] };
const AT_CLIENT: Coverage = { ...ALL_BROKERS, atClient: 'yes' };
const UNKNOWN: Coverage = { brokers: 'unknown', atClient: 'no', partOfCluster: [] };

export const coverageOf = memoized((model): Coverage => {
  const localBroker = capturedBroker(model) ?? capturedBrokerWithoutMetadata(model);
  if (localBroker !== null) return { ...UNKNOWN, brokers: 'some', partOfCluster: [localBroker] };
  if (onlyClientHost(model) !== null) return coverageOfOneClientHost(model);

  const size = clusterSize(model);
  const captured = brokersWithClients(model);
  if (size !== null && captured.length >= size) return ALL_BROKERS;
  // An address that several brokers advertise doesn't show which of them responded.
  if (sharedAddressesOf(model).length > 0) return UNKNOWN;

  // A broker that only refuses connections, or has only encrypted ones, was captured too.
  const contacted = unique(tcpConnections(model), ({ broker }) => broker).filter(({ nodeId }) => nodeId !== null);
  const partOfCluster = [...new Set([...captured, ...contacted])].filter(({ isController }) => !isController);
  if (partOfCluster.length < brokerCount(model)) return { ...UNKNOWN, brokers: 'some', partOfCluster };
  return size === null && partOfCluster.length === 1 ? { ...UNKNOWN, partOfCluster } : UNKNOWN;
});

/** Whether the capture would show a client's requests to any broker. */
export function showsAllBrokers(model: Model): boolean {
  return coverageOf(model).brokers === 'all';
}

/** Whether some brokers are known to be missing. */
export function lacksBrokers(model: Model): boolean {
  return coverageOf(model).brokers === 'some';
}

/** Whether the capture would show the requests of every client to every broker. */
export function showsAllWrites(model: Model): boolean {
  return showsAllBrokers(model) && coverageOf(model).atClient === 'no';
}

/** Requests to one broker host look the same at that host as at the client's, so other brokers may then be missing. */
function coverageOfOneClientHost(model: Model): Coverage {
  // A follower also reaches several brokers, but a capture on its host lacks the requests that applications send to them.
  const hasFollower = [...model.clients.all()].some(({ nodeId }) => nodeId !== null);
  if (hasFollower) return UNKNOWN;

  const brokerHosts = unique(model.servers.paths(), ({ server }) => server.host);
  const brokers = unique(model.servers.paths(), ({ server }) => brokerAt(model, server));
  if (brokerHosts.length > 1) return AT_CLIENT;

  const size = clusterSize(model);
  if (size !== null) return brokers.length >= size ? AT_CLIENT : UNKNOWN;
  // A redirect has named a leader on another host.
  if (brokerCount(model) > 0) return UNKNOWN;

  // `tcpdump -i any` records the direction of each packet.
  const servers = model.servers.paths().map(({ server }) => model.servers.of(server));
  if (servers.some(({ isOnCapturingHost }) => isOnCapturingHost)) return UNKNOWN;
  return { ...UNKNOWN, atClient: servers.some(({ isOnCapturingHost }) => isOnCapturingHost === false) ? 'yes' : 'maybe' };
}

/** Whether the capture is known to have all requests of a captured client. Only then does a missing request prove that none was sent. */
export function showsAllRequests(model: Model): boolean {
  return showsAllBrokers(model) || coverageOf(model).atClient === 'yes';
}

/** The brokers that got requests of applications. A capture at one broker also has that broker's own requests to the others. */
function brokersWithClients(model: Model): Broker[] {
  const paths = model.servers.paths();
  const brokerHosts = new Set(paths.map(({ server }) => server.host));
  const applicationPaths = paths.filter(({ host }) => isLoopback(host) || !brokerHosts.has(host));

  const requests = [...applicationPaths, ...Array.from(model.groups.members(), ({ lastRequest }) => lastRequest)];
  const brokers = new Set([...brokersUsedByClients(model), ...requests.map(({ server }) => brokerAt(model, server))]);
  return [...brokers].filter(({ isController }) => !isController);
}

/** The host of all clients, on which the capture was probably taken; null if clients have several hosts, or a loopback address. */
export const onlyClientHost = memoized((model): string | null => {
  const [host, ...others] = unique(model.servers.paths(), (path) => path.host);
  return host === undefined || others.length > 0 || isLoopback(host) ? null : host;
});

/** Whether the capture was taken on the host of this server, and so would show every client of it. */
export function isCapturedAtServer(model: Model, server: Server): boolean {
  return server.isLoopback || hostsWithSeveralClientHosts(model).has(server.host);
}

/** The server hosts that got writes, fetches or a group's requests from more than one client host. */
const hostsWithSeveralClientHosts = memoized((model) => {
  const requests = [
    ...trafficOf(model).map(({ request }) => request),
    // That is one request for each client and topic, although the topic's partitions may have different leaders.
    ...[...logsOf(model).values()].flatMap(({ lastProduce }) => lastProduce ?? []),
    ...[...model.groups.members()].flatMap(({ request: firstRequest, lastRequest }) => [firstRequest, lastRequest]),
    ...committedOffsetsOf(model).flatMap(({ lastCommit }) => lastCommit ?? []),
  ];

  const serverHosts = new Set<string>();
  for (const [serverHost, requestsToHost] of groupBy(requests, ({ server }) => server.host)) {
    if (hasSeveralHosts(requestsToHost.map(({ client }) => client))) serverHosts.add(serverHost);
  }
  return serverHosts;
});
