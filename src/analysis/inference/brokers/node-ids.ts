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
  const revealingOutages = outages(model).filter(
    ({ nodeId, servers, observedServer: seenAt }) => nodeId !== null && servers.includes(seenAt) && brokerAt(model, seenAt).nodeId === null,
  );

  const nodeIds = new Map<Server, number>();
  for (const [server, outagesOfServer] of groupBy(revealingOutages, (outage) => outage.observedServer)) {
    const { nodeId } = outagesOfServer[0];
    // A server that failed together with different nodes is a proxy.
    const isProxy = outagesOfServer.some((outage) => outage.nodeId !== nodeId) || model.brokers.isOfSeveralNodes(server);
    if (nodeId !== null && !isProxy) nodeIds.set(server, nodeId);
  }

  if (nodeIds.size > 0) identifyServers(model, nodeIds);
  return model;
}
