import type { Server } from '../../../../request/server.ts';
import type { CommittedOffset } from '../../../entities/consumers/offsets.ts';
import type { ShareOffset } from '../../../entities/consumers/shares.ts';
import { isInDoubt, plus } from '../../../entities/traffic.ts';
import { type ConsumedPartition, isWithoutCommit } from '../../../inference/consumers/group-partitions.ts';

/** How far a consumer group or a share group has got in a partition. */
export type Offset = ConsumedPartition | ShareOffset;

export function isCommittedOffset(offset: Offset): offset is CommittedOffset {
  return 'committed' in offset;
}

export function isShareOffset(offset: Offset): offset is ShareOffset {
  return 'latest' in offset;
}

/** Whether an offset is that of a consumer group, and not of a share group. */
export function isOfConsumerGroup(offset: Offset): offset is ConsumedPartition {
  return !isShareOffset(offset);
}

/** The group's coordinator. */
export function serverOf(offset: Offset): Server {
  return isShareOffset(offset) ? offset.request.server : offset.server;
}

/**
 * The last lag of one partition; null if it is unknown. That includes a high watermark below the committed offset, and a committed offset
 * that is in doubt because the capture lacks the ends of the transactions that committed it.
 */
export function lagOf(offset: Offset): number | null {
  if (isShareOffset(offset)) return offset.latest.lag;
  if (isWithoutCommit(offset)) return null;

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
