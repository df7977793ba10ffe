import { maxOf, sumOf } from '../../../../base/collections.ts';
import { lengthOf, middleOf, overlaps, type Period } from '../../../../base/period.ts';
import { AUTO_COMMIT_MILLIS } from '../../../model/groups/members.ts';
import { secondsAt } from '../../../model/statistics/series.ts';
import { FEW_OFFSETS } from '../consumers.ts';
import { commitTimesFrom } from '../stalls/offset-changes.ts';
import type { PartitionProgress } from './partitions.ts';

// Compares how fast a group commits with how fast records are written. Times are seconds since 1970.
//
// All partitions are measured over the same span, because a consumer with a backlog commits one partition at a time. The span begins and
// ends at a commit: even a healthy consumer's lag rises between two commits, so other ends would distort the comparison.

export const COMMIT_SECONDS = AUTO_COMMIT_MILLIS / 1000;
/** Commits and writes that differ by less than this share count as equal. */
export const RATE_TOLERANCE = 0.15;
/** Two counts are similar up to this ratio, which allows each of them to be off by about `RATE_TOLERANCE`. */
const MAX_SIMILAR_RATIO = 1 + 2 * RATE_TOLERANCE;
/** A heuristic number of offsets by which small counts may differ beyond that ratio. */
const SMALL_COUNT_MARGIN = FEW_OFFSETS / 2;
/** A shorter span gives no rate. */
const MIN_RATE_SECONDS = 2;
/** Bursts are found by counting the writes in periods of this length. */
const BURST_SLOT_SECONDS = 10;

/** By how many offsets the commits and the log ends of some partitions advanced in a span. */
export interface Advance extends Period {
  readonly partitions: readonly PartitionProgress[];
  readonly committed: number;
  /** The writes are known only within bounds if a log end is seen rarely. An unknown log end contributes bounds of 0 and infinity. */
  readonly writtenAtLeast: number;
  readonly writtenAtMost: number;
}

/** The time from which a partition can be measured. */
type KnownFrom = (partition: PartitionProgress) => number;

/** The advance of a whole group; null without two commits that differ. */
export function groupAdvance(partitions: readonly PartitionProgress[], span: Period): Advance | null {
  const withCommits = partitions.filter(({ committed }) => committed !== null);
  const fullAdvance = advanceBetweenCommits(withCommits, span, ({ knownFrom }) => knownFrom);
  if (fullAdvance === null) return null;

  // Prefer a measurement that also gives a write rate, if it covers at least half of the time.
  const narrowed = narrowedAdvance(withCommits, span);
  return narrowed !== null && lengthOf(narrowed) >= lengthOf(fullAdvance) / 2 ? narrowed : fullAdvance;
}

/** The advance of the partitions whose lag is known; null unless they represent the group and give a usable write rate. */
function narrowedAdvance(partitions: readonly PartitionProgress[], span: Period): Advance | null {
  const withKnownLag = partitions.filter(({ status }) => status !== 'unknown');
  const omitsPartitions = partitions.some(({ status }) => status === 'unknown');
  const hasBacklog = withKnownLag.some(({ status }) => status !== 'up-to-date');
  // A consumer with a backlog commits one partition at a time, so a subset of its partitions doesn't represent it.
  if (omitsPartitions && hasBacklog) return null;

  const advance = advanceWithKnownLogEnds(withKnownLag, span);
  return advance !== null && areWriteBoundsClose(advance) ? advance : null;
}

/** Whether the bounds of the writes are close enough to be given as one rate. */
export function areWriteBoundsClose({ writtenAtLeast, writtenAtMost }: Advance): boolean {
  return writtenAtMost <= MAX_SIMILAR_RATIO * writtenAtLeast;
}

/** Whether far more was written than committed, however short the span. */
export function isOutpaced({ committed, writtenAtLeast }: Advance): boolean {
  return writtenAtLeast > MAX_SIMILAR_RATIO * committed + SMALL_COUNT_MARGIN;
}

export function haveSimilarRates(one: Advance, other: Advance): boolean {
  const scale = lengthOf(other) / lengthOf(one);
  const isSimilar = (count: number, otherCount: number) => Math.abs(scale * count - otherCount) <= RATE_TOLERANCE * otherCount;
  return isSimilar(one.committed, other.committed) && isSimilar(one.writtenAtLeast, other.writtenAtLeast);
}

