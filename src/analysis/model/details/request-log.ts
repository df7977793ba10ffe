import { withoutQuarter } from '../../../base/collections.ts';
import { MAX_API_USAGES, MAX_CONNECTION_EVENTS, MAX_STORE_TEXT, MAX_SUMMARY_ROWS } from '../../../limits.ts';
import { nanosBetween, type PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type Call, type Closing, wasLeftWaiting } from '../../../pipeline/kafka/exchange.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import { Store } from '../bounded.ts';
import { isConnected } from '../bounded-map.ts';
import { senderTextLength } from '../clients.ts';
import { StoreSize } from '../heap-budget.ts';
import { SparseTimeHistogram } from '../percentiles.ts';
import { ResponseCounts } from '../requests.ts';

/** The most versions of one API that are kept for a client. Only a fuzzer uses more. */
const MAX_VERSIONS = 8;
/** The most requests in flight that are tracked on a connection. The Java client allows 5 for a producer by default, and otherwise 100. */
const MAX_IN_FLIGHT = 100;
/** The estimated heap size of one `ApiUsage`. */
const USAGE_BYTES = 1500;
/** The estimated heap size of one `Close`, which keeps the state of its connection in memory. */
const CLOSE_BYTES = 4000;
/** A full log drops the usages with the fewest requests. This bonus for connected clients exceeds any count, so that they go last. */
const CONNECTED_WORTH = 2 ** 40;
/** The reasons for which an exchange can't be read whole. */
export const DAMAGES: ReadonlySet<Call['reason']> = new Set(['gap', 'snaplen', 'malformed', 'not-decrypted', 'frame-too-large']);
const SUMMED_COUNTERS = [
  'requests',
  'answered',
  'requestBytes',
  'responseBytes',
  'unanswered',
  'notExpected',
  'inFlight',
  'notCaptured',
  'damaged',
] as const;

/** The requests of one API that one client sent to one server. */
export class ApiUsage extends ResponseCounts {
  /** The first request. */
  readonly request: RequestInfo;
  readonly versions: number[] = [];
  /** The exchanges of which the capture lacks bytes, or that can't be decoded. */
  damaged = 0;
  readonly latency = new SparseTimeHistogram();
  /** The times between the starts of consecutive requests. */
  readonly intervals = new SparseTimeHistogram();
  /** The last packet of the latest exchange. */
  last: PacketPosition;
  /** The first packet of the latest request. */
  lastSent: PacketPosition;
  /** The requests whose response had an error, and their bytes. */
  failed = 0;
  failedBytes = 0;
  /** The log has dropped this usage, and added it to `droppedUsages`. Whoever still refers to it must get a new one from `ensureUsage`. */
  isDropped = false;

  constructor(request: RequestInfo) {
    super();
    this.request = request;
    this.last = this.lastSent = request.sentAt;
  }

  add(call: Call): void {
    const { first: requestStart, last: requestEnd } = call;
    const responseEnd = call.response?.last;
    this.count(call);
    this.#addVersion(call.apiVersion);
    if (DAMAGES.has(call.reason)) this.damaged++;

    if (this.requests > 1) this.intervals.record(nanosBetween(this.lastSent, requestStart));
    if (requestEnd && responseEnd) this.latency.record(nanosBetween(requestEnd, responseEnd));

    const lastPacket = responseEnd ?? requestStart;
    if (!isAfter(this.lastSent, requestStart)) this.lastSent = requestStart;
    if (isAfter(lastPacket, this.last)) this.last = lastPacket;
  }

  /** Adds the counts, versions and latencies of another client, for a total. */
  include(other: ApiUsage): void {
    for (const member of SUMMED_COUNTERS) this[member] += other[member];
    for (const version of other.versions) this.#addVersion(version);
    this.latency.include(other.latency);
  }

  #addVersion(version: number): void {
    if (this.versions.length < MAX_VERSIONS && !this.versions.includes(version)) this.versions.push(version);
  }
}

/** One request, with what is needed to compare it with the client's other requests. */
export interface SentRequest {
  readonly call: Call;
  readonly usage: ApiUsage;
  readonly bytes: number;
  /** How long the connection had been silent before it; NaN for the first request. */
  readonly silenceMillis: number;
  /** What a Produce or Fetch declared, and the topics that it or its response named. */
  declared: { readonly acks: number | null; readonly maxWaitMs: number; readonly maxBytes: number | null } | null;
  topics: readonly { readonly topic: string }[];
}

/**
 * The recent requests of an open connection, from which `requestAt` tells what the client was waiting for when the connection closed. Each
 * request is recorded together with its response, so the time of the response is already known.
 */
export class ConnectionLog {
  /** By API key. */
  readonly usages: (ApiUsage | undefined)[] = [];
  requests = 0;
  latest: SentRequest | null = null;
  /** The oldest request that never got a whole response. It is reset to null when a later request is answered. */
  waiting: SentRequest | null = null;
  #lastActivityAt: PacketPosition | null = null;
  /** The earlier requests whose responses came only after the latest request was sent, oldest first. */
  readonly #inFlight: SentRequest[] = [];

