import { maxOf } from '../../../../base/collections.ts';
import type { Period } from '../../../../base/period.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers.ts';

// Times are seconds since 1970.

/**
 * The seconds from when a consumer had committed its backlog to the end of a span; minus infinity if it never did. The backlog is the
 * records that the partitions had at the span's start.
 *
 * A partition's log end may be unknown: its leader is outside the capture, or its records were fetched before the capture began. With
 * `assumesBacklog`, such a partition catches up at the span's end, and otherwise at its start.
 */
export function secondsAfterBacklog(
  offsets: readonly CommittedOffset[],
  span: Period,
  { assumesBacklog }: { readonly assumesBacklog: boolean },
): number {
  const assumedCatchUpAt = assumesBacklog ? span.to : span.from;
  const allCaughtUpAt = maxOf(offsets, (offset) => caughtUpAt(offset, span.from) ?? assumedCatchUpAt);
  return span.to - allCaughtUpAt;
}

/** When the consumer had committed all records that a partition had at `start`. Infinite if never; null if the log end is unknown. */
function caughtUpAt({ committed, log }: CommittedOffset, start: number): number | null {
  if (!log?.highWatermark.first) return null;

  const logEnd = log.highWatermark.at(start) ?? log.highWatermark.first.value;
  // The last offsets of the log may be transaction markers, which the consumer need not commit.
  const backlogEnd = logEnd - MAX_UNSEEN_MARKERS;
  const lastCommittedOffset = committed.value ?? 0;
  if (lastCommittedOffset < backlogEnd) return Number.POSITIVE_INFINITY;

  const catchUpCommit = committed.samples().find(({ time, value }) => time > start && value >= backlogEnd);
  // Without such a commit, the consumer had already caught up at `start`.
  return catchUpCommit?.time ?? start;
}
