import { countWhile, groupBy } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter, isKnownBefore } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Broker, brokerAt, brokerWithId, mayBeOneCluster } from '../../entities/brokers.ts';
import { partitionHistories } from '../../entities/replicas.ts';
import type { Partition } from '../../entities/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { ListedState, ReplicationState } from '../../model/partition-states.ts';
import { type EpochInterval, IntervalIndex, interval } from '../intervals.ts';
import { replicaCountRange, replicasByBroker } from './replica-counts.ts';

// A state is a partition's leader (-1 for none), replicas and ISR. Messages such as Metadata listed it first at `since`, and last at
// `seen`. Its `replicas` are empty if the message doesn't list them.

/** A time in which a replica was not in the ISR. */
export interface OutOfSyncPeriod {
  readonly nodeId: number;
  readonly broker: Broker;
  readonly partition: Partition;
  /** The first state without the replica in the ISR. */
  readonly state: ReplicationState;
  /** The state before that; null if the replica was missing from the first one that was captured. */
  readonly before: ListedState | null;
  /** The partition had a leader in this time. Without one it is offline, not under-replicated (`Partition.isUnderReplicated`). */
  hadLeader: boolean;
  /** The last listing without the replica in the ISR. */
  lastSeen: PacketPosition;
  /** When the replica was in the ISR again; null if the capture doesn't show that. */
  back: PacketPosition | null;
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
  const nextState = leaders[countWhile(leaders, ({ since }) => !isAfter(since, period.lastSeen))];
  if (nextState?.leader !== period.nodeId) return;
  if (period.back === null || isAfter(period.back, nextState.since)) period.back = nextState.since;
}

/**
 * The periods in which a node was out of the ISR. A replica that a reassignment adds doesn't count until it has been in the ISR once, and a
 * replica that a reassignment removes doesn't count at all.
 */
function periodsOf(model: Model, nodeId: number, partition: Partition, states: readonly ListedState[]): OutOfSyncPeriod[] {
  const periods: OutOfSyncPeriod[] = [];
  for (const [index, state] of states.entries()) {
    const latestPeriod = periods.at(-1);
    if (state.isr.includes(nodeId)) {
      if (latestPeriod !== undefined) latestPeriod.back ??= state.since;
      continue;
    }

    const before = states[index - 1] ?? null;
    const isMissingFromStart = before === null && !isBeingAdded(model, nodeId, partition, states);
    const hasDroppedOut = before?.isr.includes(nodeId) === true && !isBeingRemoved(nodeId, states, index);
    if (isMissingFromStart || hasDroppedOut) {
      const broker = brokerWithId(model, nodeId, state.server);
      periods.push({ nodeId, broker, partition, state, before, hadLeader: state.leader >= 0, lastSeen: state.seen, back: null });
    } else if (latestPeriod?.back === null) {
      latestPeriod.hadLeader ||= state.leader >= 0;
      latestPeriod.lastSeen = state.seen;
    }
  }
  return periods;
}

/**
 * Whether a node that is missing from the first captured ISR was added by a reassignment. Metadata lists the old and the new replicas
 * together, so a partition that has a full ISR by the topic's replication factor is not under-replicated.
 */
function isBeingAdded(model: Model, nodeId: number, partition: Partition, states: readonly ListedState[]): boolean {
  const firstWithReplicas = states.find(({ replicas }) => replicas.length > 0);
  if (!firstWithReplicas?.replicas.includes(nodeId)) return true;
  if (firstWithReplicas.offlineReplicas?.includes(nodeId)) return false;
  if (model.operations.isAdding(firstWithReplicas.server, partition.topic.name, partition.index, nodeId)) return true;

  // The remaining test takes the topic's shortest replica list for its replication factor: with a factor of 3, replicas [1, 2, 3, 4] and
  // ISR [1, 2, 3], node 4 is being added. That doesn't hold for a node that is no replica at the end of the capture, because its removal
  // may have lowered the factor.
  const staysReplica = partition.topic.stateOf(partition.index)?.replicas.includes(nodeId) === true;
  if (!staysReplica) return false;

  const replicationFactor = replicaCountRange(model, partition.topic)?.least;
  const firstIsr = (states[0] ?? firstWithReplicas).isr;
  return replicationFactor !== undefined && firstIsr.length >= replicationFactor;
}

