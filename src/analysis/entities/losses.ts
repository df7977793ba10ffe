import { indexed } from '../../base/collections.ts';
import { isAfter } from '../../origin/instants.ts';
import type { Origin } from '../../origin/origin.ts';
import { type Cluster, derived } from '../model/cluster.ts';
import type { LostBatch } from '../model/losses.ts';
import type { Produced } from '../model/traffic-events.ts';
import { type Broker, brokerAt, isAdvertised, isOneCluster, mayBeOneCluster } from './brokers.ts';
import { type Partition, topicAt } from './topics.ts';

/** Acknowledged records at consecutive offsets that are no longer in the log, and that no retry wrote again. */
export interface Loss {
  readonly partition: Partition;
  /** The Produce request; the last one, if old batches were merged. */
  readonly origin: Origin;
  readonly acks: number;
  readonly records: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** The exchange that showed the loss. */
  readonly proof: Origin;
  /** The broker that acknowledged the records, and the one whose log lacks them. They may be the same. */
  readonly acknowledgedBy: Broker;
  readonly missingAt: Broker;
}

export const lossesOf = derived((cluster) =>
  cluster.losses.batches.all().flatMap((lost): Loss | [] => {
    const { origin, acks, from, to, isResent } = lost.batch;
    const partition = topicAt(cluster, lost.topic, origin.server).partition(lost.partition);
    if (isResent || !isOneLog(cluster, lost, partition)) return [];
    const brokers = { acknowledgedBy: brokerAt(cluster, origin.server), missingAt: brokerAt(cluster, lost.origin.server) };
    return {
      partition,
      origin,
      acks,
      records: to - from,
      firstOffset: from,
      lastOffset: to - 1,
      proof: lost.origin,
      ...brokers,
    };
  }),
);

const lostByConnection = derived((cluster) => indexed(cluster.losses.batches.all(), ({ batch }) => batch.origin.endpoint));

/** Whether an acknowledged batch is no longer in the log, even if a retry wrote its records again. */
export function isRemoved(cluster: Cluster, { origin, topic, partition: index, baseOffset }: Produced): boolean {
  const partition = topicAt(cluster, topic, origin.server).partition(index);
  return (lostByConnection(cluster).get(origin.endpoint) ?? []).some((lost) => {
    const { from, to, origin: last } = lost.batch;
    if (baseOffset < from || baseOffset >= to || last.server !== origin.server || isAfter(origin.first, last.first)) return false;
    return topicAt(cluster, lost.topic, origin.server).partition(lost.partition) === partition && isOneLog(cluster, lost, partition);
  });
}

/** Whether both servers had the same partition, and not topics of the same name in two clusters. */
function isOneLog(cluster: Cluster, lost: LostBatch, { topic, index }: Partition): boolean {
  const [proof, { origin }] = [lost.origin, lost.batch];
  if (!mayBeOneCluster(cluster, origin.server, proof.server)) return false;
  if (origin.server === proof.server || topic.isUnnamed) return true;
  if (proof.client.nodeId !== null && proof.client.host === origin.server.host) return true;
  // Metadata doesn't advertise the listener that followers use.
  const areAdvertised = isAdvertised(cluster, origin.server) && (isAdvertised(cluster, proof.server) || proof.client.nodeId !== null);
  if (!areAdvertised && cluster.traffic.logOf(lost)?.tail?.mayBeTwoLogs) return false;
  if (isOneCluster(cluster, origin.server, proof.server)) return true;
  // The cluster of a broker is unknown if it is advertised by host name, or stopped before the first Metadata response.
  if (lost.hasRedirected) return true;
  const state = topic.stateOf(index);
  if (state === undefined || state.leaderEpoch === 0 || proof.client.host !== origin.client.host) return false;
  return lost.how === 'overwritten' || state.isr.length < state.replicas.length;
}
