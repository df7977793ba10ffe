import { groupBy, unique } from '../../../base/collections.ts';
import { isLoopback } from '../../../contract/address.ts';
import { type Broker, brokerAt, brokerCount, hasSeveralClusters, sharedAddressesOf } from '../../entities/brokers/brokers.ts';
import { trafficOf } from '../../entities/topics/topics.ts';
import type { HostAndServer } from '../../model/brokers/servers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { paths } from '../network/paths.ts';

// Finds the broker on whose host the capture was taken. A path is the traffic from one client `host` to one `server`.

/**
 * The broker on whose host the capture was taken: all traffic goes to or from that host, and several other hosts connect to it. Null if
 * there is no such broker, or if the cluster has only one broker.
 */
export const capturedBroker = memoized((model): Broker | null => {
  if (brokerCount(model) < 2 || hasSeveralClusters(model) || sharedAddressesOf(model).length > 0) return null;

  const allPaths = capturedPaths(model);
  const captureHost = serverHostOfCapture(allPaths);
  return captureHost === null ? null : soleBroker(brokersUsedOn(model, captureHost, allPaths));
});

/** TCP analysis also finds the paths without a readable request, but not every command has it. */
function capturedPaths(model: Model): HostAndServer[] {
  const tcpPaths = [...paths(model).values()];
  return tcpPaths.length > 0 ? tcpPaths : model.servers.paths();
}

/** The host to which several other hosts connect, provided that it is an end of every path. */
function serverHostOfCapture(allPaths: readonly HostAndServer[]): string | null {
  const byServerHost = groupBy(allPaths.filter(isBetweenHosts), ({ server }) => server.host);
  const pathsFromSeveralClients = [...byServerHost.values()].find(hasSeveralHosts);
  if (pathsFromSeveralClients === undefined) return null;

  const candidate = pathsFromSeveralClients[0].server.host;
  const isOnEveryPath = allPaths.every(({ host, server }) => belongsTo(host, candidate) || belongsTo(server.host, candidate));
  return isOnEveryPath ? candidate : null;
}

/** A host with a real address also owns the loopback addresses in its capture. */
function belongsTo(address: string, captureHost: string): boolean {
  if (address === captureHost) return true;
  return isLoopback(address) && !isLoopback(captureHost);
}

/** The brokers on a host to which clients connect. */
function brokersUsedOn(model: Model, host: string, allPaths: readonly HostAndServer[]): Broker[] {
  const pathsToHost = allPaths.filter(({ server }) => server.host === host);
  // Only clients on other hosts count, except on loopback, where clients and brokers may all have one address.
  const clientPaths = isLoopback(host) ? pathsToHost : pathsToHost.filter(isBetweenHosts);
  const nodes = unique(clientPaths, ({ server }) => brokerAt(model, server));
  return nodes.filter((node) => node.nodeId !== null && !node.isController);
}

/**
 * The only broker that producers and consumers used, if followers show that it has peers, and the capture seems to be from its host.
 * Unlike {@link capturedBroker}, this needs no Metadata, which a short capture of a running cluster often lacks.
 */
export function capturedBrokerWithoutMetadata(model: Model): Broker | null {
  const hasFollowers = trafficOf(model).some(({ role }) => role === 'follower');
  if (!hasFollowers) return null;

  const leader = soleBroker(brokersUsedByClients(model));
  if (leader === null) return null;

  // A loopback address does not identify the leader, because all brokers on a machine share it.
  const leaderHosts = new Set(leader.servers.map(({ host }) => host).filter((host) => !isLoopback(host)));

  // A capture on the leader's host shows traffic to other brokers only if that host is one of its ends.
  const pathsToOthers = capturedPaths(model).filter(({ server }) => brokerAt(model, server) !== leader);
  const touchesLeaderHost = ({ host, server }: HostAndServer) => leaderHosts.has(host) || leaderHosts.has(server.host);
  return pathsToOthers.every(touchesLeaderHost) ? leader : null;
}

/** The brokers that producers wrote to, or consumers read from. */
export function brokersUsedByClients(model: Model): Broker[] {
  const usedLogs = model.traffic.logs().filter(({ recordsProduced, bytesConsumed }) => recordsProduced !== null || bytesConsumed !== null);
  return unique(usedLogs, ({ server }) => brokerAt(model, server));
}

/**
 * The only broker for which the capture has this client's requests, which is the {@link capturedBroker}. Null if the client runs on that
 * broker's host, because its requests to all brokers are then captured.
 */
export function onlyCapturedBrokerFor(model: Model, { host }: { readonly host: string }): Broker | null {
  const broker = capturedBroker(model);
  const isClientOnBrokerHost = broker?.servers.some((server) => server.host === host);
  return isClientOnBrokerHost ? null : broker;
}

function isBetweenHosts({ host, server }: HostAndServer): boolean {
  return host !== server.host;
}

export function hasSeveralHosts(items: readonly { readonly host: string }[]): boolean {
  return items.some(({ host }) => host !== items[0]?.host);
}

function soleBroker(brokers: readonly Broker[]): Broker | null {
  return brokers.length === 1 ? (brokers[0] ?? null) : null;
}
