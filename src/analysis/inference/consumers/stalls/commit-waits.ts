import { maxOf } from '../../../../base/collections.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { Gauge } from '../../../model/statistics/gauge.ts';
import { type GaugeInterval, longestUnchangedSeconds, MIN_PAUSE_SECONDS } from '../../../model/statistics/gauge-intervals.ts';
import { MIN_INTERVALS } from '../commit-rhythm.ts';
import { waitingSince } from './waiting-records.ts';

// Estimates how long records waited for each commit. Times are seconds since 1970.
//
// The committed offset is a time series, and an interval is the time between two of its points. Normally each commit has a point. In a long
// capture, points are dropped to save memory, and an interval then covers many commits. Its wait is then known only within bounds.
// The log end is such a series too. A pause is a period of at least MIN_PAUSE_SECONDS in which a series does not change.

/** This many waits of known length are a sufficient sample. */
const MIN_MEASURED_WAITS = 16;
/**
 * A consumer is prompt if at least this share of its pauses began just after it had caught up. The share is low because an interval with
 * dropped points may start in the middle of a burst of writes, when even a prompt consumer has not caught up.
 */
const PROMPT_SHARE = 1 / 3;

/** The longest time that records waited for a commit in one interval of the committed offset. */
export interface CommitWait {
  readonly interval: GaugeInterval;
  readonly seconds: number;
}

/** The bounds of a {@link CommitWait}. They are equal unless points were dropped. */
interface WaitBounds {
  readonly interval: GaugeInterval;
  readonly minSeconds: number;
  readonly maxSeconds: number;
}

export function commitWaitsOf(offset: CommittedOffset): { waits: CommitWait[]; hasSufficientSample: boolean } {
  const bounds = offset.committed.intervals().map((interval) => boundsOfWait(interval, offset.log?.highWatermark));
  const hasSufficientSample = bounds.filter(isKnownWithinFactorOfTwo).length >= MIN_MEASURED_WAITS;
  const needsEstimates = bounds.some(({ minSeconds, maxSeconds }) => minSeconds < maxSeconds);
  const pausesOnlyWhenIdle = needsEstimates && catchesUpPromptly(offset);

  const waits = bounds.map((each) => ({
    interval: each.interval,
    seconds: estimateSeconds(each, { hasSufficientSample, pausesOnlyWhenIdle }),
  }));
  return { waits, hasSufficientSample };
}

function isKnownWithinFactorOfTwo({ minSeconds, maxSeconds }: WaitBounds): boolean {
  return minSeconds >= maxSeconds / 2;
}

/** Chooses a wait within its bounds. If they are equal, every case gives that exact wait. */
function estimateSeconds(
  { minSeconds, maxSeconds }: WaitBounds,
  consumer: { hasSufficientSample: boolean; pausesOnlyWhenIdle: boolean },
): number {
  // Records are assumed to have waited throughout a pause, unless the consumer pauses only when it has nothing to read.
  const isPause = maxSeconds >= MIN_PAUSE_SECONDS;
  if (isPause && !consumer.pausesOnlyWhenIdle) return maxSeconds;

  // The other waits already show what is usual, so only the certain part of this one counts.
  if (consumer.hasSufficientSample) return minSeconds;

  // Too few waits are known to show what is usual. Take the upper bound, but exceed MIN_PAUSE_SECONDS only as far as is certain.
  const cappedSeconds = Math.min(maxSeconds, MIN_PAUSE_SECONDS);
  return Math.max(minSeconds, cappedSeconds);
}

function boundsOfWait(interval: GaugeInterval, logEnd: Gauge | undefined): WaitBounds {
  const { from, to, dropped: droppedCommits } = interval;
  if (droppedCommits === null) return boundsBetweenSuccessiveCommits(interval, logEnd);

  // The two gaps may have coincided. With 60 s without a commit and 45 s without a write, records waited for 15 to 60 s.
  const longestCommitGap = droppedCommits.longestSeconds;
  const longestWriteGap = maxOf(logEnd?.intervals(from.time, to.time) ?? [], longestUnchangedSeconds);
  return { interval, minSeconds: Math.max(0, longestCommitGap - longestWriteGap), maxSeconds: longestCommitGap };
}

/** The wait lasts from the first write beyond the committed offset until the next commit. */
function boundsBetweenSuccessiveCommits(interval: GaugeInterval, logEnd: Gauge | undefined): WaitBounds {
  const { from: commit, to: nextCommit } = interval;
  const waitStart = logEnd ? waitingSince(logEnd, commit.value, commit.time) : null;
  const seconds = Math.max(0, nextCommit.time - (waitStart ?? commit.time));

  const writeInterval = logEnd?.intervalOfRiseAbove(commit.value);
  if (!writeInterval?.dropped) return { interval, minSeconds: seconds, maxSeconds: seconds };

  // The time of the write was dropped, so `waitStart` is an estimate. The write may have come at the very start of its interval.
  const earliestWaitStart = Math.max(commit.time, writeInterval.from.time);
  return { interval, minSeconds: seconds, maxSeconds: nextCommit.time - earliestWaitStart };
}

/**
 * Whether the consumer soon commits the offset at which the log becomes idle. A sink that commits only full files doesn't, so its records
 * wait for as long as the log is idle.
 */
function catchesUpPromptly({ committed, log }: CommittedOffset): boolean {
  const hasPause = (interval: GaugeInterval) => longestUnchangedSeconds(interval) >= MIN_PAUSE_SECONDS;
  const commitPauses = committed.intervals().filter(hasPause);
  if (commitPauses.length < MIN_INTERVALS) return false;

  // The consumer had caught up if commits and writes paused at the same offset. Dropped points don't prevent a match, because both series
  // are sampled at the same times.
  const writePauses = log?.highWatermark.intervals().filter(hasPause) ?? [];
  const writeTimeByOffset = new Map(writePauses.map(({ from: write }) => [write.value, write.time]));
  const promptCommits = commitPauses.filter(({ from: commit }) => {
    const writtenAt = writeTimeByOffset.get(commit.value);
    return writtenAt !== undefined && commit.time - writtenAt < MIN_PAUSE_SECONDS;
  });
  return promptCommits.length >= MIN_INTERVALS && promptCommits.length >= PROMPT_SHARE * commitPauses.length;
}
