import { maxOf, sumOf } from '../../../base/collections.ts';
import type { CommittedOffset } from '../../entities/offsets.ts';
import type { Gauge } from '../../model/gauge.ts';
import { type GaugeInterval, longestUnchangedSeconds, MIN_PAUSE_SECONDS, secondsIn } from '../../model/thinning.ts';
import { MIN_INTERVALS, movedAt, type SecondsSpan, STALL_FACTOR } from './commit-rhythm.ts';
import { waitingSince } from './waiting-records.ts';

// Estimates how long records usually wait until a consumer commits them. Times are seconds since 1970.
//
// - The committed offset and the log end are time series. An interval is the time between two neighbouring points of a series.
// - A pause is a time of at least MIN_PAUSE_SECONDS in which a series does not change.
// - A wait is a time without a commit while the log had uncommitted records. A stall is a wait that is far longer than the others.
//
// In a long capture, points are dropped to save memory. An interval then covers many changes, and its `dropped` member has only the longest
// time between two changes (`longestSeconds`) and the total time in pauses (`pausedSeconds`). So some waits are known only within bounds.

/** Long waits are rare if they make up at most this share of the commits. */
export const RARE_SHARE = 0.02;
/** Rare waits also take at most this share of the time. A scheduled job is idle for longer. */
const RARE_TIME_SHARE = 0.5;
/** This many waits of known length are a sufficient sample. */
const MIN_MEASURED_WAITS = 16;
/**
 * A consumer is prompt if it had caught up at the start of this share of the intervals with a pause. The share is low because an interval
 * with dropped points may start in the middle of a burst of writes, when even a prompt consumer has not caught up.
 */
const PROMPT_SHARE = 1 / 3;

/** The longest time that records waited for a commit in one interval of the committed offset. */
interface CommitWait {
  readonly interval: GaugeInterval;
  readonly seconds: number;
}

/** The bounds of a {@link CommitWait}. They are equal unless points were dropped. */
interface WaitBounds {
  readonly interval: GaugeInterval;
  readonly minSeconds: number;
  readonly maxSeconds: number;
}

/**
 * The longest time, in seconds, between two changes of the committed offset, apart from rare stalls. Time in which no records were waiting
 * doesn't count, and neither does `excludedSpan`.
 */
export function longestUsualWait(offset: CommittedOffset, excludedSpan?: SecondsSpan): number {
  const bounds = offset.committed.intervals().map((interval) => boundsOfWait(interval, offset.log?.highWatermark));
  // A wait counts as measured if its length is known within a factor of two.
  const measuredWaits = bounds.filter(({ minSeconds, maxSeconds }) => minSeconds >= maxSeconds / 2);
  const hasSufficientSample = measuredWaits.length >= MIN_MEASURED_WAITS;
  const hasUncertainWait = bounds.some(({ minSeconds, maxSeconds }) => minSeconds < maxSeconds);
  const pausesOnlyWhenIdle = hasUncertainWait && catchesUpPromptly(offset);

  const estimateSeconds = ({ minSeconds, maxSeconds }: WaitBounds) => {
    // A pause in the commits counts in full, unless this consumer is known to pause only when it has nothing to read.
    if (maxSeconds >= MIN_PAUSE_SECONDS && !pausesOnlyWhenIdle) return maxSeconds;
    // Enough measured waits show what is usual, so an uncertain wait contributes only its certain part.
    if (hasSufficientSample) return minSeconds;
    // With few measurements, assume a wait of up to MIN_PAUSE_SECONDS (15 s), within the bounds. Bounds of 2 to 8 s give 8 s, 2 to 60 s
    // give 15 s, and 20 to 60 s give 20 s.
    return Math.max(minSeconds, Math.min(maxSeconds, MIN_PAUSE_SECONDS));
  };
  const waits = bounds.map((each) => ({ interval: each.interval, seconds: estimateSeconds(each) }));

  const stalls = new Set(rareStalls(waits, offset));
  const usualWaits = waits.filter((wait) => !stalls.has(wait) && !isExcluded(wait.interval, excludedSpan));
  const longestSeconds = maxOf(usualWaits, ({ seconds }) => seconds);

  // An interval with dropped points shows only its longest wait. If that is a stall, the usual waits in that interval are unknown, and are
  // assumed to last for MIN_PAUSE_SECONDS, as above.
  const mayHideUsualWaits = !hasSufficientSample && [...stalls].some(({ interval }) => interval.dropped !== null);
  return mayHideUsualWaits ? Math.max(longestSeconds, MIN_PAUSE_SECONDS) : longestSeconds;
}

