import { lengthOf, type Period } from '../../../../base/period.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Gauge } from '../../../model/statistics/gauge.ts';
import { errorIn, type GaugeInterval } from '../../../model/statistics/gauge-intervals.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers.ts';
import type { ConsumedPartition } from '../group-partitions.ts';
import { historyOf } from '../group-partitions.ts';

// Estimates how many records were waiting beyond a committed offset, and since when. Times are seconds since 1970.
//
// The log end is a time series with a point for each write, and an interval is the time between two neighbouring points. In a long capture,
// some points are dropped to save memory, and values within such an interval are interpolated. Its `dropped.longestSeconds` is the longest
// time from one write to the next. The estimates then err towards fewer records and shorter waits, so as not to blame a healthy consumer.

/**
 * Given a span in which a group stayed at `offset`, returns the part in which records were waiting; null if that part is too short for a
 * stall. The first MAX_UNSEEN_MARKERS offsets don't count, because they may be transaction markers and not records.
 */
export function spanWithWaitingRecords(consumed: ConsumedPartition, offset: number, span: Period): Period | null {
  const logEnd = consumed.log?.highWatermark;
  if (logEnd === undefined || lengthOf(span) < MIN_STALL_SECONDS) return null;
  if (countWaitingRecords(consumed, offset, span) <= MAX_UNSEEN_MARKERS) return null;

  // Records that were written before the capture count from the time at which the log end became known.
  const firstWaitingAt = waitingSince(logEnd, offset, span.from, MAX_UNSEEN_MARKERS) ?? logEnd.first?.time ?? span.to;
  const from = Math.max(span.from, firstWaitingAt);
  return span.to - from >= MIN_STALL_SECONDS ? { from, to: span.to } : null;
}

/** The number of records beyond `offset` at the end of a span in which the group stayed at that offset. */
export function countWaitingRecords(consumed: ConsumedPartition, offset: number, span: Period): number {
  const logEnd = consumed.log?.highWatermark;
  if (logEnd === undefined) return 0;

  const estimatedLogEnd = logEnd.at(span.to) ?? offset;
  const interval = intervalContaining(logEnd, span.to);
  if (!interval?.dropped) return estimatedLogEnd - offset;

  // The exact log end was dropped, so take the highest of three lower bounds.
  const boundByCommit = offsetCommittedAt(consumed, span.to) ?? offset;
  const boundByWrites = minLogEndAfterWrites(interval, interval.dropped.longestSeconds, offset, span);
  const boundByEstimate = Math.ceil(estimatedLogEnd - errorIn(interval));
  return Math.max(boundByCommit, boundByWrites, boundByEstimate) - offset;
}

/** Each write adds at least one record. So 60 s with at most 10 s between writes raise the log end by at least 6. */
function minLogEndAfterWrites(interval: GaugeInterval, maxSecondsBetweenWrites: number, offset: number, span: Period): number {
  const overlapSeconds = span.to - Math.max(span.from, interval.from.time);
  const minWrites = Math.floor(overlapSeconds / maxSecondsBetweenWrites);
  const minLogEndBeforeWrites = Math.max(offset, interval.from.value);
  return Math.min(minLogEndBeforeWrites + minWrites, interval.to.value);
}

function intervalContaining(series: Gauge, time: number): GaugeInterval | undefined {
  return series.intervals(time, time)[0];
}

/** The offset that was committed at exactly this time. Finds only the commits that ended a long pause in the group's progress. */
function offsetCommittedAt(consumed: ConsumedPartition, time: number): number | undefined {
  return historyOf(consumed)?.pauses.find(({ endedBy }) => secondsOf(endedBy.answeredAt) === time)?.nextOffset;
}

/**
 * The time from which more than `ignoredRecords` were waiting beyond `offset`. That is never before `reachedAt`, when the consumer reached
 * `offset`. Null if the capture doesn't show the log end rising above `offset + ignoredRecords`.
 */
export function waitingSince(logEnd: Gauge, offset: number, reachedAt: number, ignoredRecords = 0): number | null {
  const interval = logEnd.intervalOfRiseAbove(offset + ignoredRecords);
  if (interval === null) return null;

  const { from, to, dropped } = interval;
  const estimatedTime = logEnd.roseAboveAt(offset + ignoredRecords) ?? to.time;
  if (dropped === null) return Math.max(reachedAt, estimatedTime);

  // The times of the writes were dropped, but each has a deadline: with at most 20 s between writes, the third came within 60 s.
  const start = Math.max(reachedAt, from.time);
  const deadlineOfWrite = (ordinal: number) => Math.min(start + ordinal * dropped.longestSeconds, to.time);

  // Keep the estimate between two deadlines. Before the first write, the consumer may have had nothing to read.
  const possiblyIdleUntil = deadlineOfWrite(1);
  const certainlyWaitingFrom = deadlineOfWrite(ignoredRecords + 1);
  return Math.max(reachedAt, possiblyIdleUntil, Math.min(estimatedTime, certainlyWaitingFrom));
}
