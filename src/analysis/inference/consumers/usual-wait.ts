import { maxOf } from '../../../base/collections.ts';
import type { CommittedOffset } from '../../entities/offsets.ts';
import { type GaugeInterval, MIN_PAUSE_SECONDS } from '../../model/gauge-intervals.ts';
import type { SecondsSpan } from './commit-rhythm.ts';
import { commitWaitsOf } from './commit-waits.ts';
import { rareStalls } from './rare-stalls.ts';

// Estimates how long records usually wait until a consumer commits them. A stall is a wait that is far longer than the others.
//
// The committed offset is a time series, and an interval is the time between two of its points. Normally each commit has a point. In a long
// capture, points are dropped to save memory, and an interval then covers many commits.

/**
 * The longest time, in seconds, between two changes of the committed offset, apart from rare stalls. Time in which no records were waiting
 * doesn't count, and neither does `excludedSpan`.
 */
export function longestUsualWait(offset: CommittedOffset, excludedSpan?: SecondsSpan): number {
  const { waits, hasSufficientSample } = commitWaitsOf(offset);
  const stalls = new Set(rareStalls(waits, offset));
  const usualWaits = waits.filter((wait) => !stalls.has(wait) && !isExcluded(wait.interval, excludedSpan));
  const longestSeconds = maxOf(usualWaits, ({ seconds }) => seconds);
  if (hasSufficientSample) return longestSeconds;

  // A stall hides the usual waits of an interval with dropped points, which keeps only its longest wait. Assume that the hidden waits were
  // as long as the shortest possible stall.
  const mayHideUsualWaits = [...stalls].some(({ interval }) => interval.dropped !== null);
  return mayHideUsualWaits ? Math.max(longestSeconds, MIN_PAUSE_SECONDS) : longestSeconds;
}

/** An interval with dropped points is never excluded, because it contains other waits too. */
function isExcluded({ from, to, dropped }: GaugeInterval, excludedSpan: SecondsSpan | undefined): boolean {
  if (excludedSpan === undefined || dropped !== null) return false;
  return from.time < excludedSpan.to && to.time > excludedSpan.from;
}
