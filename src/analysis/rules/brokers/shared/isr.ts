import type { PacketPosition } from '../../../../capture/packet.ts';
import type { Instant } from '../../../../printed/time.ts';
import { type Interval, Intervals, interval } from '../../../findings/intervals.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import type { Server } from '../../../model/server.ts';
import type { PartitionState } from '../../../model/topics.ts';
import { PROPAGATION_MILLIS } from '../../../timings.ts';

/** A time in which a replica was not in the ISR. */
export interface OutOfSyncPeriod {
  readonly nodeId: number;
  readonly topic: string;
  readonly partition: number;
  /** The first without it in the ISR. */
  readonly state: PartitionState;
  /** An earlier state had it. */
  readonly hasLeft: boolean;
  back: PacketPosition | null;
}

export const outOfSyncPeriods = derived(({ topics }): OutOfSyncPeriod[] => {
  const all: OutOfSyncPeriod[] = [];
  for (const { topic, partition, states } of topics.histories()) {
    const replicas = states.at(-1)?.replicas ?? [];
    // A replica that a reassignment adds or removes has not fallen behind.
    const isReplicaThroughout = (nodeId: number) => states.every((state) => state.replicas.length === 0 || state.replicas.includes(nodeId));
    for (const nodeId of (replicas.length > 0 ? replicas : states[0].isr).filter(isReplicaThroughout)) {
      let open: OutOfSyncPeriod | null = null;
      for (const state of states) {
        if (state.isr.includes(nodeId)) {
          if (open !== null) open.back = state.since;
          open = null;
        } else if (open === null) {
          open = { nodeId, topic, partition, state, hasLeft: state !== states[0], back: null };
          all.push(open);
        }
      }
    }
  }
  return all;
});

const byBeginning = derived((cluster) => new Intervals(outOfSyncPeriods(cluster), ({ state: { since } }) => interval(since, since)));

/** Those in the cluster of a server that were first seen within an interval. */
export function outOfSyncPeriodsWithin(cluster: Cluster, server: Server, span: Interval): OutOfSyncPeriod[] {
  return byBeginning(cluster)
    .overlapping(span)
    .filter(({ state }) => cluster.brokers.mayBeOneCluster(server, state.server));
}

/** The states with which the broker at an address left ISRs between two times, or soon after. */
export function isrExits(cluster: Cluster, server: Server, first: Instant, last: Instant | null): PartitionState[] {
  const own = cluster.brokers.nodeAt(server);
  const all = own === null ? [] : outOfSyncPeriodsWithin(cluster, server, interval(first, last, 0, PROPAGATION_MILLIS));
  return all.flatMap(({ nodeId, hasLeft, state }) => (hasLeft && nodeId === own ? state : []));
}
