import type { PacketPosition } from '../../capture/packet.ts';
import { elapsed } from '../instants.ts';
import type { Origin } from './clients.ts';

/** Where the time of a client's Produce or Fetch requests went, in sums of milliseconds over its connections. */
export class Pace {
  /** Requests with a response. */
  responses = 0;
  /** From a request to its response, without `askedMillis`. It includes the network. */
  brokerMillis = 0;
  /** The part of that time in which the client had asked the broker to wait for records. */
  askedMillis = 0;
  /** Requests that followed another one on their connection. */
  successors = 0;
  /** From a response to the next request on its connection, without `throttledMillis`. */
  pauseMillis = 0;
  /** The part of that time for which the broker had told the client to wait (KIP-219). */
  throttledMillis = 0;
  /** Requests that were sent before the previous response came. */
  pipelined = 0;
  /** Fetches that returned records only when their whole wait was over: there were fewer than `fetch.min.bytes`. */
  heldWithRecords = 0;
  connections = 0;
}

/** Divides the time of one connection between the broker and the client. Responses come in order, so no time is counted twice. */
export class ConnectionPace {
  #previous: PacketPosition | null = null;
  #throttleMillis = 0;
  #isCounted = false;

  /** `allowedMillis` is how long the client let the broker wait for records. Returns the time to the response. */
  add(pace: Pace, { first, last }: Origin, allowedMillis: number, throttleMillis: number): number {
    const sincePrevious = elapsed(this.#previous, first);
    const millis = elapsed(sincePrevious < 0 ? this.#previous : first, last);
    if (!(millis >= 0)) return 0;
    if (!this.#isCounted) pace.connections++;
    if (last !== first) {
      pace.responses++;
      pace.askedMillis += Math.min(millis, allowedMillis);
      pace.brokerMillis += Math.max(0, millis - allowedMillis);
    }
    if (this.#previous !== null) pace.successors++;
    if (sincePrevious < 0) pace.pipelined++;
    else if (sincePrevious > 0) {
      pace.throttledMillis += Math.min(sincePrevious, this.#throttleMillis);
      pace.pauseMillis += Math.max(0, sincePrevious - this.#throttleMillis);
    }
    this.#isCounted = true;
    this.#previous = last;
    this.#throttleMillis = throttleMillis;
    return millis;
  }

  /** Requests may be missing from the capture, so the time until the next one is no pause. */
  interrupted(): void {
    this.#previous = null;
  }
}