/** By how many offsets the largest burst of writes exceeds the average rate; 0 unless bursts recur. A single one is a change of load. */
export function burstSize(partitions: readonly PartitionProgress[], span: Period, breaks: readonly Period[]): number {
  const writes: number[] = [];
  for (let to = span.to; to > span.from; to -= BURST_SLOT_SECONDS) {
    const slot = { from: to - BURST_SLOT_SECONDS, to };
    // A break in the capture would look like the time between two bursts.
    if (!breaks.some((each) => overlaps(each, slot))) writes.push(advanceIn(partitions, slot).writtenAtLeast);
  }
  const average = sumOf(writes, (count) => count) / writes.length;

  const bursts: number[] = [];
  let excess = 0;
  for (const count of [...writes, 0]) {
    if (count > MAX_SIMILAR_RATIO * average) excess += count - average;
    else if (excess > 0) {
      bursts.push(excess);
      excess = 0;
    }
  }
  return bursts.length > 1 ? Math.max(...bursts) : 0;
}

/** The advance in the part of a span in which both the commits and the log ends are known. */
export function advanceWithKnownLogEnds(partitions: readonly PartitionProgress[], span: Period): Advance | null {
  const bothKnownFrom: KnownFrom = (partition) => Math.max(partition.knownFrom, partition.logEnd?.first?.time ?? 0);
  return advanceBetweenCommits(partitions, span, bothKnownFrom);
}

/** The advance from the first commit at which all partitions can be measured, to the last commit. */
function advanceBetweenCommits(candidates: readonly PartitionProgress[], span: Period, knownFrom: KnownFrom): Advance | null {
  const partitions = withoutLatePartitions(candidates, span, knownFrom);
  const allKnownAt = maxOf(partitions, knownFrom);
  const commitTimes = commitTimesFrom(partitions, Math.max(span.from, allKnownAt));
  const [from] = commitTimes;
  const to = commitTimes.at(-1);
  if (from === undefined || to === undefined || to - from < MIN_RATE_SECONDS) return null;

  const advance = advanceIn(partitions, { from, to });
  return advance.committed > 0 ? advance : null;
}

/** Leaves out the up-to-date partitions that first appear in the second half, because they would leave little time to measure. */
function withoutLatePartitions(partitions: readonly PartitionProgress[], span: Period, knownFrom: KnownFrom): PartitionProgress[] {
  const earliestKnownAt = partitions.reduce((time, partition) => Math.min(time, knownFrom(partition)), span.to);
  const halfway = middleOf({ from: Math.max(earliestKnownAt, span.from), to: span.to });
  return partitions.filter((partition) => partition.status !== 'up-to-date' || knownFrom(partition) <= halfway);
}

export function advanceIn(partitions: readonly PartitionProgress[], { from, to }: Period): Advance {
  // Before `knownFrom`, the offset was unknown or was moved by a reset.
  const committedAt = ({ committed, knownFrom }: PartitionProgress, time: number) => committed?.at(Math.max(time, knownFrom)) ?? 0;
  const logEnds = partitions.map((each) => ({ before: logEndAt(each, from), after: logEndAt(each, to) }));

  return {
    from,
    to,
    partitions,
    committed: sumOf(partitions, (each) => committedAt(each, to) - committedAt(each, from)),
    writtenAtLeast: sumOf(logEnds, ({ before, after }) => Math.max(0, after.atLeast - before.atMost)),
    writtenAtMost: sumOf(logEnds, ({ before, after }) => after.atMost - before.atLeast),
  };
}

/**
 * Bounds for the log end at a time. A consumer that is up to date fetches each write at once, so the value is exact. One with a backlog
 * fetches rarely: if it saw a log end of 100 before that time and of 500 afterwards, the bounds are 100 and 500.
 */
function logEndAt({ logEnd, status, committedAt }: PartitionProgress, time: number): { atLeast: number; atMost: number } {
  const value = logEnd?.at(time) ?? null;
  if (logEnd === null || value === null || status === 'unknown') return { atLeast: 0, atMost: Number.POSITIVE_INFINITY };
  // Without a commit, the offsets are a monitoring tool's samples, which may be far apart.
  if (status === 'up-to-date' && committedAt !== null) return { atLeast: value, atMost: value };

  const [enclosingInterval] = logEnd.intervals(time, time);
  if (enclosingInterval === undefined) {
    // There is no later value, and the last one holds only for a short time.
    const isCurrent = time - secondsAt(logEnd.lastSeenAt) <= COMMIT_SECONDS;
    return { atLeast: value, atMost: isCurrent ? value : Number.POSITIVE_INFINITY };
  }

  if (enclosingInterval.dropped === null) return { atLeast: value, atMost: enclosingInterval.to.value };

  // Points of this interval were dropped to save memory, so the value is interpolated.
  return { atLeast: value, atMost: value + logEnd.maxInterpolationError(time) };
}
