import { utf8Text } from '../base/wire/text.ts';
import { type Call, isClosed, type KafkaConnection, type RequestHead } from '../pipeline/kafka/exchange.ts';
import { RequestsInFlight } from './requests-in-flight.ts';

/** This many of a connection's first requests are compared. If all match, the rest are assumed to match too. */
const COMPARED = 8;
/** Twice as many are remembered, since a capture that begins late may lack the forwarded copies of the first ones. */
const REMEMBERED = 2 * COMPARED;

interface InFlight extends Pick<RequestHead, 'apiKey' | 'correlationId' | 'bytes'> {
  readonly clientId: string | null;
  /** Its place in the order of all connections' requests. */
  readonly serial: number;
  readonly connection: KafkaConnection;
  /** It seems to repeat another request under a new correlation id. Its response must confirm that. */
  isRenumbered: boolean;
}

/**
 * A proxy has two connections, or legs, for each client: one from the client, and one to the broker. This finds the legs to a broker whose
 * client's leg is in the capture too. Such a leg repeats requests that are still pending on the client's leg.
 *
 * A TCP proxy keeps the correlation ids. A Kafka proxy such as Kroxylicious assigns its own, so that its requests look like those of a
 * second process with the same client id. They count as copies only if they go to another server, each repeats a different request of the client,
 * and each is answered before that request is.
 */
export class ProxyLegs {
  /** For each leg to a broker, the client's request that it forwarded last, among those compared. */
  readonly #originals = new WeakMap<KafkaConnection, InFlight>();
  readonly #inFlight = new RequestsInFlight<InFlight>();
  #requests = 0;

  isForwarded(connection: KafkaConnection): boolean {
    return this.#originals.has(connection);
  }

  /** Sets `duplicateOf` to the client's leg if the request repeats one of that leg, and clears it again at a request that doesn't. */
  began(connection: KafkaConnection, head: RequestHead): void {
    if ((head.ordinal ?? 0) < REMEMBERED) this.#track(connection, head);
  }

  /**
   * Clears `duplicateOf` if the response to a renumbered request comes too late to be passed on. It does so too if the broker closes the
   * connection instead, since only this leg can show why.
   */
  ended(call: Call): void {
    if ((call.ordinal ?? 0) < REMEMBERED) this.#forget(call);
  }

  #forget(call: Call): void {
    const isAnswered = call.response !== null;
    // Keep other requests without a response: a Produce with acks=0 ends before the proxy has forwarded it.
    if (!isAnswered && !isClosed(call.reason)) return;
    const { connection, correlationId } = call;
    const sent = this.#inFlight.sentFrom(connection.client);
    const request = sent.findLast((each) => each.connection === connection && each.correlationId === correlationId);
    if (request === undefined) return;
    this.#inFlight.delete(request);
    if (!request.isRenumbered) return;
    const isOriginalPending = this.#possibleOriginals(request).length > 0;
    if (isAnswered ? !isOriginalPending : isOriginalPending) this.#setOriginal(connection, undefined);
  }

  #track(connection: KafkaConnection, head: RequestHead): void {
    const { ordinal = 0, apiKey, correlationId, bytes } = head;
    const wasForwarded = this.isForwarded(connection);
    if (connection.duplicateOf !== undefined && !wasForwarded) return;
    const clientId = head.clientId && utf8Text(head.clientId);
    const request = { connection, apiKey, correlationId, bytes, clientId, serial: this.#requests++, isRenumbered: false };
    // If the capture missed the connection's start, try the second request too: the first one's original may be older than the capture.
    const tried = connection.fromStart ? 1 : 2;
    if (ordinal < (wasForwarded ? COMPARED : tried)) {
      const original = this.#originalOf(request);
      this.#setOriginal(connection, original);
      request.isRenumbered = original !== undefined && original.correlationId !== correlationId;
    }
    if (request.isRenumbered || !this.isForwarded(connection)) this.#inFlight.add(request);
  }

  #possibleOriginals(request: InFlight): InFlight[] {
    return this.#inFlight.forwardableOn(request.connection).filter((other) => mayRepeat(request, other));
  }

  #originalOf(request: InFlight): InFlight | undefined {
    const { connection } = request;
    const previous = this.#originals.get(connection);
    const alike = this.#possibleOriginals(request);
    const exact = alike.find(({ correlationId }) => correlationId === request.correlationId);
    return exact ?? alike.find((other) => other !== previous && other.connection.server !== connection.server);
  }

  #setOriginal(connection: KafkaConnection, original: InFlight | undefined): void {
    if (original !== undefined) {
      const { stream, client, server } = original.connection;
      connection.duplicateOf = { stream, client, server };
      this.#originals.set(connection, original);
    } else if (this.#originals.delete(connection)) delete connection.duplicateOf;
  }
}

/** Whether a request can be a proxy's copy of `other`, whatever their addresses and correlation ids. */
function mayRepeat(one: InFlight, other: InFlight): boolean {
  if (other.isRenumbered || other.serial > one.serial) return false;
  return one.apiKey === other.apiKey && one.bytes === other.bytes && one.clientId === other.clientId;
}
