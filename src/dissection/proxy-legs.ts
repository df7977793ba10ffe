import { utf8Text } from '../base/wire/text.ts';
import { hostOf } from '../contract/address.ts';
import type { Call, KafkaConnection, RequestHead } from '../pipeline/kafka/exchange.ts';

/** This many of a connection's first requests are compared. If all match, the rest are assumed to match too. */
const COMPARED = 8;
/** A capture that begins late may show a few more requests on the client's leg, which the proxy had already forwarded. */
const REMEMBERED = 2 * COMPARED;
/** The most requests in flight that are remembered. Few are enough, since a proxy forwards a request within milliseconds. */
const MAX_IN_FLIGHT = 256;

interface InFlight extends RequestHead {
  readonly connection: KafkaConnection;
}

/**
 * Finds connections from a TCP proxy to a broker whose other leg, from the client to the proxy, is in the capture too. Such a connection
 * repeats requests that are still pending on the client's leg.
 */
export class ProxyLegs {
  readonly #requests = new WeakMap<KafkaConnection, number>();
  readonly #forwarded = new WeakSet<KafkaConnection>();
  readonly #inFlight: InFlight[] = [];

  /** Whether a connection is a proxy's leg to the broker, as far as its requests have shown. */
  has(connection: KafkaConnection): boolean {
    return this.#forwarded.has(connection);
  }

  /** Sets `duplicateOf` to the client's leg if the request repeats one of that leg, and clears it again at a request that doesn't. */
  began(connection: KafkaConnection, head: RequestHead): void {
    const earlier = this.#requests.get(connection) ?? 0;
    if (earlier >= REMEMBERED || (connection.duplicateOf !== undefined && !this.has(connection))) return;
    this.#requests.set(connection, earlier + 1);
    // The client may have sent the first request before the capture began.
    const isUndecided = this.has(connection) ? earlier < COMPARED : earlier < (connection.fromStart ? 1 : 2);
    if (isUndecided) this.#compare(connection, head);
    if (this.has(connection)) return;
    const { apiKey, correlationId, bytes, clientId } = head;
    if (this.#inFlight.push({ connection, apiKey, correlationId, bytes, clientId }) > MAX_IN_FLIGHT) this.#inFlight.shift();
  }

  ended({ connection, apiKey, requestBytes, response }: Call): void {
    // A Produce with acks=0 ends before the proxy has forwarded it.
    if (response === null || this.#inFlight.length === 0) return;
    const index = this.#inFlight.findIndex(
      (each) => each.connection === connection && each.apiKey === apiKey && each.bytes === requestBytes,
    );
    if (index >= 0) this.#inFlight.splice(index, 1);
  }

  #compare(connection: KafkaConnection, head: RequestHead): void {
    const original = this.#inFlight.find((other) => isSameRequest(other, head) && forwards(connection, other.connection));
    if (original !== undefined) {
      const { stream, client, server } = original.connection;
      connection.duplicateOf = { stream, client, server };
      this.#forwarded.add(connection);
    } else if (this.#forwarded.delete(connection)) delete connection.duplicateOf;
  }
}

function isSameRequest(one: RequestHead, other: RequestHead): boolean {
  if (one.correlationId !== other.correlationId || one.apiKey !== other.apiKey || one.bytes !== other.bytes) return false;
  return one.clientId === null || other.clientId === null
    ? one.clientId === other.clientId
    : utf8Text(one.clientId) === utf8Text(other.clientId);
}

/**
 * Whether a connection can be a proxy's continuation of `original`. A PROXY protocol header names the client's leg. Without one, the proxy
 * must send from the address that the client connected to, and be on another host than the client.
 */
function forwards({ client, proxiedFor }: KafkaConnection, original: KafkaConnection): boolean {
  if (proxiedFor !== undefined) return proxiedFor === original.client;
  return hostOf(client) === hostOf(original.server) && hostOf(client) !== hostOf(original.client);
}
