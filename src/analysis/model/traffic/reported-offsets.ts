// Responses on different connections can overtake each other. These functions keep an outdated response from lowering a known offset.
// An offset of -1 means that the response has none.

import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isOlderThanKnown } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { AUTO_COMMIT_MILLIS } from '../groups/members.ts';
import { ActivePeriods } from '../statistics/active-periods.ts';
import type { Gauge } from '../statistics/gauge.ts';
import { secondsAt, secondsOf } from '../statistics/series.ts';
import type { StoredPartitionLog } from './traffic-entries.ts';
import type { Watermarks } from './traffic-events.ts';

/** Followers that are in sync have a record well within this time: they wait at the leader with a Fetch. */
export const REPLICATION_SECONDS = 2;
/** Between the unobserved periods of a log, only so many of the longest observed ones are kept. */
const MAX_OBSERVED_PERIODS = 4;

/** Sets an offset that a response reports, unless it is lower than one that was seen while the request was in flight. */
export function recordOffset(gauge: Gauge, { sentAt, answeredAt }: RequestInfo, offset: number): void {
  const isLower = offset < (gauge.value ?? 0);
  const isStale = isLower && secondsOf(sentAt) <= (gauge.last?.time ?? 0);
  const isReadLate = isOlderThanKnown(answeredAt, gauge.lastSeenAt);
  if (offset >= 0 && !isStale && !isReadLate) gauge.set(answeredAt, offset);
}

/**
 * Call this before recording the `highWatermark` that a request found. `confirmedAt` is the last response in the request's fetch session,
 * which confirmed the previous value by omitting the partition (KIP-227).
 */
export function recordUnobservedPeriod(
  log: StoredPartitionLog,
  { sentAt }: RequestInfo,
  highWatermark: number,
  confirmedAt: PacketPosition | null,
): void {
  const { value, lastSeenAt } = log.highWatermark;
  if (value === null || highWatermark <= value) return;

  // A Fetch that the broker holds would return as soon as the high watermark rose, so the period ends with the request.
  const from = Math.max(secondsAt(lastSeenAt), secondsAt(confirmedAt));
  const to = secondsOf(sentAt);
  if (to - from < REPLICATION_SECONDS) return;

  log.unobservedPeriods ??= new ActivePeriods();
  log.unobservedPeriods.add(from, to, MAX_OBSERVED_PERIODS);
}

/** Call this after recording the high watermark of the same response. */
export function recordLastStableOffset(log: StoredPartitionLog, event: Watermarks): void {
  // Only a response with the current high watermark may lower the last stable offset. Any other may be out of date.
  const isLower = event.lastStableOffset < (log.lastStableOffset ?? 0);
  const isStale = isLower && event.highWatermark !== log.highWatermark.value;
  if (event.lastStableOffset < 0 || isStale) return;

  log.lastStableOffset = event.lastStableOffset;
  trackOpenTransaction(log, event);
}

function trackOpenTransaction(log: StoredPartitionLog, { request, lastStableOffset, highWatermark }: Watermarks): void {
  const { openTransaction } = log;
  if (openTransaction !== null && openTransaction.firstOffset !== lastStableOffset) {
    const endedAt = secondsOf(request.answeredAt);
    const wasLong = (endedAt - openTransaction.firstSeenAt) * 1000 >= AUTO_COMMIT_MILLIS;
    if (wasLong) log.lastLongTransaction = { ...openTransaction, endedAt };
    log.openTransaction = null;
  }

  if (lastStableOffset < highWatermark)
    log.openTransaction ??= { firstOffset: lastStableOffset, firstSeenAt: secondsOf(request.answeredAt), endedAt: null };
}
