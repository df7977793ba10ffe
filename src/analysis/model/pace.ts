import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { elapsed } from '../instants.ts';
import type { Origin } from './clients.ts';

/** Where the time of a client's Produce or Fetch requests went, in sums of milliseconds over its connections. No time is in two sums. */
export class Pace {
  /** Requests with a response. */
  responses = 0;
  /** The broker had the whole request, and had no reason to wait. */
  brokerMillis = 0;
  /** The client had asked the broker to wait for records. */
  askedMillis = 0;
  /** The request or the response was on its way. */
  transitMillis = 0;
  /** Requests that followed another one on their connection. */
  successors = 0;
  /** From a response to the next request on its connection. */
  pauseMillis = 0;
  /** After a response with a throttle time, the client waits or the broker doesn't read (KIP-219). */
  throttledMillis = 0;
  /** Requests that were sent before the previous response came. */
  pipelined = 0;
  /** Fetches that returned records. */
  withRecords = 0;
  /** Those that returned them only when their whole wait was over: there were fewer bytes than `fetch.min.bytes`. */
  heldWithRecords = 0;
  connections = 0;
}

/** The times of one exchange, besides those of its origin. */
export interface ExchangeTimes {
  /** The request's last packet. */
  readonly sent: PacketPosition;
  /** The response's first packet; null with acks=0. */
  readonly responded: PacketPosition | null;
  /** How long the client let the broker wait. */
  readonly allowedMillis: number;
  /** From where the capture was taken to the broker and back; 0 where it isn't known. */
  readonly roundTripMillis: number;
  /** Of the response. */
  readonly throttleMillis: number;
}

/** Divides the time of one connection. Responses come in order, so each exchange has the time from the previous response to its own. */
export class ConnectionPace {
  #previous: PacketPosition | null = null;
  #throttleMillis = 0;
  #isCounted = false;

  /** Returns how long the broker held the request, not counting its wait behind the previous one. */
  add(pace: Pace, { first, last }: Origin, times: ExchangeTimes): number {
    const previous = this.#previous;
    const sincePrevious = elapsed(previous, first);
    const pause = previous === null ? 0 : Math.max(0, sincePrevious);
    const total = elapsed(sincePrevious < 0 ? previous : first, last);
    if (!(total >= 0)) return 0;
    // A request that arrived before the previous response left was at the broker from then on.
    const untilResponse = elapsed(times.sent, times.responded) - times.roundTripMillis;
    const held = untilResponse > 0 ? Math.max(0, Math.min(untilResponse, elapsed(previous ?? first, times.responded))) : 0;
    const throttledPause = Math.min(pause, this.#throttleMillis);
    const throttledHold = Math.min(held, this.#throttleMillis - throttledPause);
    const asked = Math.min(held - throttledHold, times.allowedMillis);
    if (!this.#isCounted) pace.connections++;
    if (times.responded !== null) pace.responses++;
    if (previous !== null) pace.successors++;
    if (sincePrevious < 0) pace.pipelined++;
    pace.askedMillis += asked;
    pace.brokerMillis += held - throttledHold - asked;
    pace.transitMillis += Math.max(0, total - held);
    pace.throttledMillis += throttledPause + throttledHold;
    pace.pauseMillis += pause - throttledPause;
    this.#isCounted = true;
    this.#previous = last;
    this.#throttleMillis = Math.max(0, times.throttleMillis);
    return held;
  }

  /** Requests may be missing from the capture, so the time until the next one is no pause. */
  interrupted(): void {
    this.#previous = null;
    this.#throttleMillis = 0;
  }
}