/**
 * Whether a node that left the ISR in this state was being removed from the replicas. A ZooKeeper controller shrinks the ISR first, and
 * AlterPartition does not list replicas, so a later state may be the first to show the removal.
 */
function isBeingRemoved(nodeId: number, states: readonly ReplicationState[], index: number): boolean {
  const leftIsrAt = states[index]?.since ?? null;
  for (let later = index; later < states.length; later++) {
    const { replicas, isr, since } = states[later] as ReplicationState;
    if (isr.includes(nodeId) || elapsed(leftIsrAt, since) > PROPAGATION_MILLIS) return false;
    if (replicas.length > 0 && !replicas.includes(nodeId)) return true;
  }
  return false;
}

const periodsByStart = memoized((model) => new IntervalIndex(outOfSyncPeriods(model), ({ state: { since } }) => interval(since, since)));

/** The out-of-sync periods in a server's cluster that were first seen within `span`. */
export function outOfSyncPeriodsWithin(model: Model, server: Server, span: EpochInterval): OutOfSyncPeriod[] {
  return periodsByStart(model)
    .overlapping(span)
    .filter(({ state }) => mayBeOneCluster(model, server, state.server));
}

/** The partition states that show the broker at `server` leaving an ISR between two times, or soon afterwards. */
export function isrExits(model: Model, server: Server, first: Instant, last: Instant | null): ReplicationState[] {
  const { nodeId } = brokerAt(model, server);
  if (nodeId === null) return [];

  return outOfSyncPeriodsWithin(model, server, interval(first, last, 0, PROPAGATION_MILLIS))
    .filter((period) => period.nodeId === nodeId && period.before !== null)
    .map(({ state }) => state);
}

export function hadRejoinedBefore({ back }: OutOfSyncPeriod, at: Instant): boolean {
  return back !== null && isKnownBefore(back, at);
}

/**
 * When a broker that stopped replicating was first seen to have left most of its ISRs, which may be before it stopped. Null if the capture
 * doesn't show that. Each partition is listed at a different time, so the earliest exit counts.
 */
export function exitFromMostIsrs(model: Model, broker: Broker, stoppedAt: Instant): PacketPosition | null {
  const periods = periodsOfStop(model, broker, stoppedAt);
  const replicaCount = replicasByBroker(model).get(broker) ?? 0;
  if (periods.length <= replicaCount / 2) return null;

  // A partition that was under-replicated while most others were still listed as in sync is not part of this exit.
  const mostInSyncAt = lastTimeMostWereInSync(periods);
  const exits = periods.map(({ state }) => state.since).filter((since) => mostInSyncAt === null || isAfter(since, mostInSyncAt));
  return exits.sort(compareTimes)[0] ?? null;
}

const periodsByBroker = memoized((model) => groupBy(outOfSyncPeriods(model), ({ broker }) => broker));

/**
 * For each partition, the broker's first period that was not over when the broker stopped. Later periods belong to later outages. A period
 * that was last seen PROPAGATION_MILLIS or more before the stop is left out, since it may have ended unseen.
 */
function periodsOfStop(model: Model, broker: Broker, stoppedAt: Instant): OutOfSyncPeriod[] {
  const periods = (periodsByBroker(model).get(broker) ?? []).filter(
    (period) => elapsed(period.lastSeen, stoppedAt) < PROPAGATION_MILLIS && !hadRejoinedBefore(period, stoppedAt),
  );
  return Array.from(groupBy(periods, ({ partition }) => partition).values(), ([firstPeriod]) => firstPeriod);
}

/**
 * The latest time at which the broker is known to have been in more than half of these ISRs. If three partitions last listed it as in sync
 * at 2 s, 50 s and 51 s, that is the median, 50 s. Null unless more than half of the periods have such a listing.
 */
function lastTimeMostWereInSync(periods: readonly OutOfSyncPeriod[]): PacketPosition | null {
  const latestFirst = periods.flatMap(({ before }) => before?.seen ?? []).sort((one, other) => compareTimes(other, one));
  return latestFirst[Math.floor(periods.length / 2)] ?? null;
}
