import type { RequestDigest } from '../../pipeline/kafka/request-digest.ts';
import type { ComparedRequest } from './compared-request.ts';
import { changesLocalAddress, type Route } from './route.ts';

/** The most requests that are remembered. Few are enough, since a proxy forwards a request within milliseconds. */
const MAX_IN_FLIGHT = 256;

const NONE = [] as const;

/** The latest requests without a response. They are searched only if the addresses allow a proxy, which is seldom. */
export class RequestsInFlight {
  /** A ring buffer. */
  readonly #requests: (ComparedRequest | null)[] = new Array(MAX_IN_FLIGHT).fill(null);
  /** The digest of each request, which identifies it, for a search with `indexOf`. */
  readonly #digests: (RequestDigest | null)[] = new Array(MAX_IN_FLIGHT).fill(null);
  #next = 0;
  readonly #countsByReceiver = new Map<string, number>();
  #toLoopback = 0;
  #inbound = 0;

  add(request: ComparedRequest): void {
    const at = this.#next;
    this.#next = (at + 1) % MAX_IN_FLIGHT;
    this.#clear(at);
    this.#requests[at] = request;
    this.#digests[at] = request.digest;
    this.#count(request.route, 1);
  }

  /** Removes and returns a request; null if it is not remembered. */
  take(digest: RequestDigest): ComparedRequest | null {
    const at = this.#digests.indexOf(digest);
    return at < 0 ? null : this.#clear(at);
  }

  /**
   * The requests of which `copy` may be a proxy's copy, oldest first. A PROXY protocol header names their client. Without one, they went to
   * the address that the copy comes from, or to another address of the capturing host.
   */
  forwardableAs(copy: ComparedRequest): readonly ComparedRequest[] {
    const { proxiedFor } = copy.connection;
    if (proxiedFor !== undefined) return this.filter(({ connection }) => connection.client === proxiedFor);
    const { sender, endsOnLoopback, isOutbound } = copy.route;
    const mayChangeAddress = !endsOnLoopback && (this.#toLoopback > 0 || (isOutbound && this.#inbound > 0));
    if (!mayChangeAddress && !this.#countsByReceiver.has(sender)) return NONE;
    return this.filter(({ bytes, route }) => bytes === copy.bytes && (route.receiver === sender || changesLocalAddress(copy.route, route)));
  }

  /** Oldest first. */
  filter(matches: (request: ComparedRequest) => boolean): ComparedRequest[] {
    const found: ComparedRequest[] = [];
    for (let i = 0; i < MAX_IN_FLIGHT; i++) {
      const request = this.#requests[(this.#next + i) % MAX_IN_FLIGHT];
      if (request && matches(request)) found.push(request);
    }
    return found;
  }

  #clear(at: number): ComparedRequest | null {
    const request = this.#requests[at] ?? null;
    if (request !== null) this.#count(request.route, -1);
    this.#requests[at] = null;
    this.#digests[at] = null;
    return request;
  }

  #count({ receiver, endsOnLoopback, isInbound }: Route, change: 1 | -1): void {
    if (endsOnLoopback) this.#toLoopback += change;
    if (isInbound) this.#inbound += change;
    if (receiver === null) return;
    const count = (this.#countsByReceiver.get(receiver) ?? 0) + change;
    if (count === 0) this.#countsByReceiver.delete(receiver);
    else this.#countsByReceiver.set(receiver, count);
  }
}
