import { maxOf, sumOf, unique } from '../../../base/collections.ts';
import { MIN_STALL_SECONDS } from '../../model/offsets.ts';
import { lengthOf, type SecondsSpan } from '../consumers/commit-rhythm.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers/consumers.ts';
import { FEW_OFFSETS, hasWaitedSince, type PartitionProgress } from './partitions.ts';
import { type Advance, advanceIn, advanceWithWrites, COMMIT_SECONDS, RATE_TOLERANCE } from './rates.ts';

// Decides whether a group's lag grows or shrinks. Times are seconds since 1970.
//
// An `Advance` says how many offsets were committed and written in a span. The writes are known only within bounds, so a trend must hold
// for the less favourable bound. A partition has the status `unknown` if the capture doesn't show its lag.

const MIN_TREND_SECONDS = 10;

export interface Trend {
  readonly direction: 'falls-behind' | 'catches-up';
  readonly advance: Advance;
}

/**
 * Null if the lag neither grows nor shrinks for certain. If the direction has changed, as after a repair, the later one counts.
 * `partitionCount` includes the group's partitions of which the capture shows nothing.
 */
export function trendOf(partitions: readonly PartitionProgress[], span: SecondsSpan, partitionCount: number): Trend | null {
  const overallTrend = trendIn(partitions, span);
  const recentSeconds = Math.max(lengthOf(span) / 3, 2 * MIN_STALL_SECONDS);
  const recentTrend = trendIn(partitions, { from: span.to - recentSeconds, to: span.to });

  const hasDirectionChanged = recentTrend !== null && recentTrend.direction !== overallTrend?.direction;
  const trend = hasDirectionChanged ? recentTrend : overallTrend;
  if (trend === null || mayBeBalancedElsewhere(trend, partitions, partitionCount)) return null;
  return trend;
}

function trendIn(partitions: readonly PartitionProgress[], span: SecondsSpan): Trend | null {
  const partitionsWithKnownLag = partitions.filter(({ status }) => status !== 'unknown');
  const totalAdvance = advanceWithWrites(partitionsWithKnownLag, span);
  if (totalAdvance === null || lengthOf(totalAdvance) < MIN_TREND_SECONDS) return null;

  // The partitions that keep up would hide a single slow one.
  const unsteadyPartitions = totalAdvance.partitions.filter((partition) => !isSteady(partition, totalAdvance));
  const advance = advanceIn(unsteadyPartitions, totalAdvance);
  const direction = directionOf(advance);
  if (direction === null) return null;
  if (direction === 'falls-behind') return { direction, advance };

  // The advance ends with the last commit. The writes since then may have undone the gain.
  const untilEnd = advanceIn(advance.partitions, { from: advance.from, to: span.to });
  const hasLagGrownBack = untilEnd.writtenAtLeast >= untilEnd.committed;
  return hasLagGrownBack ? null : { direction, advance };
}

function isSteady(partition: PartitionProgress, span: SecondsSpan): boolean {
  if (partition.status !== 'up-to-date') return false;

  const { committed, writtenAtLeast } = advanceIn([partition], span);
  return Math.abs(writtenAtLeast - committed) <= RATE_TOLERANCE * committed + MAX_UNSEEN_MARKERS;
}

function directionOf(advance: Advance): Trend['direction'] | null {
  const { partitions, committed, writtenAtLeast, writtenAtMost } = advance;
  const margin = marginOf(advance);

  // The consumer's last commit left out records that were already one commit interval old.
  const leftRecordsWaiting = (partition: PartitionProgress) => {
    const lastCommitAt = partition.consumer.advancedAt ?? advance.to;
    return hasWaitedSince(partition, lastCommitAt - COMMIT_SECONDS);
  };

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
  const toleranceSeconds = Math.min(RATE_TOLERANCE * seconds, MIN_STALL_SECONDS);
  const timingError = (advance.committed * Math.max(skewSeconds, toleranceSeconds)) / seconds;

  // In a long capture, the offsets at the start of the span are interpolated.
  const samplingError = sumOf(
    advance.partitions,
    ({ committed, logEnd }) => (committed?.error(advance.from) ?? 0) + (logEnd?.error(advance.from) ?? 0),
  );
  return FEW_OFFSETS + samplingError + timingError;
}

/**
 * Whether the partitions whose lag is unknown may cancel a trend. For example, the lag at the captured broker grows while a consumer
 * works off its backlog at another.
 */
function mayBeBalancedElsewhere({ direction, advance }: Trend, partitions: readonly PartitionProgress[], partitionCount: number): boolean {
  const consumers = new Set(advance.partitions.map(({ consumer }) => consumer));
  const partitionsWithUnknownLag = partitions.filter(({ status, consumer }) => status === 'unknown' && consumers.has(consumer));
  // A partition without any commit may be waiting for its turn, which can only make the lag worse.
  const uncommittedCount = direction === 'catches-up' ? partitionCount - partitions.length : 0;
  const unknownCount = partitionsWithUnknownLag.length + uncommittedCount;
  if (unknownCount === 0) return false;

  // Assume that those partitions get as many records as the others.
  const scale = 1 + unknownCount / advance.partitions.length;
  const extrapolatedAdvance = {
    ...advance,
    committed: advance.committed + advanceIn(partitionsWithUnknownLag, advance).committed,
    writtenAtLeast: scale * advance.writtenAtLeast,
    writtenAtMost: scale * advance.writtenAtMost,
  };
  return directionOf(extrapolatedAdvance) !== direction;
}
