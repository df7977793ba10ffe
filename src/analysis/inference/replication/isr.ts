import { countWhile } from '../../../base/collections.ts';
import type { Period } from '../../../base/period.ts';
import type { Instant } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isAfter, isBefore, isKnownBefore } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Broker, brokerAt, brokerWithId, mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import { partitionHistories } from '../../entities/replication/replicas.ts';
import type { Partition } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { ListedState, ReplicationState } from '../../model/replication/partition-states.ts';
import { IntervalIndex, interval } from '../statistics/intervals.ts';
import { isBeingAdded, isBeingRemoved } from './reassigned-replicas.ts';

// A state is a partition's leader, replicas and ISR, as a message such as Metadata listed them. Some messages leave the replicas empty.

/** A time in which a replica was not in the ISR. */
export interface OutOfSyncPeriod {
  readonly nodeId: number;
  readonly broker: Broker;
  readonly partition: Partition;
  /** The first state without the replica in the ISR. */
  readonly state: ReplicationState;
  /** The state before that; null if the replica was missing from the first one that was captured. */
  readonly inSyncState: ListedState | null;
  /** The partition had a leader in this time. Without one it is offline, not under-replicated (`Partition.isUnderReplicated`). */
  hadLeader: boolean;
  /** The last listing without the replica in the ISR. */
  lastSeen: PacketPosition;
  /** When the replica was in the ISR again; null if the capture doesn't show that. */
  rejoinedAt: PacketPosition | null;
}

export const outOfSyncPeriods = memoized((model): OutOfSyncPeriod[] =>
  partitionHistories(model).flatMap(({ partition, states, leaders }) => {
    const nodeIds = new Set(states.flatMap(({ replicas, isr }) => [...replicas, ...isr]));
    const periods = [...nodeIds].flatMap((nodeId) => periodsOf(model, nodeId, partition, states));
    for (const period of periods) endIfElected(period, leaders);
    return periods;
  }),
);

/** Ends a period when its replica became the leader. A leader is always in the ISR, even if no message has listed the new ISR yet. */
function endIfElected(period: OutOfSyncPeriod, leaders: readonly ReplicationState[]): void {
  const pastStateCount = countWhile(leaders, ({ since }) => !isAfter(since, period.lastSeen));
  const nextState = leaders[pastStateCount];
  if (nextState?.leader !== period.nodeId) return;
  if (period.rejoinedAt === null || isBefore(nextState.since, period.rejoinedAt)) period.rejoinedAt = nextState.since;
}

/**
 * The periods in which a node was out of the ISR. A replica that a reassignment adds doesn't count until it has been in the ISR once, and a
 * replica that a reassignment removes doesn't count at all.
 */
function periodsOf(model: Model, nodeId: number, partition: Partition, states: readonly ListedState[]): OutOfSyncPeriod[] {
  const periods: OutOfSyncPeriod[] = [];
  let openPeriod: OutOfSyncPeriod | null = null;
  for (const [index, state] of states.entries()) {
    if (state.isr.includes(nodeId)) {
      if (openPeriod !== null) openPeriod.rejoinedAt = state.since;
      openPeriod = null;
      continue;
    }

    const hasLeader = state.leader >= 0;
    if (openPeriod !== null) {
      openPeriod.hadLeader ||= hasLeader;
      openPeriod.lastSeen = state.lastSeenAt;
      continue;
    }

    const previousState = states[index - 1] ?? null;
    const isMissingFromStart = previousState === null && !isBeingAdded(model, nodeId, partition, states);
    const hasDroppedOut = previousState?.isr.includes(nodeId) === true && !isBeingRemoved(nodeId, states, index);
    if (isMissingFromStart || hasDroppedOut) {
      const broker = brokerWithId(model, nodeId, state.server);
      openPeriod = {
        nodeId,
        broker,
        partition,
        state,
        inSyncState: previousState,
        hadLeader: hasLeader,
        lastSeen: state.lastSeenAt,
        rejoinedAt: null,
      };
      periods.push(openPeriod);
    }
  }
  return periods;
}

const periodsByStart = memoized((model) => new IntervalIndex(outOfSyncPeriods(model), ({ state: { since } }) => interval(since, since)));

/** The out-of-sync periods in a server's cluster that were first seen within `span`. */
export function outOfSyncPeriodsWithin(model: Model, server: Server, span: Period): OutOfSyncPeriod[] {
  return periodsByStart(model)
    .overlapping(span)
    .filter(({ state }) => mayBeOneCluster(model, server, state.server));
}

/** The partition states that show the broker at `server` leaving an ISR between two times, or soon afterwards. */
export function isrExits(model: Model, server: Server, first: Instant, last: Instant | null): ReplicationState[] {
  const { nodeId } = brokerAt(model, server);
  if (nodeId === null) return [];

  return outOfSyncPeriodsWithin(model, server, interval(first, last, { millisAfter: PROPAGATION_MILLIS }))
    .filter((period) => period.nodeId === nodeId && period.inSyncState !== null)
    .map(({ state }) => state);
}

export function hadRejoinedBefore({ rejoinedAt }: OutOfSyncPeriod, at: Instant): boolean {
  return rejoinedAt !== null && isKnownBefore(rejoinedAt, at);
}
