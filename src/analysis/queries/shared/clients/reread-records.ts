import { groupBy, sumOf } from '../../../../base/collections.ts';
import type { FetchPosition } from '../../../entities/consumers/positions.ts';

interface OffsetCounts {
  readonly distinctOffsets: number;
  readonly repeatedOffsets: number;
}

/**
 * How many records of a topic a client received more than once. There are two estimates. Each may be too high, so the smaller is used:
 *
 * - The offsets that it received again. But after compaction, or at a transaction marker, an offset has no record.
 * - The surplus of records over distinct offsets. But a Fetch at offset 6 gets the whole batch [0, 10): 10 records for 4 offsets.
 */
export function countRereadRecords(receivedRecords: number, positions: readonly FetchPosition[]): number {
  const { distinctOffsets, repeatedOffsets } = countOffsets(positions.filter(hasReceivedRecords));
  const surplusRecords = receivedRecords - distinctOffsets;
  return Math.max(0, Math.min(repeatedOffsets, surplusRecords));
}

function hasReceivedRecords({ deliveredFrom }: FetchPosition): boolean {
  return deliveredFrom >= 0;
}

/** Each position has the range of offsets that one connection received from one partition, and counts the repeats within that range. */
function countOffsets(positions: readonly FetchPosition[]): OffsetCounts {
  let repeatedOffsets = sumOf(positions, ({ redeliveredOffsets }) => redeliveredOffsets);
  let distinctOffsets = 0;

  // Ranges may also overlap each other: [0, 10) and [6, 15) have 4 repeated offsets, and 15 distinct ones.
  for (const partitionPositions of groupBy(positions, ({ partition }) => partition).values()) {
    partitionPositions.sort((one, other) => one.deliveredFrom - other.deliveredFrom);
    let coveredUpTo = 0;
    for (const { deliveredFrom: start, furthestOffset: end } of partitionPositions) {
      const overlapEnd = Math.min(coveredUpTo, end);
      const firstNewOffset = Math.max(coveredUpTo, start);
      repeatedOffsets += Math.max(0, overlapEnd - start);
      distinctOffsets += Math.max(0, end - firstNewOffset);
      coveredUpTo = Math.max(coveredUpTo, end);
    }
  }
  return { distinctOffsets, repeatedOffsets };
}
