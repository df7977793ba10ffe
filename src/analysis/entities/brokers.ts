// entities/ resolves the addresses, topic ids and group ids that the model stores. Once for each query, it creates one object for each
// Broker (this file), Topic and Partition (topics.ts) and Group (groups.ts) of each cluster. So `===` means "the same one in the same
// cluster".
//
// It then gives inference, rules and queries the facts of the model with these objects in place of names: flows and partition logs
// (topics.ts), committed offsets (offsets.ts), fetch positions (positions.ts), errors (failures.ts), admin operations (operations.ts) and
// others. The linter keeps rules from resolving a name or an address themselves (tools/*.grit). access.ts says which ACLs and quotas
// were set at a given time.

import { indexed, interned } from '../../base/collections.ts';
import type { Server } from '../../origin/server.ts';
import { type Cluster, derived } from '../model/cluster.ts';
import { serverAt } from './servers.ts';

/** A node of a cluster with all its listeners, or a single server where the capture doesn't show the node. One object for each. */
export interface Broker {
  readonly nodeId: number | null;
  /** Null unless the capture has several clusters. */
  readonly clusterId: string | null;
  /** The listeners that it advertises by address, then its other listeners in the capture. Empty if only its node id is known. */
  readonly servers: readonly Server[];
  /** All its listeners that the capture shows are those of a KRaft controller. */
  readonly isController: boolean;
}

const inferredNodeIds = derived(() => new Map<Server, number>());

/** Gives servers the node ids that inference has found. This discards all entities and other derived values of the query. */
export function identifyServers(cluster: Cluster, nodeIds: ReadonlyMap<Server, number>): void {
  // `derived` caches its values by this object.
  cluster.capture = { ...cluster.capture };
  for (const [server, nodeId] of nodeIds) inferredNodeIds(cluster).set(server, nodeId);
}

function nodeIdAt(cluster: Cluster, server: Server): number | null {
  return cluster.brokers.nodeAt(server) ?? inferredNodeIds(cluster).get(server) ?? null;
}

function newBroker(cluster: Cluster, nodeId: number | null, clusterId: string | null, servers: readonly Server[]): Broker {
  return { nodeId, clusterId, servers, isController: isController(cluster, { servers }) };
}

/** By cluster id and node id. */
const nodes = derived((cluster) => {
  const advertised = Array.from(cluster.brokers.addresses(), (address) => serverAt(cluster, address));
  const servers = new Set([...advertised, ...cluster.directory.all(), ...inferredNodeIds(cluster).keys()]);
  const all = new Map<string | null, Map<number, Broker>>();
  for (const [clusterId, ofCluster] of indexed(servers, (server) => clusterIdOf(cluster, server)))
    for (const [nodeId, own] of indexed(ofCluster, (server) => nodeIdAt(cluster, server)))
      if (nodeId !== null) interned(all, clusterId, () => new Map()).set(nodeId, newBroker(cluster, nodeId, clusterId, own));
  return all;
});

const byServer = derived(() => new Map<Server, Broker>());

/** The broker behind a server. */
export function brokerAt(cluster: Cluster, server: Server): Broker {
  return interned(byServer(cluster), server, () => {
    const nodeId = nodeIdAt(cluster, server);
    return nodeId === null ? newBroker(cluster, null, clusterIdOf(cluster, server), [server]) : brokerWithId(cluster, nodeId, server);
  });
}

/** The broker with a node id, in the cluster of the server that mentioned it. */
export function brokerWithId(cluster: Cluster, nodeId: number, seenAt: Server): Broker {
  const clusterId = clusterIdOf(cluster, seenAt);
  const byId = interned(nodes(cluster), clusterId, () => new Map<number, Broker>());
  return interned(byId, nodeId, () => newBroker(cluster, nodeId, clusterId, []));
}

/** The addresses that one Metadata response advertised for several brokers. */
export function sharedAddressesOf(cluster: Cluster) {
  return Array.from(cluster.bootstraps.sharedAddresses.values(), ({ address, nodeIds, origin }) => {
    return { address, origin, brokers: nodeIds.map((nodeId) => brokerWithId(cluster, nodeId, origin.server)) };
  });
}

/** The log directories that each broker reported as offline. */
export function offlineLogDirsOf(cluster: Cluster) {
  return indexed(cluster.servers.offlineLogDirs.values(), ({ origin }) => brokerAt(cluster, origin.server));
}

/** The brokers whose own configs a server returned. */
export function brokersDescribedAt(cluster: Cluster, server: Server): Broker[] {
  return (cluster.bootstraps.brokersAt.get(server)?.ids ?? []).map(({ id }) => brokerWithId(cluster, Number(id), server));
}

/** Whether a broker advertises this server. False if the broker is only inferred from the requests that the server handled. */
export function isAdvertised({ brokers }: Cluster, server: Server): boolean {
  return brokers.of(server).nodeId !== null;
}

/** Whether a broker advertises this server's port. It may then advertise the server under a name that the capture doesn't resolve. */
export function isAdvertisedPort({ brokers }: Cluster, { port }: Server): boolean {
  return [...brokers.ports()].includes(port);
}

/** How many brokers were advertised. */
export const brokerCount = derived(({ brokers }) => brokers.nodeIds().size);

/** Whether responses listed brokers, but never this one. Metadata leaves out a broker that is down or fenced. */
export function isNeverListed(cluster: Cluster, { nodeId }: Broker): boolean {
  // Of several brokers that advertise one address, only the last is kept.
  const isKnown = brokerCount(cluster) > 0 && sharedAddressesOf(cluster).length === 0;
  return isKnown && !cluster.brokers.nodeIds().has(nodeId);
}

export function hasSeveralClusters({ brokers }: Cluster): boolean {
  return brokers.clusterIds.size > 1;
}

/** False only if the servers are known to be of two clusters. */
export function mayBeOneCluster({ brokers }: Cluster, one: Server, other: Server): boolean {
  return brokers.mayBeOneCluster(one, other);
}

/** True only if the servers are known to be of one cluster. */
export function isOneCluster({ brokers }: Cluster, one: Server, other: Server): boolean {
  return brokers.isOneCluster(one, other);
}

/** The cluster of a server, where a capture has several; else null. */
export function clusterIdOf(cluster: Cluster, server: Server): string | null {
  return hasSeveralClusters(cluster) ? cluster.brokers.clusterOf(server) : null;
}

/** Whether all the listeners of a node that the capture shows are those of a KRaft controller. */
export function isController(cluster: Cluster, { servers }: Pick<Broker, 'servers'>): boolean {
  const isOfController = (server: Server) => cluster.brokers.isListedAsController(server) || cluster.servers.of(server).isController;
  return servers.length > 0 && servers.every(isOfController);
}
