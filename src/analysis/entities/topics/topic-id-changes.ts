// A topic's name may appear with one id in the exchange `from`, and with another id in the later exchange `to`.

import { CREATE_TOPICS } from '../../../protocol/schema/api-keys.ts';
import type { Server } from '../../../request/server.ts';
import type { Model } from '../../model/model.ts';
import type { IdChange } from '../../model/topics/topic-ids.ts';
import { brokerAt, isOneCluster } from '../brokers/brokers.ts';

/** Whether a change of id proves that the topic was deleted and created again. */
export function provesNewTopic(model: Model, { from, to, hasOldIdReturned }: IdChange): boolean {
  if (mayBeTwoClusters(model, from.server, to.server) || hasOldIdReturned) return false;

  // With `validateOnly`, CreateTopics returns the id of a topic that it doesn't create.
  return from.apiKey !== CREATE_TOPICS;
}

function mayBeTwoClusters(model: Model, one: Server, other: Server): boolean {
  // Behind a load balancer for several clusters, an address doesn't tell which of them responded.
  const clusterCountAt = (server: Server) => model.bootstraps.clustersAt.get(server)?.ids.length ?? 0;
  if (clusterCountAt(one) > 1 || clusterCountAt(other) > 1) return true;

  // Two clusters may have the same cluster id, such as the default of a container image. So what seems to be one broker on two hosts may
  // be, for example, node 1 of each of two clusters.
  const hasSameClusterAndNodeId = brokerAt(model, one) === brokerAt(model, other);
  if (hasSameClusterAndNodeId) return one.host !== other.host;
  return !isOneCluster(model, one, other);
}
