import { UNKNOWN_OFFSET } from '../../../../protocol/schema/special-values.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../../request/timings.ts';
import type { ConsumerRead, FetchPosition } from '../../../entities/consumers/positions.ts';
import { committedOffsetsOfConsumer, positionsOfConsumer } from '../../../inference/consumers/partition-consumers.ts';
import type { OffsetReset } from '../../../model/consumers/fetch-position.ts';
import type { Model } from '../../../model/model.ts';
import { secondsOf } from '../../../model/statistics/series.ts';

/** A consumer got OFFSET_OUT_OF_RANGE at the offset `from`, and went on at the offset `to`. Any of the offsets may be unknown. */
export interface Jump extends OffsetReset, ConsumerRead {
  /** `forward` or `back` if both `from` and `to` are known. */
  readonly kind: 'forward' | 'back' | 'beyond-log-end' | 'unknown';
  /** The high watermark at the time of the error or, if that is unknown, the first one in the capture. */
  readonly logEnd: number;
}

/** Null if the consumer got no OFFSET_OUT_OF_RANGE, or got it for a valid offset. */
export function jumpOf(model: Model, position: FetchPosition): Jump | null {
  const { reset, topic, partition, group } = position;
  if (reset === null) return null;

  const { log } = partition;
  const to = isKnownOffset(reset.to) ? reset.to : firstOffsetOnNextConnection(model, position, reset);
  const logStart = isKnownOffset(reset.logStart) ? reset.logStart : (log?.logStartOffset ?? UNKNOWN_OFFSET);
  const logEndAtError = log?.highWatermark.at(secondsOf(reset.request.answeredAt)) ?? null;

  // A follower or a new leader that is slightly behind also rejects valid offsets (KIP-392).
  const wasOffsetValid = isKnownOffset(to) ? to === reset.from : isKnownToBeInLog(reset.from, logStart, logEndAtError);
  if (wasOffsetValid) return null;

  const firstCapturedLogEnd = log?.highWatermark.first?.value ?? UNKNOWN_OFFSET;
  const logEnd = logEndAtError ?? firstCapturedLogEnd;
  const jump = { ...reset, topic, partition, group, to, logStart, logEnd };
  return { ...jump, kind: kindOf(jump) };
}

export function isKnownOffset(offset: number): boolean {
  return offset >= 0;
}

function firstOffsetOnNextConnection(model: Model, position: FetchPosition, { request }: OffsetReset): number {
  const isLaterAndValid = (other: FetchPosition) => other.reset === null && isAfter(other.request.sentAt, request.answeredAt);
  return positionsOfConsumer(model, position).find(isLaterAndValid)?.firstOffset ?? UNKNOWN_OFFSET;
}

function isKnownToBeInLog(offset: number, logStart: number, logEnd: number | null): boolean {
  if (!isKnownOffset(logStart) || logEnd === null) return false;
  return offset >= logStart && offset <= logEnd;
}

function kindOf({ request, partition, from, to, logStart, logEnd }: Omit<Jump, 'kind'>): Jump['kind'] {
  if (isKnownOffset(from) && isKnownOffset(to)) return to > from ? 'forward' : 'back';

  // A high watermark from long before proves nothing, because the log may have grown since.
  const logEndSeenAt = partition.log?.highWatermark.lastSeenAt;
  if (!logEndSeenAt) return 'unknown';
  const isLogEndCurrent = elapsed(logEndSeenAt, request.sentAt) < PROPAGATION_MILLIS;
  const isBeyondLog = from > logStart && from > logEnd;
  return isLogEndCurrent && isBeyondLog ? 'beyond-log-end' : 'unknown';
}

export function hasResumed({ to }: Jump): boolean {
  return isKnownOffset(to);
}

export function isJumpToLogEnd({ kind, to, logStart, logEnd }: Jump): boolean {
  const wentPastLogStart = isKnownOffset(logStart) && to > logStart;
  return kind === 'forward' && wentPastLogStart && to >= logEnd;
}

/** Whether the application may have asked for offset 0 only to read the log from its start, wherever that is. */
export function mayOnlySeekLogStart(model: Model, jump: Jump): boolean {
  const wentFromZeroToLogStart = jump.from === 0 && jump.to > 0 && jump.to === jump.logStart && jump.skippedInEarlierResets === 0;
  return wentFromZeroToLogStart && !committedOffsetsOfConsumer(model, jump).some(({ committed }) => committed.first?.value === 0);
}

export function wasOffsetDeleted({ from, logStart }: Jump): boolean {
  return isKnownOffset(from) && from < logStart;
}

/** The skipped offsets below the log start: 30 for a jump from 10 to 100 in a log that starts at 40. */
export function countDeletedOffsets({ from, to, logStart }: Jump): number {
  const endOfDeleted = Math.min(logStart, to);
  return Math.max(0, endOfDeleted - from);
}
