import { maxOf } from '../../../base/collections.ts';
import type { CommittedOffset } from '../../entities/offsets.ts';
import type { SecondsSpan } from './commit-rhythm.ts';
import { MAX_UNSEEN_MARKERS } from './consumers.ts';

// Times are seconds since 1970.

/**
 * How much of a span remained once the consumer had committed its backlog: the records that these partitions had at the span's start.
 * With `assumesBacklog`, a partition whose log end is unknown counts as having a backlog for the whole span.
 */
export function secondsAfterBacklog(
  offsets: readonly CommittedOffset[],
  span: SecondsSpan,
  { assumesBacklog }: { readonly assumesBacklog: boolean },
): number {
  const assumedCatchUpAt = assumesBacklog ? span.to : span.from;
  const allCaughtUpAt = maxOf(offsets, (offset) => caughtUpAt(offset, span.from) ?? assumedCatchUpAt);
  return span.to - allCaughtUpAt;
}

/**
 * When the consumer had committed all records that a partition had at `time`; infinite if it never had. Null if the log end is unknown:
 * the leader may be outside the capture, or the records may be a backlog that was fetched before it.
 */
function caughtUpAt({ committed, log }: CommittedOffset, time: number): number | null {
  if (!log?.highWatermark.first) return null;

  // The last offsets of the log may be transaction markers, which the consumer need not commit.
  const targetOffset = (log.highWatermark.at(time) ?? log.highWatermark.first.value) - MAX_UNSEEN_MARKERS;
  if ((committed.value ?? 0) < targetOffset) return Number.POSITIVE_INFINITY;

  // The target was reached. If no commit after `time` shows that, the consumer had already caught up at `time`.
  const nextMove = committed.samples().find((point) => point.time > time && point.value >= targetOffset);
  return nextMove?.time ?? time;
}
