// The part of a time window in which the capture shows a group's lag. All times are in seconds since 1970.

import { maxOf, sumOf } from '../../base/collections.ts';
import { type CommittedOffset, knownSince, lagAt } from '../entities/offsets.ts';
import { commitsSeenUntil } from '../inference/consumers/lag-coverage.ts';
import type { Model } from '../model/model.ts';
import { lagOf } from './offset-lag.ts';

export interface LagTimeWindow {
  readonly start: number;
  readonly end: number;
}

/** The earliest known sum of the partitions' lags. */
export function firstLagOf(offsets: readonly CommittedOffset[], start: number): number {
  const since = allKnownSince(offsets, start);
  return sumOf(offsets, (offset) => lagAt(offset, since));
}

/** The first time from `start` on at which the lags can be summed. For lags known from second 2 and from second 5, that is second 5. */
export function allKnownSince(offsets: readonly CommittedOffset[], start: number): number {
  const latestKnownSince = maxOf(offsets, (offset) => {
    // A partition that begins without lag adds nothing to the sum, so it need not be known yet.
    const firstKnownLag = lagAt(offset, start);
    return firstKnownLag > 0 ? (knownSince(offset) ?? start) : start;
  });
  return Math.max(start, latestKnownSince);
}

/** The time after which commits outside the capture may have lowered the lag. Null if the lag is reliable up to the window's end. */
export function cutoffOf(model: Model, offset: CommittedOffset, window: LagTimeWindow): number | null {
  // No commit can lower a lag of 0.
  if (lagOf(offset) === 0) return null;
  return commitsSeenUntil(model, offset, window.end);
}
