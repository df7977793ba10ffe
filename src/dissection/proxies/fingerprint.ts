import { isLoopback } from '../../contract/address.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { FrameDigest } from '../../pipeline/kafka/frame-digest.ts';
import type { ComparedRequest, LegRequest } from '../../pipeline/kafka/leg-sink.ts';
import { notAlwaysForwardedApis } from './apis.ts';
import { type Leg, LegExchange, type Transport } from './leg.ts';
import type { Route } from './route.ts';

export interface PostponedSink {
  /** Tells the analysis that a request began. This call was postponed for as long as the request might have been a copy. */
  request(connection: KafkaConnection, request: LegRequest): void;
}

/**
 * The checksum and addresses of a pending request, by which a proxy's or NAT's copy of it can be recognised. The first requests of every
 * connection get a fingerprint. Nothing else is kept until the connection becomes a {@link Leg}, a possible side of a proxy or NAT.
 */
export class Fingerprint implements ComparedRequest {
  readonly transport: Transport;
  readonly request: LegRequest;
  readonly apiKey: number;
  readonly digest: FrameDigest;
  /** The stream offset of the request's first byte. */
  readonly offset: number;
  readonly route: Route;
  /** The analysis hasn't been told that the request began, because later packets may change its addresses. */
  readonly isPostponed: boolean;
  /** Its index in the ring buffer of `RecentRequests`; -1 if it has none. */
  slot = -1;

  constructor(transport: Transport, request: LegRequest, digest: FrameDigest, offset: number) {
    this.transport = transport;
    this.request = request;
    this.apiKey = request.apiKey;
    this.digest = digest;
    this.offset = offset;
    this.route = transport.route;
    this.isPostponed = !transport.connection.fromStart && hasUncertainAddresses(this.route, request.ordinal);
  }

  get first(): PacketPosition {
    return this.request.first;
  }

  /** Returns a pending exchange for the request, which takes the fingerprint's place in `request.compared`. */
  toExchange(leg: Leg): LegExchange {
    const { request, digest, offset } = this;
    const { ordinal, apiVersion, bytes, clientId, expectsNoResponse } = request;
    const facts = { ordinal, apiVersion, bytes, clientId, expectsNoResponse, digest, offset };
    const exchange = new LegExchange(leg, request, leg.transport.seqAt('client', offset), facts, this.isPostponed);
    request.compared = exchange;
    return exchange;
  }

  /** Stops comparing a request that has no original or copy. Counts it as unmatched, and tells the analysis of it if it was postponed. */
  forget(sink: PostponedSink): void {
    const { transport, request } = this;
    request.compared = null;
    if (!notAlwaysForwardedApis.has(request.apiKey)) transport.unmatchedRequests++;
    if (this.isPostponed) sink.request(transport.connection, request);
  }

  /** Whether the other request may have the same bytes. A response without a captured request matches every request of its API. */
  matches(other: Fingerprint | LegExchange): boolean {
    if (other.apiKey !== this.apiKey) return false;
    if (other.request === null) return true;

    const digest = other instanceof Fingerprint ? other.digest : other.request.digest;
    return other.request.bytes === this.request.bytes && !digest.differsFrom(this.digest);
  }
}

/**
 * Whether later packets may change the addresses of a request, on a connection whose handshake is not in the capture. There are two cases:
 *
 * - The first request may have been captured only after NAT, so that the addresses before NAT come with the next packet.
 * - A connection that was redirected to loopback shows the address that it is meant for only in a reply.
 */
function hasUncertainAddresses({ client, server, endsOnLoopback }: Route, ordinal: number): boolean {
  const mayBeRedirected = endsOnLoopback && isLoopback(server) && !isLoopback(client);
  return ordinal === 0 || mayBeRedirected;
}
