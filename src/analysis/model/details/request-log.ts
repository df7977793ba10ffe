import { withoutQuarter } from '../../../base/collections.ts';
import { MAX_API_USAGES, MAX_CONNECTION_EVENTS, MAX_STORE_TEXT, MAX_SUMMARY_ROWS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Closing } from '../../../pipeline/kafka/exchange.ts';
import type { Client, RequestInfo } from '../../../request/request-info.ts';
import { senderTextLength } from '../clients/clients.ts';
import type { CloseMoment } from '../connections/recent-requests.ts';
import { Store } from '../memory/bounded.ts';
import { isConnected } from '../memory/bounded-map.ts';
import { StoreSize } from '../memory/store-size.ts';
import { ApiUsage } from './api-usage.ts';
import type { SentRequest } from './connection-log.ts';

/** The estimated heap size of one `ApiUsage`. */
const USAGE_BYTES = 1500;
/** The estimated heap size of one `Close`, which keeps the state of its connection in memory. */
const CLOSE_BYTES = 4000;
/** Exceeds any count of requests. */
const CONNECTED_BONUS = 2 ** 40;

const textLengthOf = ({ request }: { readonly request: RequestInfo }) => senderTextLength(request);

/** The end of a connection that carried requests. */
export interface Close extends Closing, CloseMoment<SentRequest> {
  readonly request: RequestInfo;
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
  readonly droppedUsages = this.map<string, ApiUsage>('request totals of servers', MAX_SUMMARY_ROWS, textLengthOf);
  readonly closes = this.list<Close>('closed connections', MAX_CONNECTION_EVENTS, textLengthOf).withEntryBytes(CLOSE_BYTES);
  /** The requests that got an error, by their first packet, for as long as the model keeps that packet. */
  readonly failed = new WeakMap<PacketPosition, SentRequest>();
  /** For each client: its first listing of all topics, and the latest listing in which the number of topics changed. */
  readonly listings = new WeakMap<Client, { readonly first: TopicListing; latest: TopicListing }>();
  /** The characters from the capture that `usages` hold. */
  #usageTextLength = 0;
  readonly #size = new StoreSize(this.limits.heap, MAX_API_USAGES, USAGE_BYTES);

  /** Finds or creates the counters for a request's client, API and server. */
  ensureUsage(request: RequestInfo): ApiUsage {
    const key = `${request.client.serial} ${request.apiKey} ${request.server}`;
    let usage = this.usages.get(key);
    if (usage === undefined) {
      while (this.#size.left <= 0 || this.#usageTextLength > MAX_STORE_TEXT) this.#dropQuietestQuarter();
      usage = new ApiUsage(request);
      this.usages.set(key, usage);
      this.#size.take(1);
      this.#usageTextLength += senderTextLength(request);
    }
    return usage;
  }

  /** Drops the usages with the fewest requests. Those of connected clients go last. */
  #dropQuietestQuarter(): void {
    const worthOf = ({ request, requests }: ApiUsage) => requests + (isConnected(request.client) ? CONNECTED_BONUS : 0);
    const [, dropped] = withoutQuarter([...this.usages], ([, usage]) => worthOf(usage));

    for (const [key, usage] of dropped) {
      const { request } = usage;
      const serverTotal = this.droppedUsages.ensure(`${request.apiKey} ${request.server}`, () => new ApiUsage(request));
      serverTotal.include(usage);

      usage.isDropped = true;
      this.usages.delete(key);
      this.#size.release(1);
      this.#usageTextLength -= senderTextLength(request);
      this.limits.countDropped('request counts of single clients');
    }
  }

  recordListing(listing: TopicListing): void {
    const clientListings = this.listings.get(listing.request.client);
    if (clientListings === undefined) this.listings.set(listing.request.client, { first: listing, latest: listing });
    else if (clientListings.latest.topics !== listing.topics) clientListings.latest = listing;
  }
}
