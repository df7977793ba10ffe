import { type CommittedOffset, knownSince } from '../../entities/offsets.ts';
import type { Gauge } from '../../model/gauge.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { secondsOf } from '../../model/series.ts';
import { errorIn } from '../../model/thinning.ts';
import { lengthOf, type SecondsSpan } from './commit-rhythm.ts';
import { MAX_UNSEEN_MARKERS } from './consumers.ts';

// Estimates how many records were waiting beyond a committed offset, and since when. Times are seconds since 1970.
//
// The log end is a time series, from which points are dropped in a long capture. Between two points that remain, `dropped.longestSeconds`
// is the longest time from one write to the next. The estimates then err towards fewer records and shorter waits.

/** The part of a span in which records beyond `offset` were waiting; null if it is shorter than MIN_STALL_SECONDS. */
export function spanWithWaitingRecords(committedOffset: CommittedOffset, offset: number, span: SecondsSpan): SecondsSpan | null {
  const logEnd = committedOffset.log?.highWatermark;
  if (logEnd === undefined || lengthOf(span) < MIN_STALL_SECONDS) return null;
  if (countWaitingRecords(committedOffset, offset, span) <= MAX_UNSEEN_MARKERS) return null;

  // Records that were written before the capture count from the time at which the lag became known.
  const lagKnownFrom = Math.max(span.from, knownSince(committedOffset) ?? span.to);
  const from = waitingSince(logEnd, offset, span.from, MAX_UNSEEN_MARKERS) ?? lagKnownFrom;
  return span.to - from >= MIN_STALL_SECONDS ? { from, to: span.to } : null;
}

/** The number of records beyond `offset` at the end of a span in which the group stayed at that offset. */
export function countWaitingRecords({ log, pauses }: CommittedOffset, offset: number, { from, to }: SecondsSpan): number {
  const estimatedLogEnd = log?.highWatermark.at(to) ?? offset;
  const interval = log?.highWatermark.intervals(to, to)[0];
  if (!interval?.dropped) return estimatedLogEnd - offset;

  // The exact log end was dropped, so take the best of three lower bounds. First, the log had all records that were committed next.
  const boundByCommit = pauses.find(({ endedBy }) => secondsOf(endedBy.answeredAt) === to)?.nextOffset ?? offset;

  // Second, each write added at least one record.
  const minWrites = Math.floor((to - Math.max(from, interval.from.time)) / interval.dropped.longestSeconds);
  const boundByWrites = Math.min(interval.to.value, Math.max(offset, interval.from.value) + minWrites);

  // Third, the error of the interpolation is limited.
  const boundByEstimate = Math.ceil(estimatedLogEnd - errorIn(interval));
  return Math.max(boundByCommit, boundByWrites, boundByEstimate) - offset;
}

/**
 * The time from which more than `ignoredRecords` were waiting beyond `offset`, which the consumer reached at `reachedAt`. Null if the
 * capture doesn't show the log end passing that point.
 */
export function waitingSince(logEnd: Gauge, offset: number, reachedAt: number, ignoredRecords = 0): number | null {
  const interval = logEnd.roseAboveIn(offset + ignoredRecords);
  if (interval === null) return null;

  const { from, to, dropped } = interval;
  const estimatedTime = logEnd.roseAboveAt(offset + ignoredRecords) ?? to.time;
  if (dropped === null) return Math.max(reachedAt, estimatedTime);

  // The log may have been idle for `longestSeconds` before each write. Keep the estimate between the deadline of the first write and that
  // of the first write that is not ignored.
  const start = Math.max(reachedAt, from.time);
  const deadlineOfWrite = (ordinal: number) => Math.min(to.time, start + ordinal * dropped.longestSeconds);
  const writtenAt = Math.max(deadlineOfWrite(1), Math.min(estimatedTime, deadlineOfWrite(1 + ignoredRecords)));
  return Math.max(reachedAt, writtenAt);
}
