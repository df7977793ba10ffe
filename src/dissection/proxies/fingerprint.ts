import { isLoopback } from '../../contract/address.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { KafkaConnection } from '../../pipeline/kafka/exchange.ts';
import type { FrameDigest } from '../../pipeline/kafka/frame-digest.ts';
import type { ComparedRequest, LegRequest } from '../../pipeline/kafka/leg-sink.ts';
import { proxyApis } from './apis.ts';
import { type Leg, LegExchange, type Transport } from './leg.ts';
import type { Route } from './route.ts';

export interface PostponedSink {
  /** Announces a request that was postponed, and has turned out not to be a copy. */
  request(connection: KafkaConnection, request: LegRequest): void;
}

/** All that is kept of a pending request until its connection becomes a leg. The first requests of every connection get one. */
export class Fingerprint implements ComparedRequest {
  readonly transport: Transport;
  readonly request: LegRequest;
  readonly apiKey: number;
  readonly digest: FrameDigest;
  /** The stream offset of the request's first byte. */
  readonly offset: number;
  readonly route: Route;
  /** See {@link hasUncertainAddresses}. */
  readonly isPostponed: boolean;
  /** Its place in `RecentRequests`; -1 if it has none. */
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

  /** Stops comparing the request, which has found no counterpart. */
  forget(sink: PostponedSink): void {
    const { transport, request } = this;
    request.compared = null;
    if (!proxyApis.has(request.apiKey)) transport.unmatchedRequests++;
    if (this.isPostponed) sink.request(transport.connection, request);
  }

  /** Whether the other request may have the same bytes. A lone response matches every request of its API. */
  matches(other: Fingerprint | LegExchange): boolean {
    if (other.apiKey !== this.apiKey) return false;
    if (other.request === null) return true;

    const digest = other instanceof Fingerprint ? other.digest : other.request.digest;
    return other.request.bytes === this.request.bytes && !digest.differsFrom(this.digest);
  }
}

/**
 * Without a handshake, later packets may change whom a request belongs to. A reply shows the address that a redirected connection is meant
 * for, and the second packet of a connection may be the first that the capture has before NAT.
 */
function hasUncertainAddresses({ client, server, endsOnLoopback }: Route, ordinal: number): boolean {
  const mayBeRedirected = endsOnLoopback && isLoopback(server) && !isLoopback(client);
  return ordinal === 0 || mayBeRedirected;
}
