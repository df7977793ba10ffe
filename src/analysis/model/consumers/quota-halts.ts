import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../request/instants.ts';
import type { FetchRound } from './fetch-round.ts';

/** A broker's timers don't fire early, apart from the rounding of its clock to milliseconds. */
const TIMER_MARGIN_MILLIS = 5;
/** A throttle time begins before its response is sent, so the capture shows only roughly when it ends. */
const UNMUTE_MARGIN_MILLIS = 50;
/** A consumer that asks again later than this after its throttle time was busy or paused, so it didn't wait for the quota alone. */
const MAX_PAUSE_MILLIS = 5000;

/** A period in which records were waiting for a connection, and a quota left all its Fetch responses empty. */
export interface QuotaHalt {
  /** The first throttled response that shows that records were waiting. */
  readonly first: PacketPosition;
  /** The last throttled response, and its throttle time. */
  readonly last: PacketPosition;
  readonly lastThrottleMillis: number;
}

/** Follows the halts of one connection. */
export class QuotaHalts {
  /** The halt that includes the latest response. */
  current: QuotaHalt | null = null;
  longestEnded: QuotaHalt | null = null;

  record(round: FetchRound, previous: FetchRound | null): void {
    const { request, throttleMillis } = round;
    const demand = throttleMillis === null ? null : demandOf(round, previous);
    if (demand === null || demand === 'none' || followsPause(round, previous)) this.#endCurrent(request.answeredAt);
    if (throttleMillis === null) return;

    const first = this.current?.first ?? (demand === 'records' ? request.answeredAt : null);
    if (first !== null) this.current = { first, last: request.answeredAt, lastThrottleMillis: throttleMillis };
  }

  #endCurrent(at: PacketPosition): void {
    if (this.current === null) return;

    // A broker may respond before the throttle time is over, as when it doesn't mute the connection.
    const { first, last, lastThrottleMillis } = this.current;
    const ended = { first, last, lastThrottleMillis: Math.min(lastThrottleMillis, elapsed(last, at)) };
    if (this.longestEnded === null || millisOf(ended) > millisOf(this.longestEnded)) this.longestEnded = ended;
    this.current = null;
  }
}

function millisOf({ first, last, lastThrottleMillis }: QuotaHalt): number {
  return elapsed(first, last) + lastThrottleMillis;
}

function followsPause({ request }: FetchRound, previous: FetchRound | null): boolean {
  return previous !== null && elapsed(previous.request.answeredAt, request.sentAt) - (previous.throttleMillis ?? 0) > MAX_PAUSE_MILLIS;
}

/**
 * What a throttled response had before the quota emptied it. A broker holds a Fetch until it has `minBytes` or `maxWaitMs` is over, and
 * only then applies the quota (`KafkaApis.handleFetchRequest`). So an early response had records, and an idle consumer waits in full.
 */
function demandOf({ request, minBytes, maxWaitMs }: FetchRound, previous: FetchRound | null): 'records' | 'none' | 'unknown' {
  if (minBytes <= 0 || maxWaitMs <= TIMER_MARGIN_MILLIS) return 'unknown';

  const sinceSent = elapsed(request.sentAt, request.answeredAt);
  if (sinceSent < maxWaitMs - TIMER_MARGIN_MILLIS) return 'records';
  if (previous === null || previous.throttleMillis === null) return 'none';

  // The broker reads no request until the previous throttle time is over (KIP-219), and only then begins to wait.
  const sinceUnmuted = elapsed(previous.request.answeredAt, request.answeredAt) - previous.throttleMillis;
  const wasMuted = sinceUnmuted > -UNMUTE_MARGIN_MILLIS;
  if (!wasMuted || sinceUnmuted >= maxWaitMs) return 'none';
  return sinceUnmuted < maxWaitMs - UNMUTE_MARGIN_MILLIS ? 'records' : 'unknown';
}
