// The part of a time window in which the capture shows a group's lag. All times are in seconds since 1970.

import { maxOf, sumOf } from '../../../../base/collections.ts';
import type { Period } from '../../../../base/period.ts';
import { type CommittedOffset, knownSince, lagAt } from '../../../entities/consumers/offsets.ts';
import { type PartitionWithoutCommit, uncommittedCount } from '../../../inference/consumers/group-partitions.ts';
import { commitsHiddenSince, knownLagSums } from '../../../inference/consumers/lag/lag-coverage.ts';
import type { Model } from '../../../model/model.ts';
import { lagOf } from './offset-lag.ts';

/** The earliest known sum of the partitions' lags. */
export function firstLagOf(offsets: readonly CommittedOffset[], start: number): number {
  const since = allKnownSince(offsets, start);
  return sumOf(offsets, (offset) => lagAt(offset, since));
}

/**
 * The first time from `start` on at which the lags of all partitions are known. If one lag is known from second 2 and another from second
 * 5, both are taken at second 5, because the group never had the sum of lags from different times.
 *
 * A partition whose first known lag is 0 adds nothing, and is not waited for. (`lagAt` returns the first known lag for any earlier time.)
 */
export function allKnownSince(offsets: readonly CommittedOffset[], start: number): number {
  const laggingOffsets = offsets.filter((offset) => lagAt(offset, start) > 0);
  const since = maxOf(laggingOffsets, (offset) => knownSince(offset) ?? 0);
  return Math.max(start, since);
}

/** The total lag at the end of each interval; null where it is unknown. A partition without a commit adds what was written there so far. */
export function lagsAt(
  model: Model,
  offsets: readonly CommittedOffset[],
  withoutCommit: readonly PartitionWithoutCommit[],
  intervalEnds: readonly number[],
): (number | null)[] {
  const knownLags = knownLagSums(model, offsets, intervalEnds);
  return intervalEnds.map((time, index) => {
    const knownLag = knownLags[index] ?? null;
    const written = sumOf(withoutCommit, (partition) => uncommittedCount(partition, time));
    return written === 0 ? knownLag : (knownLag ?? 0) + written;
  });
}

/**
 * The time after which the capture would not show a commit of this offset; null if it would show one up to the end of the window. A final
 * lag of 0 has no cutoff, since an unseen commit could not have lowered it.
 */
export function lagKnownUntil(model: Model, offset: CommittedOffset, window: Period): number | null {
  if (lagOf(offset) === 0) return null;
  return commitsHiddenSince(model, offset, window.to);
}
