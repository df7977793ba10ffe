// A leadership stores each batch that a broker appended as a range of offsets `[from, to)`. Ranges are merged to save memory. Lost records
// are found by comparing the last batches of one leadership with the first of the next, so both ends keep their detail.

import { elapsed } from '../../../request/instants.ts';
import { type BatchRange, isMergeable, merge, type ProducerConnection } from './offset-ranges.ts';

/**
 * Batches that follow each other within this time are a "burst". Their ranges are merged as they arrive, without waiting for a compaction,
 * which saves garbage collection (`npm run bench -- --only chatty`).
 */
const BURST_MILLIS = 500;
/**
 * After a leader change, a producer retries the batches that were in flight. Retries are recognised by their checksums, which merging
 * loses. So this many first ranges of a leadership, and this many last ones, are not merged in a burst.
 */
const FIRST_KEPT_APART = 64;
const LAST_KEPT_APART = 5;
/**
 * A "size ratio" limits a merged range by its distance from the nearer end of the leadership: with 1/16, a range that is 1,600 offsets
 * away may span 100 offsets. Each pass of a compaction allows a larger ratio.
 */
const FIRST_SIZE_RATIO = 1 / 16;
const SIZE_RATIO_GROWTH = 4;

/** The ranges of a leadership, and the offsets that they span together. */
interface RangeList {
  ranges: BatchRange[];
  readonly from: number;
  readonly to: number;
}

/** During a burst, merges the two ranges just before the last {@link LAST_KEPT_APART}: of 100 ranges, the 94th and the 95th. */
export function mergeBurst(ranges: BatchRange[], latest: BatchRange): void {
  const newerIndex = ranges.length - LAST_KEPT_APART - 1;
  if (newerIndex <= FIRST_KEPT_APART) return;

  const older = ranges[newerIndex - 1] as BatchRange;
  const newer = ranges[newerIndex] as BatchRange;
  if (older.to !== newer.from || !isMergeable(older, newer)) return;

  const isBurst = elapsed(newer.request.sentAt, latest.request.sentAt) < BURST_MILLIS;
  if (!isBurst) return;

  merge(older, newer);
  ranges.splice(newerIndex, 1);
}

/** Reduces the number of ranges to `maxRanges`. */
export function compactRanges(list: RangeList, maxRanges: number): void {
  // At this ratio, even a range one offset from an end could span the whole leadership.
  const maxSizeRatio = list.to - list.from;
  let sizeRatio = FIRST_SIZE_RATIO;
  while (list.ranges.length > maxRanges && sizeRatio < maxSizeRatio) {
    mergeRanges(list, sizeRatio);
    sizeRatio *= SIZE_RATIO_GROWTH;
  }

  // Ranges of different connections can't be merged. If too many are left, the oldest are dropped, except for the very first.
  const excess = list.ranges.length - maxRanges;
  if (excess > 0) list.ranges.splice(1, excess);
}

/** Merges successive ranges of each connection. */
function mergeRanges(list: RangeList, sizeRatio: number): void {
  const isSmallEnough = (from: number, to: number) => {
    const distanceToNearerEnd = Math.min(from - list.from, list.to - to);
    return to - from <= sizeRatio * distanceToNearerEnd;
  };
  const latestByConnection = new Map<ProducerConnection | null, BatchRange>();
  const keptRanges: BatchRange[] = [];

  for (const range of list.ranges) {
    const older = latestByConnection.get(range.connection);
    if (older !== undefined && isMergeable(older, range) && isSmallEnough(older.from, range.to)) {
      merge(older, range);
    } else {
      latestByConnection.set(range.connection, range);
      keptRanges.push(range);
    }
  }
  list.ranges = keptRanges;
}
