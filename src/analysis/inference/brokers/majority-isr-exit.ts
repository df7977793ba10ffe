import { groupBy } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import type { Broker } from '../../entities/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { hadRejoinedBefore, type OutOfSyncPeriod, outOfSyncPeriods } from './isr.ts';
import { replicasByBroker } from './replica-counts.ts';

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

/** For each partition, the broker's first period that was not over when the broker stopped. Later periods belong to later outages. */
function periodsOfStop(model: Model, broker: Broker, stoppedAt: Instant): OutOfSyncPeriod[] {
  const periods = (periodsByBroker(model).get(broker) ?? []).filter((period) => {
    // A period that was last listed long before the stop may have ended unseen.
    const wasListedNearOrAfterStop = elapsed(period.lastSeen, stoppedAt) < PROPAGATION_MILLIS;
    return wasListedNearOrAfterStop && !hadRejoinedBefore(period, stoppedAt);
  });
  return Array.from(groupBy(periods, ({ partition }) => partition).values(), ([firstPeriod]) => firstPeriod);
}

/**
 * The latest time at which the broker is known to have been in more than half of these ISRs. If three partitions last listed it as in sync
 * at 2 s, 50 s and 51 s, that is the median, 50 s. Null unless more than half of the periods have such a listing.
 */
function lastTimeMostWereInSync(periods: readonly OutOfSyncPeriod[]): PacketPosition | null {
  const latestFirst = periods.flatMap(({ inSyncState }) => inSyncState?.lastSeenAt ?? []).sort((one, other) => compareTimes(other, one));
  return latestFirst[Math.floor(periods.length / 2)] ?? null;
}
