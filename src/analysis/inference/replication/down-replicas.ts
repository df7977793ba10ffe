import { groupBy, unique } from '../../../base/collections.ts';
import { type Broker, brokerWithId } from '../../entities/brokers/brokers.ts';
import { partitionHistories } from '../../entities/replication/replicas.ts';
import { type Model, memoized } from '../../model/model.ts';
import { brokerOf } from '../brokers/outages/outage.ts';
import { outages } from '../brokers/outages/outages.ts';
import { isSeenAgain } from '../brokers/outages/stop-impact.ts';

/** The brokers of the partitions that have several replicas, and had no leader when they were last listed. */
export const replicasOfOfflinePartitions = memoized((model) => {
  const lastStates = partitionHistories(model).flatMap(({ leaders }) => leaders.at(-1) ?? []);
  const offlineStates = lastStates.filter(({ leader, replicas }) => leader < 0 && replicas.length > 1);
  return new Set(offlineStates.flatMap(({ replicas, server }) => replicas.map((nodeId) => brokerWithId(model, nodeId, server))));
});

const downBrokersByCluster = memoized((model) => {
  const unendedOutages = outages(model).filter((outage) => outage.recoveredAt === null && !isSeenAgain(model, outage));
  const brokers = unique(unendedOutages, (outage) => brokerOf(model, outage)).filter(({ isController }) => !isController);
  return groupBy(brokers, ({ clusterId }) => clusterId);
});

/** Whether the capture shows an outage of another broker of this cluster, but not its end. */
export function isAnotherBrokerDown(model: Model, broker: Broker): boolean {
  const downBrokers = downBrokersByCluster(model).get(broker.clusterId) ?? [];
  return !broker.isController && downBrokers.some((other) => !mayBeSameBroker(broker, other));
}

/** With advertised host names, one broker may appear both as an address without a node id, and as a follower without an address. */
function mayBeSameBroker(one: Broker, other: Broker): boolean {
  const mayHaveAddressOf = (follower: Broker, listener: Broker) => follower.servers.length === 0 && listener.nodeId === null;
  return one === other || mayHaveAddressOf(one, other) || mayHaveAddressOf(other, one);
}