function boundsOfWait(interval: GaugeInterval, logEnd: Gauge | undefined): WaitBounds {
  const { from, to, dropped } = interval;
  if (dropped !== null) {
    // The longest time without a commit may have coincided with the longest time without a write. With 60 s and 45 s, records waited for
    // between 15 and 60 s.
    const idleSeconds = maxOf(logEnd?.intervals(from.time, to.time) ?? [], longestUnchangedSeconds);
    return { interval, minSeconds: Math.max(0, dropped.longestSeconds - idleSeconds), maxSeconds: dropped.longestSeconds };
  }

  // The interval lies between two successive commits. The wait began when a record was written beyond the first commit.
  const writtenAt = logEnd ? waitingSince(logEnd, from.value, from.time) : null;
  const minSeconds = Math.max(0, to.time - (writtenAt ?? from.time));
  const writeInterval = logEnd?.intervalOfRiseAbove(from.value);
  if (!writeInterval?.dropped) return { interval, minSeconds, maxSeconds: minSeconds };

  // The time of the write was dropped, so it may have been at the very start of its interval.
  return { interval, minSeconds, maxSeconds: to.time - Math.max(from.time, writeInterval.from.time) };
}

/**
 * Whether the consumer soon commits the offset at which the log becomes idle. A sink that commits only full files doesn't, so its records
 * wait for as long as the log is idle. Both series keep exact points on a common time grid, so they can be compared despite dropped points.
 */
function catchesUpPromptly({ committed, log }: CommittedOffset): boolean {
  const hasPause = (interval: GaugeInterval) => longestUnchangedSeconds(interval) >= MIN_PAUSE_SECONDS;
  const commitPauses = committed.intervals().filter(hasPause);
  if (commitPauses.length < MIN_INTERVALS) return false;

  const writePauses = log?.highWatermark.intervals().filter(hasPause) ?? [];
  const writeTimeByOffset = new Map(writePauses.map(({ from }) => [from.value, from.time]));
  const promptCommits = commitPauses.filter(({ from: commit }) => {
    const writtenAt = writeTimeByOffset.get(commit.value);
    return writtenAt !== undefined && commit.time - writtenAt < MIN_PAUSE_SECONDS;
  });
  return promptCommits.length >= Math.max(MIN_INTERVALS, PROMPT_SHARE * commitPauses.length);
}

/** The stalls among the waits; empty unless they are rare. If one stall counted as usual, no other stall of that length would stand out. */
function rareStalls(waits: readonly CommitWait[], offset: CommittedOffset): CommitWait[] {
  const commonWait = longestCommonWait(waits, offset.committed.changes);
  if (commonWait === null) return [];

  const thresholdSeconds = Math.max(MIN_PAUSE_SECONDS, STALL_FACTOR * commonWait.seconds);
  const stalls = waits.filter((wait, index) => wait.seconds > thresholdSeconds && !isRepeated(wait, index, waits));

  const stalledSeconds = sumOf(stalls, (wait) => wait.seconds * occurrencesOf(wait));
  const observedSeconds = movedAt(offset) - (offset.committed.first?.time ?? 0);
  return stalledSeconds <= RARE_TIME_SHARE * observedSeconds ? stalls : [];
}

/** A percentile: the longest wait that remains after the longest {@link RARE_SHARE} of all waits are skipped. */
function longestCommonWait(waits: readonly CommitWait[], commitCount: number): CommitWait | null {
  let countToSkip = RARE_SHARE * commitCount;
  for (const wait of waits.toSorted((one, other) => other.seconds - one.seconds)) {
    countToSkip -= occurrencesOf(wait);
    if (countToSkip < 0) return wait;
  }
  return null;
}

/**
 * About how often a wait occurred in its interval: once, unless points were dropped. Pauses of 120 s in total, the longest of 30 s, count
 * as four waits. In an interval without pauses, its whole length is divided instead.
 */
function occurrencesOf({ interval }: CommitWait): number {
  const totalSeconds = interval.dropped?.pausedSeconds || secondsIn(interval);
  return totalSeconds === 0 ? 1 : totalSeconds / longestUnchangedSeconds(interval);
}

/**
 * Whether several waits of about this length followed each other, which makes them usual for that time. For example, a sink commits each
 * full file, and files take long to fill at night.
 */
function isRepeated({ seconds }: CommitWait, index: number, waits: readonly CommitWait[]): boolean {
  const waitAndNeighbours = waits.slice(Math.max(0, index - 1), index + 2);
  // A neighbour is similar if this wait is no stall in comparison, and long waits take up most of the neighbour's interval.
  const similarWaits = waitAndNeighbours.filter((wait) => STALL_FACTOR * wait.seconds >= seconds && isMostlyPaused(wait.interval));
  return sumOf(similarWaits, occurrencesOf) >= MIN_INTERVALS;
}

function isMostlyPaused(interval: GaugeInterval): boolean {
  return interval.dropped === null || interval.dropped.pausedSeconds > secondsIn(interval) / 2;
}

/** An interval with dropped points is never excluded, because it contains other waits too. */
function isExcluded({ from, to, dropped }: GaugeInterval, excludedSpan: SecondsSpan | undefined): boolean {
  if (excludedSpan === undefined || dropped !== null) return false;
  return from.time < excludedSpan.to && to.time > excludedSpan.from;
}
