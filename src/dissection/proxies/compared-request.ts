import { isLater, nanosBetween, type PacketPosition } from '../../pipeline/capture/packet.ts';
import type { KafkaConnection, LegRequest, LegTransport } from '../../pipeline/kafka/exchange.ts';
import type { RequestDigest } from '../../pipeline/kafka/request-digest.ts';
import { changesLocalAddress, type Route, routeOf } from './route.ts';

/** No response ends a Produce with acks=0, so only this limit keeps a much later request from passing for its copy. */
const MAX_FORWARDING_NANOS = 1e9;

/** A request that may be a proxy's copy of another, or may get one. */
export interface ComparedRequest extends LegRequest {
  readonly digest: RequestDigest;
  readonly connection: KafkaConnection;
  readonly transport: LegTransport;
  readonly route: Route;
  /** The request that this one seems to forward. */
  original: ComparedRequest | null;
  /** Another request seems to forward this one. */
  hasCopy: boolean;
  /** The first packet of the response. It is kept only for a request with a copy. */
  answeredAt: PacketPosition | null;
}

export function comparedRequest(
  connection: KafkaConnection,
  head: LegRequest,
  digest: RequestDigest,
  transport: LegTransport,
): ComparedRequest {
  const { ordinal, apiKey, apiVersion, correlationId, bytes, clientId, first, expectsNoResponse } = head;
  return {
    ordinal,
    apiKey,
    apiVersion,
    correlationId,
    bytes,
    clientId,
    first,
    expectsNoResponse,
    digest,
    connection,
    transport,
    route: routeOf(connection, transport),
    original: null,
    hasCopy: false,
    answeredAt: null,
  };
}

/** Whether a request can be a proxy's copy of `other`, given that their addresses allow it. */
export function mayRepeat(request: ComparedRequest, other: ComparedRequest): boolean {
  if (other.original !== null || !mayBeEqual(request, other) || !isLater(request.first, other.first)) return false;
  if (other.expectsNoResponse && nanosBetween(other.first, request.first) > MAX_FORWARDING_NANOS) return false;
  // A Kafka proxy such as Kroxylicious assigns its own correlation ids. That is accepted only where the addresses point to a proxy.
  if (isRenumbered(request, other))
    return !changesLocalAddress(request.route, other.route) && other.connection.server !== request.connection.server;
  // A TCP proxy opens a new connection for each client.
  return !other.connection.fromStart || request.connection.stream > other.connection.stream;
}

/** Whether two requests are equal, as far as their bytes have arrived, and apart from their correlation ids. */
export function mayBeEqual(one: ComparedRequest, other: ComparedRequest): boolean {
  if (one.bytes !== other.bytes || one.apiKey !== other.apiKey || one.apiVersion !== other.apiVersion) return false;
  if (one.digest.differsFrom(other.digest)) return false;
  if (one.clientId === null || other.clientId === null) return one.clientId === other.clientId;
  return Buffer.compare(one.clientId, other.clientId) === 0;
}

export function isRenumbered(copy: ComparedRequest, original: ComparedRequest): boolean {
  return copy.correlationId !== original.correlationId;
}

/** Whether two requests went to one host, and a copy of one would fit the other too. */
export function isInterchangeable(one: ComparedRequest, other: ComparedRequest): boolean {
  const isSameHost = one.route.endsOnLoopback ? other.route.endsOnLoopback : one.route.receiver === other.route.receiver;
  return isSameHost && !isRenumbered(one, other) && mayBeEqual(one, other);
}

/** Of the requests that have no copy yet, prefers the same correlation id, then the same connection as before, then the same server. */
export function likeliestOriginal(request: ComparedRequest, possible: readonly ComparedRequest[]): ComparedRequest | undefined {
  const free = possible.filter(({ hasCopy }) => !hasCopy);
  const exact = free.filter((other) => !isRenumbered(request, other));
  const candidates = exact.length > 0 ? exact : free;
  return (
    candidates.find(({ connection }) => connection.stream === request.connection.duplicateOf?.stream) ??
    candidates.find(({ connection }) => connection.server === request.connection.server) ??
    candidates[0]
  );
}
