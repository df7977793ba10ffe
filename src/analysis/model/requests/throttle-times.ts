import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { secondsOf } from '../statistics/series.ts';

/** The throttle times of one episode, and the responses of the same client and API that had none. Times are seconds since 1970. */
export class ThrottleTimes {
  /** When the last throttle time runs out. */
  until = 0;
  /** The time that at least one throttle time covers. Those of several connections may overlap. */
  heldSeconds = 0;
  /** Responses without a throttle time, between the first and the last one with it. */
  unthrottledBetween = 0;
  /** Responses without a throttle time since the last one with it, from the same broker. */
  unthrottledSince = 0;
  firstUnthrottledAt: PacketPosition | null = null;
  lastUnthrottledAt: PacketPosition | null = null;
  #lastThrottled: RequestInfo;

  constructor(request: RequestInfo) {
    this.#lastThrottled = request;
  }

  recordThrottle(request: RequestInfo, millis: number): void {
    const from = secondsOf(request.answeredAt);
    const until = Math.max(this.until, from + millis / 1000);
    this.heldSeconds += until - Math.max(this.until, from);
    this.until = until;

    // An exchange that follows a gap in the TCP stream is reported late, and so out of order.
    if (isAfter(this.#lastThrottled.answeredAt, request.answeredAt)) return;

    this.#lastThrottled = request;
    this.unthrottledBetween += this.unthrottledSince;
    this.unthrottledSince = 0;
    this.firstUnthrottledAt = null;
    this.lastUnthrottledAt = null;
  }

  /** Each broker enforces a quota by itself, and each user may have another one. So other brokers and users prove nothing. */
  recordUnthrottled({ server, principal, answeredAt }: RequestInfo): void {
    const throttled = this.#lastThrottled;
    const mayBeSameUser = throttled.principal === null || throttled.principal === principal;
    if (server !== throttled.server || !mayBeSameUser || !isAfter(answeredAt, throttled.answeredAt)) return;

    this.unthrottledSince++;
    this.firstUnthrottledAt ??= answeredAt;
    if (this.lastUnthrottledAt === null || isAfter(answeredAt, this.lastUnthrottledAt)) this.lastUnthrottledAt = answeredAt;
  }
}
