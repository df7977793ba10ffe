import { sumOf } from '../../../../base/collections.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { type GaugeInterval, longestUnchangedSeconds, MIN_PAUSE_SECONDS, secondsIn } from '../../../model/statistics/gauge-intervals.ts';
import { MIN_INTERVALS, movedAt, STALL_FACTOR } from '../commit-rhythm.ts';
import type { CommitWait } from './commit-waits.ts';

// Finds the stalls among the times that records waited for a commit. A stall is a wait that is far longer than the others.
//
// The committed offset is a time series, and an interval is the time between two of its points. Normally each commit has a point. In a long
// capture, points are dropped to save memory, and an interval then covers many commits. Only its longest wait is known, and its total time
// in pauses: periods of at least MIN_PAUSE_SECONDS without a commit. So one `CommitWait` may stand for several waits (`occurrencesOf`).

/** Long waits are rare if they make up at most this share of the commits. */
export const RARE_SHARE = 0.02;
/** Rare waits also take at most this share of the time. A scheduled job is idle for longer. */
const RARE_TIME_SHARE = 0.5;
/** So few long waits are no pattern, whatever their share. */
const MAX_ISOLATED_STALLS = MIN_INTERVALS - 1;

/** The stalls among the waits; empty unless they are rare. `longestUsualWait` leaves them out, so that one stall doesn't hide the next. */
export function rareStalls(waits: readonly CommitWait[], offset: CommittedOffset): CommitWait[] {
  const commonWait = longestCommonWait(waits, offset.committed.changes);
  if (commonWait === null) return [];

  const thresholdSeconds = Math.max(MIN_PAUSE_SECONDS, STALL_FACTOR * commonWait.seconds);
  const stalls = waits.filter((wait, index) => wait.seconds > thresholdSeconds && !isRepeated(wait, index, waits));

  if (sumOf(stalls, occurrencesOf) <= MAX_ISOLATED_STALLS) return stalls;

  const stalledSeconds = sumOf(stalls, (wait) => wait.seconds * occurrencesOf(wait));
  const secondsUntilLastChange = movedAt(offset) - (offset.committed.first?.time ?? 0);
  return stalledSeconds <= RARE_TIME_SHARE * secondsUntilLastChange ? stalls : [];
}

/** A percentile: the longest wait that remains after the rare or isolated long ones are skipped. */
function longestCommonWait(waits: readonly CommitWait[], commitCount: number): CommitWait | null {
  // Each wait that is skipped needs several others to be compared with.
  const isolatedCount = Math.min(MAX_ISOLATED_STALLS, commitCount / (MIN_INTERVALS + 1));
  let countToSkip = Math.max(isolatedCount, RARE_SHARE * commitCount);
  for (const wait of waits.toSorted((one, other) => other.seconds - one.seconds)) {
    countToSkip -= occurrencesOf(wait);
    if (countToSkip < 0) return wait;
  }
  return null;
}

/**
 * About how many waits an entry stands for: one, unless points were dropped. Pauses of 120 s in total, the longest of 30 s, count as four
 * waits. An interval of 10 s without pauses, whose longest wait is 2 s, counts as five.
 */
function occurrencesOf({ interval }: CommitWait): number {
  const pausedSeconds = interval.dropped?.pausedSeconds ?? 0;
  const totalSeconds = pausedSeconds > 0 ? pausedSeconds : secondsIn(interval);
  return totalSeconds === 0 ? 1 : totalSeconds / longestUnchangedSeconds(interval);
}

/**
 * Whether at least MIN_INTERVALS long waits followed each other, which makes them usual for that time. For example, a sink commits each
 * full file, and files take long to fill at night. The waits may lie in this entry's interval or in the two next to it.
 */
function isRepeated({ seconds }: CommitWait, index: number, waits: readonly CommitWait[]): boolean {
  const waitAndNeighbours = waits.slice(Math.max(0, index - 1), index + 2);
  const isComparablyLong = (other: CommitWait) => STALL_FACTOR * other.seconds >= seconds;
  const similarWaits = waitAndNeighbours.filter((wait) => isComparablyLong(wait) && isMostlyPaused(wait.interval));
  return sumOf(similarWaits, occurrencesOf) >= MIN_INTERVALS;
}

/** False if quick commits fill half of the interval or more. Its long waits then don't count as following each other. */
function isMostlyPaused(interval: GaugeInterval): boolean {
  // Without dropped points, the whole interval lies between two successive commits.
  if (interval.dropped === null) return true;
  return interval.dropped.pausedSeconds > secondsIn(interval) / 2;
}
