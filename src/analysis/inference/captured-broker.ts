import { groupBy, unique } from '../../base/collections.ts';
import { isLoopback } from '../../contract/address.ts';
import { type Broker, brokerAt, brokerCount, hasSeveralClusters, sharedAddressesOf } from '../entities/brokers.ts';
import { flowsOf } from '../entities/topics.ts';
import { type Model, memoized } from '../model/model.ts';
import { type NetworkPath, paths } from './network/paths.ts';

// Finds the broker on whose host the capture was taken. A path is the traffic from one client `host` to one `server`.

/**
 * The broker on whose host the capture was taken: all traffic goes to or from that host, and several other hosts connect to it. Null if
 * there is no such broker, if the cluster has only one broker, or if the command doesn't analyse TCP.
 */
export const capturedBroker = memoized((model): Broker | null => {
  if (brokerCount(model) < 2 || hasSeveralClusters(model) || sharedAddressesOf(model).length > 0) return null;

  const allPaths = [...paths(model).values()];
  const captureHost = serverHostOfCapture(allPaths);
  return captureHost === null ? null : soleBroker(brokersUsedOn(model, captureHost, allPaths));
});

/** The host to which several other hosts connect, provided that it is an end of every path. */
function serverHostOfCapture(allPaths: readonly NetworkPath[]): string | null {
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
function brokersUsedOn(model: Model, host: string, allPaths: readonly NetworkPath[]): Broker[] {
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
  const hasFollowers = flowsOf(model).some(({ role }) => role === 'follower');
  if (!hasFollowers) return null;

  const usedLogs = model.traffic.logs().filter(({ recordsProduced, bytesConsumed }) => recordsProduced !== null || bytesConsumed !== null);
  const leader = soleBroker(unique(usedLogs, ({ server }) => brokerAt(model, server)));
  if (leader === null) return null;

  // A loopback address does not identify the leader, because all brokers on a machine share it.
  const leaderHosts = new Set(leader.servers.map(({ host }) => host).filter((host) => !isLoopback(host)));

  // A capture on the leader's host shows traffic to other brokers only if that host is one of its ends.
  const pathsToOthers = [...paths(model).values()].filter(({ server }) => brokerAt(model, server) !== leader);
  const touchesLeaderHost = ({ host, server }: NetworkPath) => leaderHosts.has(host) || leaderHosts.has(server.host);
  return pathsToOthers.every(touchesLeaderHost) ? leader : null;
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

function isBetweenHosts({ host, server }: NetworkPath): boolean {
  return host !== server.host;
}

export function hasSeveralHosts(items: readonly { readonly host: string }[]): boolean {
  return items.some(({ host }) => host !== items[0]?.host);
}

function soleBroker(brokers: readonly Broker[]): Broker | null {
  return brokers.length === 1 ? (brokers[0] ?? null) : null;
}
