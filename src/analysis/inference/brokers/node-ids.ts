import { groupBy } from '../../../base/collections.ts';
import type { Server } from '../../../request/server.ts';
import { brokerAt, identifyServers } from '../../entities/brokers.ts';
import type { Model } from '../../model/model.ts';
import { outages } from './outages.ts';

/**
 * Gives servers the node ids that only their outages reveal, so that a broker is one entity whether it is known by id or by address.
 * Metadata omits a broker that is down. Call this before a query takes any entity from the cluster.
 */
export function withInferredNodeIds(model: Model): Model {
  const revealing = outages(model).filter(
    ({ nodeId, servers, seenAt }) => nodeId !== null && servers.includes(seenAt) && brokerAt(model, seenAt).nodeId === null,
  );
  const nodeIds = new Map<Server, number>();
  // A server that failed with several nodes is a proxy.
  for (const [server, [{ nodeId }, ...others]] of groupBy(revealing, ({ seenAt }) => seenAt))
    if (nodeId !== null && others.every((other) => other.nodeId === nodeId) && !model.brokers.isOfSeveralNodes(server))
      nodeIds.set(server, nodeId);
  if (nodeIds.size > 0) identifyServers(model, nodeIds);
  return model;
}
