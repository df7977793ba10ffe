// Whether a Produce or Fetch continues a run of earlier ones, for `trace` and the terminal view. `runTotal` is their sum for one partition.

import type { PartitionTransfer } from './transfer.ts';

/** The writes on one connection get rising offsets. Higher offsets than expected are no jump, since other producers write too. */
export function beginsBelowEndOfRun(write: PartitionTransfer, runTotal: PartitionTransfer): boolean {
  return isKnown(write.first) && write.first < runTotal.next;
}

/**
 * Whether a Fetch starts before the start of the run or beyond its end. If the run has read offsets 100 to 149, a Fetch at 90 or 160
 * is a jump. One at 120 is not: its records are marked as fetched again, or another consumer with the same client id reads them.
 */
export function fetchesOutsideRun({ offset: fetchOffset }: PartitionTransfer, runTotal: PartitionTransfer): boolean {
  // A Produce has no fetch offset.
  if (!isKnown(fetchOffset)) return false;

  // The run spans the records that it has read, if any, and the offset that it last asked for.
  const { first, offset: lastFetchOffset } = runTotal;
  const runStart = isKnown(first) ? Math.min(first, lastFetchOffset) : lastFetchOffset;
  const runEnd = endOfRun(runTotal);
  if (!isKnown(runEnd)) return false;

  return fetchOffset < runStart || fetchOffset > runEnd;
}

/** The offset at which the next Fetch is expected; -1 if it is unknown. */
export function endOfRun({ next, offset }: PartitionTransfer): number {
  return Math.max(next, offset);
}

function isKnown(offset: number): boolean {
  return offset >= 0;
}
