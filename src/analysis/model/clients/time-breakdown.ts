import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isKnownBefore } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';

/** Where the time of a client's Produce or Fetch requests went: sums of milliseconds over all its connections. The sums don't overlap. */
export class RequestTimeBreakdown {
  /** Requests with a response. */
  responses = 0;
  /** Time in which the broker had the whole request and no reason to wait. */
  brokerMillis = 0;
  /** Time in which the broker waited for records, as the client had asked. */
  askedWaitMillis = 0;
  /** Time in which the request or the response was in transit. */
  transitMillis = 0;
  /** Requests that followed another one on their connection. */
  requestsAfterFirst = 0;
  /** Time from a response to the next request on its connection. */
  pauseMillis = 0;
  /** Time after a throttled response, in which the client waits or the broker doesn't read from the connection (KIP-219). */
  throttledMillis = 0;
  /** Requests that were sent before the previous response came. */
  pipelined = 0;
  /** Fetches that returned records. */
  withRecords = 0;
  /** Fetches that returned records only after their full `fetch.max.wait.ms`, because less than `fetch.min.bytes` was available. */
  heldWithRecords = 0;
  connections = 0;

  get isMostlyPipelined(): boolean {
    return this.pipelined > this.requestsAfterFirst / 2;
  }
}

/** The times of one exchange, besides those of its `RequestInfo`. */
export interface ExchangeTimes {
  /** The request's last packet. */
  readonly requestEnd: PacketPosition;
  /** The response's first packet; null with acks=0. */
  readonly responseStart: PacketPosition | null;
  /** How long the client let the broker wait. */
  readonly allowedWaitMillis: number;
  /** The round-trip time between the capture point and the broker; 0 if it isn't known. */
  readonly roundTripMillis: number;
  /** The throttle time in the response. */
  readonly throttleMillis: number;
}

/**
 * Splits the time of one connection into the sums of a {@link RequestTimeBreakdown}. Responses come in order, so each exchange accounts for
 * the time from the previous response to its own.
 */
export class ConnectionTimer {
  #previousResponseAt: PacketPosition | null = null;
  #previousThrottleMillis = 0;
  #isConnectionCounted = false;

  /** Adds an exchange to the sums. Returns how long the broker held the request, not counting its wait behind the previous request. */
  add(breakdown: RequestTimeBreakdown, { sentAt, answeredAt }: RequestInfo, times: ExchangeTimes): number {
    const previousResponseAt = this.#previousResponseAt;
    const isPipelined = isKnownBefore(sentAt, previousResponseAt);
    const exchangeStart = isPipelined ? previousResponseAt : sentAt;
    const exchangeMillis = elapsed(exchangeStart, answeredAt);
    // An exchange is skipped if its packets have no times, or times in the wrong order.
    if (Number.isNaN(exchangeMillis) || exchangeMillis < 0) return 0;

    if (!this.#isConnectionCounted) breakdown.connections++;
    if (times.responseStart !== null) breakdown.responses++;
    if (previousResponseAt !== null) breakdown.requestsAfterFirst++;
    if (isPipelined) breakdown.pipelined++;

    // The time has three parts: the client's pause before the request, the time for which the broker held it, and the transit.
    const pauseMillis = previousResponseAt === null ? 0 : Math.max(0, elapsed(previousResponseAt, sentAt));
    const brokerFreeAt = previousResponseAt ?? sentAt;
    const heldMillis = millisAtBroker(times, brokerFreeAt);
    breakdown.transitMillis += Math.max(0, exchangeMillis - heldMillis);
    this.addPauseAndHold(breakdown, pauseMillis, heldMillis, times.allowedWaitMillis);

    this.#isConnectionCounted = true;
    this.#previousResponseAt = answeredAt;
    this.#previousThrottleMillis = Math.max(0, times.throttleMillis);
    return heldMillis;
  }

  /**
   * Divides the client's pause and the broker's hold among their causes.
   *
   * For example, after a response with a throttle time of 100 ms, a client pauses for 30 ms. It then sends a Fetch that allows a wait of
   * 500 ms, and the broker holds it for 600 ms. The throttle explains the pause and 70 ms of the hold. Of the other 530 ms, the client
   * asked for 500, and 30 are the broker's own.
   */
  private addPauseAndHold(breakdown: RequestTimeBreakdown, pauseMillis: number, heldMillis: number, allowedWaitMillis: number): void {
    // A throttle explains the pause first. If the client didn't wait it out, the broker holds the request for the rest of it.
    const throttledPauseMillis = Math.min(pauseMillis, this.#previousThrottleMillis);
    const throttledHoldMillis = Math.min(heldMillis, this.#previousThrottleMillis - throttledPauseMillis);
    breakdown.throttledMillis += throttledPauseMillis + throttledHoldMillis;
    breakdown.pauseMillis += pauseMillis - throttledPauseMillis;

    // Of the remaining time at the broker, only what exceeds the wait that the client allowed is the broker's own.
    const remainingMillis = heldMillis - throttledHoldMillis;
    const askedMillis = Math.min(remainingMillis, allowedWaitMillis);
    breakdown.askedWaitMillis += askedMillis;
    breakdown.brokerMillis += remainingMillis - askedMillis;
  }

  /** Called when requests may be missing from the capture, so that the time until the next request isn't counted as a pause. */
  forgetPreviousResponse(): void {
    this.#previousResponseAt = null;
    this.#previousThrottleMillis = 0;
  }
}

/** How long the broker held a request, from when the request had arrived and the broker was free for it; 0 without a response. */
function millisAtBroker({ requestEnd, responseStart, roundTripMillis }: ExchangeTimes, brokerFreeAt: PacketPosition): number {
  const sinceArrivalMillis = elapsed(requestEnd, responseStart) - roundTripMillis;
  if (Number.isNaN(sinceArrivalMillis) || sinceArrivalMillis <= 0) return 0;

  // A broker handles a connection's requests one at a time, so it starts on a pipelined request only after the previous response. Both
  // responses take equally long to reach the capture point, so no round trip is subtracted here.
  const sinceFreeMillis = elapsed(brokerFreeAt, responseStart);
  return Math.max(0, Math.min(sinceArrivalMillis, sinceFreeMillis));
}