  recordRequest(call: Call, usage: ApiUsage, bytes: number): void {
    const { first, last, response, responseState } = call;
    this.updateInFlight(first);

    this.requests++;
    this.latest = { call, usage, bytes, silenceMillis: elapsed(this.#lastActivityAt, first), declared: null, topics: [] };
    this.#lastActivityAt = response?.last ?? last ?? first;

    if (responseState === 'answered') this.waiting = null;
    else if (responseState === 'cut-short' || wasLeftWaiting(responseState)) this.waiting ??= this.latest;
  }

  /** Adds the previous request if it was still in flight when the next one was sent, and removes those that were answered by then. */
  private updateInFlight(nextSentAt: PacketPosition): void {
    const inFlight = this.#inFlight;
    const previous = this.latest;
    const isPreviousInFlight = previous !== null && isAnsweredAfter(previous, nextSentAt);
    if (isPreviousInFlight && inFlight.length < MAX_IN_FLIGHT) inFlight.push(previous);

    while (inFlight[0] !== undefined && !isAnsweredAfter(inFlight[0], nextSentAt)) inFlight.shift();
  }

  /** The oldest request that had no whole response at the close, else the last request. A broker may still respond after a FIN. */
  requestAt({ at }: Closing): SentRequest | null {
    return this.#inFlight.find((sentRequest) => isAnsweredAfter(sentRequest, at)) ?? this.waiting ?? this.latest;
  }
}

function isAnsweredAfter({ call: { response } }: SentRequest, at: PacketPosition): boolean {
  return response !== null && isAfter(response.first, at);
}

/** The end of a connection that carried requests. */
export interface Close extends Closing {
  readonly request: RequestInfo;
  /** The oldest request without a whole response, else the last request. */
  readonly sentRequest: SentRequest;
  /** The number of requests on the connection. */
  readonly requests: number;
  /** Its ApiVersions was refused, and not sent again. */
  readonly isUnnegotiated: boolean;
}

/** How many topics a Metadata request for all topics returned. */
export interface TopicListing {
  readonly request: RequestInfo;
  readonly topics: number;
}

/** The requests of each client, and what came just before each error and each close. */
export class RequestLog extends Store {
  readonly usages = new Map<string, ApiUsage>();
  /** For each server and API, the sum of the usages that were dropped. The client in its `request` has no meaning. */
  readonly droppedUsages = this.map<string, ApiUsage>('request totals of servers', MAX_SUMMARY_ROWS, ({ request }) =>
    senderTextLength(request),
  );
  readonly closes = this.list<Close>('closed connections', MAX_CONNECTION_EVENTS, ({ request }) =>
    senderTextLength(request),
  ).withEntryBytes(CLOSE_BYTES);
  /** The requests that got an error, by their first packet, for as long as the model keeps that packet. */
  readonly failed = new WeakMap<PacketPosition, SentRequest>();
  /** For each client: its first listing of all topics, and the latest listing in which the number of topics changed. */
  readonly listings = new WeakMap<Client, { readonly first: TopicListing; latest: TopicListing }>();
  /** The characters from the capture that `usages` hold. */
  #usageText = 0;
  readonly #size = new StoreSize(this.limits.heap, MAX_API_USAGES, USAGE_BYTES);

  /** Finds or creates the counters for a request's client, API and server. */
  ensureUsage(request: RequestInfo): ApiUsage {
    const key = `${request.client.serial} ${request.apiKey} ${request.server}`;
    let usage = this.usages.get(key);
    if (usage === undefined) {
      while (this.#size.left <= 0 || this.#usageText > MAX_STORE_TEXT) this.#dropQuietestQuarter();
      usage = new ApiUsage(request);
      this.usages.set(key, usage);
      this.#size.take(1);
      this.#usageText += senderTextLength(request);
    }
    return usage;
  }

  #dropQuietestQuarter(): void {
    const worthOf = ({ request, requests }: ApiUsage) => requests + (isConnected(request.client) ? CONNECTED_WORTH : 0);
    const [, dropped] = withoutQuarter([...this.usages], ([, usage]) => worthOf(usage));

    for (const [key, usage] of dropped) {
      const { request } = usage;
      const serverTotal = this.droppedUsages.ensure(`${request.apiKey} ${request.server}`, () => new ApiUsage(request));
      serverTotal.include(usage);

      usage.isDropped = true;
      this.usages.delete(key);
      this.#size.release(1);
      this.#usageText -= senderTextLength(request);
      this.limits.countDropped('request counts of single clients');
    }
  }

  recordListing(listing: TopicListing): void {
    const clientListings = this.listings.get(listing.request.client);
    if (clientListings === undefined) this.listings.set(listing.request.client, { first: listing, latest: listing });
    else if (clientListings.latest.topics !== listing.topics) clientListings.latest = listing;
  }
}
