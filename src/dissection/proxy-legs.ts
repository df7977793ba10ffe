import { utf8Text } from '../base/wire/text.ts';
import { hostOf } from '../contract/address.ts';
import type { Call, KafkaConnection, RequestHead } from '../pipeline/kafka/exchange.ts';

/** This many of a connection's first requests are compared. If all match, the rest are assumed to match too. */
const COMPARED = 8;
/** Twice as many are remembered, since a capture that begins late may lack the forwarded copies of the first ones. */
const REMEMBERED = 2 * COMPARED;
/** The most requests in flight that are remembered. Few are enough, since a proxy forwards a request within milliseconds. */
const MAX_IN_FLIGHT = 256;

interface InFlight extends RequestHead {
  readonly connection: KafkaConnection;
}

interface Leg {
  /** Counted up to {@link REMEMBERED}. */
  requests: number;
  /** Whether it is a proxy's leg to the broker, as far as its requests have shown. */
  isForwarded: boolean;
  /** How many of its remembered requests still await a response. */
  awaited: number;
}

/**
 * A TCP proxy has two connections, or legs, for each client: one from the client, and one to the broker. This finds the legs to a broker
 * whose client's leg is in the capture too. Such a leg repeats requests that are still pending on the client's leg.
 */
export class ProxyLegs {
  readonly #legs = new WeakMap<KafkaConnection, Leg>();
  /** The requests of all connections, oldest first. */
  readonly #inFlight: InFlight[] = [];

  isForwarded(connection: KafkaConnection): boolean {
    return this.#legs.get(connection)?.isForwarded ?? false;
  }

  /** Sets `duplicateOf` to the client's leg if the request repeats one of that leg, and clears it again at a request that doesn't. */
  began(connection: KafkaConnection, head: RequestHead): void {
    const leg = this.#legs.get(connection) ?? this.#add(connection);
    if (leg.requests < REMEMBERED && (connection.duplicateOf === undefined || leg.isForwarded)) this.#track(connection, leg, head);
  }

  #track(connection: KafkaConnection, leg: Leg, head: RequestHead): void {
    const earlier = leg.requests++;
    // If the capture missed the connection's start, try the second request too: the first one's original may be older than the capture.
    const isUndecided = leg.isForwarded ? earlier < COMPARED : earlier < (connection.fromStart ? 1 : 2);
    if (isUndecided) this.#compare(connection, leg, head);
    if (leg.isForwarded) return;
    const { apiKey, correlationId, bytes, clientId } = head;
    leg.awaited++;
    if (this.#inFlight.push({ connection, apiKey, correlationId, bytes, clientId }) > MAX_IN_FLIGHT) this.#inFlight.shift();
  }

  ended(call: Call): void {
    // Keep requests without a response: a Produce with acks=0 ends before the proxy has forwarded it.
    const leg = call.response === null ? undefined : this.#legs.get(call.connection);
    if (leg !== undefined && leg.awaited > 0) this.#forget(leg, call);
  }

  #forget(leg: Leg, { connection, correlationId }: Call): void {
    leg.awaited--;
    const index = this.#inFlight.findLastIndex((each) => each.connection === connection && each.correlationId === correlationId);
    if (index >= 0) this.#inFlight.splice(index, 1);
  }

  #add(connection: KafkaConnection): Leg {
    const leg = { requests: 0, isForwarded: false, awaited: 0 };
    this.#legs.set(connection, leg);
    return leg;
  }

  #compare(connection: KafkaConnection, leg: Leg, head: RequestHead): void {
    const original = this.#inFlight.find((other) => isSameRequest(other, head) && forwards(connection, other.connection));
    if (original !== undefined) {
      const { stream, client, server } = original.connection;
      connection.duplicateOf = { stream, client, server };
    } else if (leg.isForwarded) delete connection.duplicateOf;
    leg.isForwarded = original !== undefined;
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
