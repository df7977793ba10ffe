import { indexed } from '../../../base/collections.ts';
import type { Server } from '../../../origin/server.ts';
import { brokerAt, identifyServers } from '../../entities/brokers.ts';
import type { Cluster } from '../../model/cluster.ts';
import { outages } from './outages.ts';

/**
 * Gives servers the node ids that only their outages reveal, so that a broker is one entity whether it is known by id or by address.
 * Metadata omits a broker that is down. Call this before a query takes any entity from the cluster.
 */
export function withInferredNodeIds(cluster: Cluster): Cluster {
  const revealing = outages(cluster).filter(
    ({ nodeId, servers, seenAt }) => nodeId !== null && servers.includes(seenAt) && brokerAt(cluster, seenAt).nodeId === null,
  );
  const nodeIds = new Map<Server, number>();
  // A server that failed with several nodes is a proxy.
  for (const [server, [{ nodeId }, ...others]] of indexed(revealing, ({ seenAt }) => seenAt))
    if (nodeId !== null && others.every((other) => other.nodeId === nodeId)) nodeIds.set(server, nodeId);
  if (nodeIds.size > 0) identifyServers(cluster, nodeIds);
  return cluster;
}
