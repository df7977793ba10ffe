import { maxOf } from '../../../../base/collections.ts';
import { lengthOf, overlaps, type Period } from '../../../../base/period.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { Model } from '../../../model/model.ts';
import { type GaugeInterval, MIN_PAUSE_SECONDS } from '../../../model/statistics/gauge-intervals.ts';
import { medianOf } from '../../../model/statistics/percentiles.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import { STALL_FACTOR, showsUsualInterval } from '../commit-rhythm.ts';
import { isBetweenRuns } from './batch-jobs.ts';
import { commitWaitsOf } from './commit-waits.ts';
import type { Consumer } from './consumer.ts';
import { rareStalls } from './rare-stalls.ts';
import type { Wait } from './waits.ts';

// Estimates how long records usually wait until a consumer commits them. A stall is a wait that is far longer than the others.
//
// There is one wait for each interval between two stored commits. In a long capture, commits are dropped to save memory. An interval then
// covers many commits, and only the longest of their waits is known.

export interface UsualWait {
  readonly seconds: number;
  /** False if the capture has too few commits to tell. */
  readonly isReliable: boolean;
}

/** The longest usual wait in any of these partitions, with which `wait` is compared. */
export function usualWaitOf(
  model: Model,
  offsets: readonly CommittedOffset[],
  wait: Wait,
  { member }: Consumer,
  harmlessSeconds: number,
): UsualWait {
  // A wait that is over is itself an interval between two commits, and must not count as a usual one.
  const excludedSpan = wait.state === 'resumed' ? wait : undefined;
  const betweenCommits = maxOf(offsets, (offset) => longestUsualWait(offset, excludedSpan));

  // Among few commits, an earlier stall or a break in the capture passes for a usual wait. So a wait of minutes that exceeds all others is
  // compared with their median.
  const isReliable = offsets.some(showsUsualInterval);
  const isLongestYet = wait.state === 'present' && lengthOf(wait) > Math.max(betweenCommits, harmlessSeconds);
  if (isLongestYet && lengthOf(wait) <= STALL_FACTOR * betweenCommits) return { seconds: medianWait(offsets), isReliable };

  const isRunning = member !== null && (wait.state === 'present' || wait.state === 'overtaken');
  const betweenRuns = isRunning ? 0 : maxOf(offsets, (offset) => longestTimeBetweenRuns(model, offset, excludedSpan));
  return { seconds: Math.max(betweenCommits, betweenRuns), isReliable };
}

function medianWait(offsets: readonly CommittedOffset[]): number {
  return medianOf(offsets.flatMap((offset) => commitWaitsOf(offset).waits.map(({ seconds }) => seconds)));
}

/** The time between two runs of a job is usual, however few runs the capture has. */
function longestTimeBetweenRuns(model: Model, offset: CommittedOffset, excludedSpan: Period | undefined): number {
  const pauses = offset.pauses.filter((pause) => isBetweenRuns(model, offset, pause));
  const spans = pauses.map(({ from, endedBy }) => ({ from, to: secondsOf(endedBy.answeredAt) }));
  return maxOf(spans, (span) => (excludedSpan && overlaps(span, excludedSpan) ? 0 : lengthOf(span)));
}

/** The longest time, in seconds, that records waited for a commit. Rare stalls don't count, and neither do waits in `excludedSpan`. */
export function longestUsualWait(offset: CommittedOffset, excludedSpan?: Period): number {
  const { waits, hasSufficientSample } = commitWaitsOf(offset);
  const stalls = new Set(rareStalls(waits, offset));
  const usualWaits = waits.filter((wait) => !stalls.has(wait) && !isExcluded(wait.interval, excludedSpan));
  const longestSeconds = maxOf(usualWaits, ({ seconds }) => seconds);
  if (hasSufficientSample) return longestSeconds;

  // Few waits were measured, so allow for unknown ones. If commits were dropped around a stall, the usual waits of that interval are lost.
  // Assume that they were as long as the shortest possible stall.
  const mayLackUsualWaits = [...stalls].some(({ interval }) => interval.dropped !== null);
  return mayLackUsualWaits ? Math.max(longestSeconds, MIN_PAUSE_SECONDS) : longestSeconds;
}

/** An interval with dropped commits is never excluded, because it contains other waits too. */
function isExcluded({ from, to, dropped }: GaugeInterval, excludedSpan: Period | undefined): boolean {
  return dropped === null && excludedSpan !== undefined && overlaps({ from: from.time, to: to.time }, excludedSpan);
}
