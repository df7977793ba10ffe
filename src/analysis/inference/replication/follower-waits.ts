import { groupBy } from '../../../base/collections.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { medianOf } from '../../model/statistics/percentiles.ts';
import type { ResponseWait } from '../brokers/waits.ts';
import { IntervalIndex, interval } from '../statistics/intervals.ts';
import { isLeader, type SlowFollowerPeriod, slowFollowers } from './slow-followers.ts';

// A follower confirms the records of a Fetch response by sending its next Fetch. A write with acks=all waits for that confirmation.

/** Records that just miss a Fetch response wait for its confirmation, and then for their own. */
const CONFIRMATIONS_PER_WRITE = 2;
/** A slow follower explains the waits of a period if it causes at least this share of the median wait. */
const MIN_EXPLAINED_SHARE = 0.5;

/** Groups the waits for responses at one server by the slow follower that explains them. Unexplained waits have the key null. */
export function waitsByFollower(model: Model, waits: readonly ResponseWait[]) {
  const waitsByPeriod = groupBy(waits, (wait) => slowFollowerDuring(model, wait));
  const followerByWait = new Map<ResponseWait, Broker>();
  for (const [period, waitsInPeriod] of waitsByPeriod) {
    if (period === undefined || isDelayTooShortToExplain(period, waitsInPeriod)) continue;
    for (const wait of waitsInPeriod) followerByWait.set(wait, period.broker);
  }
  return groupBy(waits, (wait) => followerByWait.get(wait) ?? null);
}

function isDelayTooShortToExplain({ delayMillis }: SlowFollowerPeriod, waits: readonly ResponseWait[]): boolean {
  const millisPerWrite = CONFIRMATIONS_PER_WRITE * delayMillis;
  return millisPerWrite < MIN_EXPLAINED_SHARE * medianOf(waits.map(({ overdueMillis }) => overdueMillis));
}

/** Each period is extended backwards, because a write may wait before the first sign of the slow follower. */
const slowFollowersByTime = memoized(
  (model) => new IntervalIndex(slowFollowers(model), ({ first, last }) => interval(first, last, { millisBefore: EARLY_MILLIS })),
);

function slowFollowerDuring(model: Model, { needsIsr, request, until }: ResponseWait): SlowFollowerPeriod | undefined {
  if (!needsIsr) return undefined;
  const followsThisServer = (period: SlowFollowerPeriod) => isLeader(period, request.server);
  return slowFollowersByTime(model).findLast(interval(request.sentAt, until), followsThisServer);
}
