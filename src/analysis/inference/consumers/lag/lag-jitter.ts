import { POLL_INTERVAL_MILLIS } from '../../../model/groups/members.ts';
import type { Point } from '../../../model/statistics/gauge-intervals.ts';
import type { Rise } from '../../statistics/trend.ts';

// A `Rise` of a consumer's lag goes `from` one point to a `peak`. A point has a time in seconds, and the lag as its value.

/**
 * Lag must grow by at least this many seconds' worth of produced records, and by this many records. Less is jitter from polls and batches.
 */
const MIN_GROWTH_SECONDS = 3;
const MIN_GROWTH_RECORDS = 10;
/**
 * In a long capture, the lowest and the highest lag of a healthy consumer can look like the ends of a slow rise. So lag must also grow by
 * this share of the records that were produced during the rise.
 */
const MIN_GROWTH_SHARE = 0.05;
/** Caps what MIN_GROWTH_SHARE demands: a healthy consumer never stops polling for longer than the default `max.poll.interval.ms`. */
const MAX_PAUSE_SECONDS = POLL_INTERVAL_MILLIS / 1000;
/** A consumer that keeps up may still be processing one poll and have the next one prefetched. */
export const BUFFERED_POLLS = 2;

/** Whether the lag grew by more than that of a healthy consumer varies. */
export function exceedsJitter({ from, peak }: Rise, produced: number, measurements: readonly Point[]): boolean {
  if (produced <= 0) return false;

  const riseSeconds = peak.time - from.time;
  const pollCount = measurements.filter(({ time }) => time > from.time && time <= peak.time).length;
  const recordsPerSecond = produced / riseSeconds;
  const jitterRecords = jitterSeconds(riseSeconds, pollCount) * recordsPerSecond;
  return peak.value - from.value >= Math.max(MIN_GROWTH_RECORDS, jitterRecords);
}

/** By how many seconds a healthy consumer may fall behind during a rise. */
function jitterSeconds(riseSeconds: number, pollCount: number): number {
  const secondsPerPoll = riseSeconds / pollCount;
  const shareOfRiseSeconds = Math.min(MIN_GROWTH_SHARE * riseSeconds, MAX_PAUSE_SECONDS);
  return Math.max(MIN_GROWTH_SECONDS, BUFFERED_POLLS * secondsPerPoll, shareOfRiseSeconds);
}
