import { groupBy } from '../../../../base/collections.ts';
import type { Instant } from '../../../../contract/time.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter } from '../../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../../request/timings.ts';
import type { Broker } from '../../../entities/brokers/brokers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { hadRejoinedBefore, type OutOfSyncPeriod, outOfSyncPeriods } from '../../replication/isr.ts';
import { replicasByBroker } from '../../replication/replica-counts.ts';

/**
 * When a broker began to drop out of its ISRs, which may be before it stopped replicating at `stoppedAt`. Null unless the capture shows
 * that it left more than half of them.
 */
export function exitFromMostIsrs(model: Model, broker: Broker, stoppedAt: Instant): PacketPosition | null {
  const periods = periodsOfStop(model, broker, stoppedAt);
  const replicaCount = replicasByBroker(model).get(broker) ?? 0;
  if (periods.length <= replicaCount / 2) return null;

  const exitTimes = periods.map(({ state }) => state.since);
  const mostInSyncAt = lastTimeMostWereInSync(periods);
  // An exit from one ISR while the broker was still in most others is a separate event.
  const relatedExitTimes = mostInSyncAt === null ? exitTimes : exitTimes.filter((time) => isAfter(time, mostInSyncAt));
  return relatedExitTimes.sort(compareTimes)[0] ?? null;
}

const periodsByBroker = memoized((model) => groupBy(outOfSyncPeriods(model), ({ broker }) => broker));

/** For each partition, the broker's first period that was not over when the broker stopped. Later periods belong to later outages. */
function periodsOfStop(model: Model, broker: Broker, stoppedAt: Instant): OutOfSyncPeriod[] {
  const periods = (periodsByBroker(model).get(broker) ?? []).filter((period) => {
    // A period that was last listed long before the stop may have ended unseen.
    const unseenMillisBeforeStop = elapsed(period.lastSeen, stoppedAt);
    return unseenMillisBeforeStop < PROPAGATION_MILLIS && !hadRejoinedBefore(period, stoppedAt);
  });
  return Array.from(groupBy(periods, ({ partition }) => partition).values(), ([firstPeriod]) => firstPeriod);
}

/**
 * The latest time at which the broker is known to have been in more than half of these ISRs. If three partitions last listed it as in sync
 * at 2 s, 50 s and 51 s, that is the median, 50 s. Null unless more than half of the periods have such a listing.
 */
function lastTimeMostWereInSync(periods: readonly OutOfSyncPeriod[]): PacketPosition | null {
  const majority = Math.floor(periods.length / 2) + 1;
  const lastInSyncTimes = periods.flatMap(({ inSyncState }) => inSyncState?.lastSeenAt ?? []);
  const latestFirst = lastInSyncTimes.sort((one, other) => compareTimes(other, one));
  return latestFirst[majority - 1] ?? null;
}
