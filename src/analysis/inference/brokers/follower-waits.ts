import { groupBy } from '../../../base/collections.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import type { Broker } from '../../entities/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { IntervalIndex, interval } from '../intervals.ts';
import { isLeader, type SlowFollowerPeriod, slowFollowers } from './slow-followers.ts';
import type { ResponseWait } from './waits.ts';

// A follower confirms the records of a Fetch response by sending its next Fetch. A write with acks=all waits for that confirmation.

/** Records that just miss a Fetch response wait for its confirmation, and then for their own. */
const CONFIRMATIONS_PER_WRITE = 2;

/**
 * Groups the waits for responses at one server by the slow follower that explains them, or by null. A follower explains the waits for the
 * ISR during its slow period if it accounts for at least half of their median. For example, a delay of 300 ms accounts for 600 ms of each
 * write, and so explains a median of up to 1.2 s.
 */
export function waitsByFollower(model: Model, waits: readonly ResponseWait[]) {
  const followerByWait = new Map<ResponseWait, Broker>();
  for (const [period, waitsInPeriod] of groupBy(waits, (wait) => slowFollowerDuring(model, wait))) {
    if (period === undefined) continue;

    const explainedMillis = CONFIRMATIONS_PER_WRITE * period.delayMillis;
    if (explainedMillis < medianMillis(waitsInPeriod) / 2) continue;
    for (const wait of waitsInPeriod) followerByWait.set(wait, period.broker);
  }
  return groupBy(waits, (wait) => followerByWait.get(wait) ?? null);
}

const slowFollowersByTime = memoized(
  (model) => new IntervalIndex(slowFollowers(model), ({ first, last }) => interval(first, last, { millisBefore: EARLY_MILLIS })),
);

function slowFollowerDuring(model: Model, { needsIsr, request, until }: ResponseWait): SlowFollowerPeriod | undefined {
  if (!needsIsr) return undefined;
  return slowFollowersByTime(model).findLast(interval(request.sentAt, until), (period) => isLeader(period, request.server));
}

function medianMillis(waits: readonly ResponseWait[]): number {
  const durations = waits.map(({ overdueMillis }) => overdueMillis).sort((one, other) => one - other);
  return durations[Math.floor(durations.length / 2)] ?? 0;
}
