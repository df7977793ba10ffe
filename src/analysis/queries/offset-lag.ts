import type { CommittedOffset } from '../entities/offsets.ts';
import type { ShareOffset } from '../entities/shares.ts';
import { isInDoubt, plus } from '../entities/traffic.ts';

/** How far a consumer group or a share group has got in a partition. */
export type Offset = CommittedOffset | ShareOffset;

/** Whether an offset is that of a consumer group, and not of a share group. */
export function isConsumerGroupOffset(offset: Offset): offset is CommittedOffset {
  return 'committed' in offset;
}

export function isShareOffset(offset: Offset): offset is ShareOffset {
  return !isConsumerGroupOffset(offset);
}

/**
 * The last lag of one partition; null if it is unknown. That includes a high watermark below the committed offset, and a committed offset
 * that is in doubt because the capture lacks the ends of the transactions that committed it.
 */
export function lagOf(offset: Offset): number | null {
  if (!isConsumerGroupOffset(offset)) return offset.latest.lag;

  const committed = offset.committed.value;
  const highWatermark = offset.log?.highWatermark.value ?? null;
  if (committed === null || highWatermark === null || highWatermark < committed || isInDoubt(offset)) return null;
  return highWatermark - committed;
}

export function hasLag(offset: Offset): boolean {
  return lagOf(offset) !== null;
}

/** The sum of the known lags; null if none is known. */
export function lagSum(offsets: readonly Offset[]): number | null {
  return offsets.map(lagOf).reduce(plus, null);
}
