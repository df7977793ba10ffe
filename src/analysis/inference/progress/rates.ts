import { maxOf, sumOf, unique } from '../../../base/collections.ts';
import { AUTO_COMMIT_MILLIS } from '../../model/members.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { type Gauge, secondsAt } from '../../model/series.ts';
import { lengthOf, middleOf, type Span } from '../consumers/commit-rhythm.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers/consumers.ts';
import { commitTimesFrom, FEW_OFFSETS, hasWaitedSince, type PartitionProgress } from './partitions.ts';

// Compares a group's commits with the writes. All partitions are measured over one span, because a consumer with a backlog commits one
// partition at a time. The span goes from a commit to a commit, because any lag rises between two commits.

const COMMIT_SECONDS = AUTO_COMMIT_MILLIS / 1000;
const MIN_RATE_SECONDS = 2;
const MIN_TREND_SECONDS = 10;
/** Commits and writes that differ by less than this share count as equal. */
const TOLERANCE = 0.15;

/** By how many offsets the commits and the log ends of some partitions advanced in a span. */
export interface Advance extends Span {
  readonly partitions: readonly PartitionProgress[];
  readonly committed: number;
  /** A log end that is seen rarely gives only bounds. Without one, they are 0 and infinite. */
  readonly writtenAtLeast: number;
  readonly writtenAtMost: number;
}

export interface Trend {
  readonly direction: 'falls-behind' | 'catches-up';
  readonly advance: Advance;
}

/** The commits of a group, with the writes if those are known for most of the time. Null without two commits that differ. */
export function groupAdvance(partitions: readonly PartitionProgress[], span: Span): Advance | null {
  const committed = partitions.filter((each) => each.committed !== null);
  const ofCommits = advanceBetweenCommits(committed, span, commitsKnownFrom);
  if (ofCommits === null) return null;

  const withLogEnd = committed.filter(({ status }) => status !== 'unknown');
  const isRepresentative = withLogEnd.length === committed.length || withLogEnd.every(({ status }) => status === 'up-to-date');
  const ofBoth = isRepresentative ? advanceBetweenCommits(withLogEnd, span, bothKnownFrom) : null;
  return ofBoth !== null && showsWrites(ofBoth) && lengthOf(ofBoth) >= lengthOf(ofCommits) / 2 ? ofBoth : ofCommits;
}

/** Whether the bounds of the writes are close enough to be given as one rate. */
export function showsWrites({ writtenAtLeast, writtenAtMost }: Advance): boolean {
  return writtenAtMost <= (1 + 2 * TOLERANCE) * writtenAtLeast;
}

/** Whether far more was written than committed, even if that is too little, or for too short a time, to be a trend. */
export function isOutpaced({ committed, writtenAtLeast }: Advance): boolean {
  return writtenAtLeast > (1 + 2 * TOLERANCE) * committed + FEW_OFFSETS / 2;
}

/**
 * Null if the lag neither grows nor shrinks for certain. If the direction has changed, as after a repair, the later one counts.
 * `partitionCount` includes the group's partitions of which the capture shows nothing.
 */
export function trendOf(partitions: readonly PartitionProgress[], span: Span, partitionCount: number): Trend | null {
  const overall = trendIn(partitions, span);
  const recent = trendIn(partitions, { ...span, from: span.to - Math.max(lengthOf(span) / 3, 2 * MIN_STALL_SECONDS) });
  const trend = recent !== null && recent.direction !== overall?.direction ? recent : overall;
  return trend === null || mayBeBalancedElsewhere(trend, partitions, partitionCount) ? null : trend;
}

function trendIn(partitions: readonly PartitionProgress[], span: Span): Trend | null {
  const whole = advanceBetweenCommits(
    partitions.filter(({ status }) => status !== 'unknown'),
    span,
    bothKnownFrom,
  );
  if (whole === null || lengthOf(whole) < MIN_TREND_SECONDS) return null;

  // The partitions that keep up would hide a single slow one.
  const advance = advanceIn(
    whole.partitions.filter((each) => !isSteady(each, whole)),
    whole,
  );
  const direction = directionOf(advance);
  if (direction === null) return null;
  if (direction === 'falls-behind') return { direction, advance };

  const untilEnd = advanceIn(advance.partitions, { from: advance.from, to: span.to });
  const hasLagGrownBack = untilEnd.writtenAtLeast >= untilEnd.committed;
  return hasLagGrownBack ? null : { direction, advance };
}

function isSteady(partition: PartitionProgress, span: Span): boolean {
  if (partition.status !== 'up-to-date') return false;

  const { committed, writtenAtLeast } = advanceIn([partition], span);
  return Math.abs(writtenAtLeast - committed) <= TOLERANCE * committed + MAX_UNSEEN_MARKERS;
}

