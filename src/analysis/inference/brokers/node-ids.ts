import { groupBy } from '../../../base/collections.ts';
import type { Server } from '../../../request/server.ts';
import { brokerAt, identifyServers } from '../../entities/brokers/brokers.ts';
import type { Model } from '../../model/model.ts';
import { outages } from './outages/outages.ts';

/**
 * Updates the model with the node ids that only outages reveal, and returns it. Metadata omits a broker that is down, so an address may
 * have no node id. But if it went down just as node 2 stopped replicating, it belongs to node 2.
 *
 * Call this before a query looks up any broker, or the address and the node id would yield two different brokers.
 */
export function withInferredNodeIds(model: Model): Model {
  const revealingOutages = outages(model).filter(
    ({ nodeId, servers, observedServer }) =>
      nodeId !== null && servers.includes(observedServer) && brokerAt(model, observedServer).nodeId === null,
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
