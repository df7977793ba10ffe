import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Fetched } from '../traffic/traffic-events.ts';

/**
 * A "run" is an unbroken series of incremental fetches in a fetch session (KIP-227). Their responses omit the partitions that have not
 * changed, so each response also confirms the state of the omitted partitions.
 *
 * `Fetcher` updates this object in place for each response, and all partitions of the session refer to it. So they know until when their
 * state held, without being visited.
 */
export interface SessionRun {
  /** What `last` was before the latest response. */
  previous: PacketPosition;
  /** The last response that confirmed the omitted partitions. A throttled one doesn't. */
  last: PacketPosition;
}

/** A read_committed consumer waited at the last stable offset, with records beyond it. */
export interface StableOffsetWait {
  readonly offset: number;
  readonly first: PacketPosition;
  /**
   * `until.last` is the end of the wait so far. During the wait, `until` is the shared {@link SessionRun}, so the end advances with each
   * response of the session. `freezeWaitEnd` puts a fixed time in its place.
   */
  until: { readonly last: PacketPosition };
  highWatermark: number;
  /** When the high watermark last rose during the wait; null if it never did. */
  logGrewAt: PacketPosition | null;
  isOver: boolean;
  /** The longest other wait of this consumer in this partition. */
  longestOtherMillis: number;
}

/** The waits of one consumer in one partition. */
interface Waits {
  /** The current wait; null if the consumer is not waiting. */
  transactionWait: StableOffsetWait | null;
  longestPastWait: StableOffsetWait | null;
  /** The number and the total length of the waits that are over. */
  pastWaitCount: number;
  waitedMillis: number;
}

/** Begins, extends or ends the wait of a read_committed consumer at the last stable offset. */
export function trackWait(waits: Waits, fetchOffset: number, event: Fetched, run: SessionRun): void {
  const { request, batches, highWatermark, lastStableOffset } = event;
  if (waits.transactionWait !== null && waits.transactionWait.offset !== lastStableOffset) endWait(waits, waits.transactionWait, run);

  const hasOpenTransaction = lastStableOffset >= 0 && lastStableOffset < highWatermark;
  // If the fetch offset is unknown, an empty response shows that the consumer has read all that it may.
  const isEmptyAtUnknownOffset = fetchOffset < 0 && batches.bytes === 0;
  const isAtStableOffset = Math.max(fetchOffset, batches.nextOffset) >= lastStableOffset || isEmptyAtUnknownOffset;
  if (!hasOpenTransaction || !isAtStableOffset) return;

  waits.transactionWait ??= {
    offset: lastStableOffset,
    first: request.answeredAt,
    until: run,
    highWatermark,
    logGrewAt: null,
    isOver: false,
    longestOtherMillis: waitMillis(waits.longestPastWait),
  };
  // An existing wait may have been frozen, as when its partition left the fetch session. Its end now advances again.
  waits.transactionWait.until = run;
  if (highWatermark > waits.transactionWait.highWatermark) waits.transactionWait.logGrewAt = request.answeredAt;
  waits.transactionWait.highWatermark = highWatermark;
}

function endWait(waits: Waits, wait: StableOffsetWait, run: SessionRun): void {
  // The transaction was last seen open in the previous response. The time since then may be the consumer's own delay.
  freezeWaitEnd(wait, run);
  wait.isOver = true;
  waits.transactionWait = null;

  const millis = waitMillis(wait);
  waits.pastWaitCount++;
  waits.waitedMillis += wholeMillis(millis);

  const { longestPastWait } = waits;
  if (longestPastWait === null || millis > waitMillis(longestPastWait)) waits.longestPastWait = wait;
  else longestPastWait.longestOtherMillis = Math.max(longestPastWait.longestOtherMillis, millis);
}

/** If the end of a wait still advances with `run`, fixes it at the run's previous response. An end that is already fixed stays. */
export function freezeWaitEnd(wait: StableOffsetWait | null, run: SessionRun): void {
  if (wait?.until === run) wait.until = { last: run.previous };
}

export function waitMillis(wait: StableOffsetWait | null): number {
  return wait === null ? 0 : elapsed(wait.first, wait.until.last);
}

/** Drops the fraction, and turns NaN, from packets without a time, into 0. */
export function wholeMillis(millis: number): number {
  return millis | 0;
}