function directionOf(advance: Advance): Trend['direction'] | null {
  const { partitions, committed, writtenAtLeast, writtenAtMost } = advance;
  const margin = marginOf(advance);
  const leftRecordsWaiting = (each: PartitionProgress) => hasWaitedSince(each, (each.consumer.advancedAt ?? advance.to) - COMMIT_SECONDS);

  if (writtenAtLeast - committed > margin && partitions.some(leftRecordsWaiting)) return 'falls-behind';
  if (committed - writtenAtMost > margin && partitions.some(({ status }) => status === 'behind')) return 'catches-up';
  return null;
}

/** By how many offsets the commits may differ from the writes by chance. */
function marginOf(advance: Advance): number {
  const seconds = lengthOf(advance);
  const consumers = unique(advance.partitions, ({ consumer }) => consumer);
  // Several consumers don't commit at the same times, so each may be up to one interval behind at an end of the span.
  const skewSeconds = consumers.length > 1 ? maxOf(consumers, ({ usualSeconds }) => usualSeconds) : 0;
  const marginSeconds = Math.max(skewSeconds, Math.min(TOLERANCE * seconds, MIN_STALL_SECONDS));
  const samplingError = sumOf(
    advance.partitions,
    ({ committed, logEnd }) => (committed?.error(advance.from) ?? 0) + (logEnd?.error(advance.from) ?? 0),
  );
  return FEW_OFFSETS + samplingError + (advance.committed * marginSeconds) / seconds;
}

/**
 * Whether the partitions whose lag is unknown may cancel a trend. For example, the lag at the captured broker grows while a consumer
 * works off its backlog at another.
 */
function mayBeBalancedElsewhere({ direction, advance }: Trend, partitions: readonly PartitionProgress[], partitionCount: number): boolean {
  const consumers = new Set(advance.partitions.map(({ consumer }) => consumer));
  const unseen = partitions.filter(({ status, consumer }) => status === 'unknown' && consumers.has(consumer));
  // A partition without any commit may be waiting for its turn, which can only make the lag worse.
  const withoutCommit = direction === 'catches-up' ? partitionCount - partitions.length : 0;
  if (unseen.length + withoutCommit === 0) return false;

  // This assumes that those partitions get as many records as the others.
  const scale = 1 + (unseen.length + withoutCommit) / advance.partitions.length;
  const committed = advance.committed + advanceIn(unseen, advance).committed;
  return (
    directionOf({ ...advance, committed, writtenAtLeast: scale * advance.writtenAtLeast, writtenAtMost: scale * advance.writtenAtMost }) !==
    direction
  );
}

function advanceBetweenCommits(
  all: readonly PartitionProgress[],
  span: Span,
  knownFrom: (partition: PartitionProgress) => number,
): Advance | null {
  // A partition with few records appears late, and would leave no span for the others.
  const earliest = all.reduce((time, each) => Math.min(time, knownFrom(each)), span.to);
  const lateFrom = middleOf({ from: Math.max(earliest, span.from), to: span.to });
  const partitions = all.filter((each) => each.status !== 'up-to-date' || knownFrom(each) <= lateFrom);

  const times = commitTimesFrom(partitions, Math.max(span.from, maxOf(partitions, knownFrom)));
  const [from] = times;
  const to = times.at(-1);
  if (from === undefined || to === undefined || to - from < MIN_RATE_SECONDS) return null;

  const advance = advanceIn(partitions, { from, to });
  return advance.committed > 0 ? advance : null;
}

function commitsKnownFrom({ committed }: PartitionProgress): number {
  return risesFrom(committed);
}

function bothKnownFrom({ committed, logEnd }: PartitionProgress): number {
  return Math.max(risesFrom(committed), logEnd?.first?.time ?? 0);
}

/** When an offset was first seen, or was last reset to a lower value. */
function risesFrom(offset: Gauge | null): number {
  const points = offset?.points() ?? [];
  return points.findLast(({ value }, index) => value < (points[index - 1]?.value ?? Number.POSITIVE_INFINITY))?.time ?? 0;
}

function advanceIn(partitions: readonly PartitionProgress[], { from, to }: Span): Advance {
  const committedAt = ({ committed }: PartitionProgress, time: number) => committed?.at(time) ?? committed?.first?.value ?? 0;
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

/** A consumer with a backlog fetches rarely, so the log end lies between the values that were seen before and after a time. */
function logEndAt({ logEnd, status }: PartitionProgress, time: number): { atLeast: number; atMost: number } {
  const atLeast = logEnd?.at(time) ?? null;
  if (logEnd === null || atLeast === null || status === 'unknown') return { atLeast: 0, atMost: Number.POSITIVE_INFINITY };
  if (status === 'up-to-date') return { atLeast, atMost: atLeast };

  const [interval] = logEnd.intervals(time, time);
  if (interval !== undefined) return { atLeast, atMost: interval.dropped === null ? interval.to.value : atLeast + logEnd.error(time) };
  return { atLeast, atMost: time - secondsAt(logEnd.seen) <= COMMIT_SECONDS ? atLeast : Number.POSITIVE_INFINITY };
}
