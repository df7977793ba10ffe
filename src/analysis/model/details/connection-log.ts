import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type Call, type Closing, wasLeftWaiting } from '../../../pipeline/kafka/exchange.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { SmallMap } from '../memory/small-map.ts';
import type { ApiUsage } from './api-usage.ts';

/** The most requests in flight that are tracked on a connection. The Java client allows 5 for a producer by default, and otherwise 100. */
const MAX_IN_FLIGHT = 100;

/** One request, with what is needed to compare it with the client's other requests. */
export interface SentRequest {
  readonly call: Call;
  readonly usage: ApiUsage;
  readonly bytes: number;
  /** How long the connection had been silent before it; NaN for the first request. */
  readonly silenceMillis: number;
  /** The settings in a Produce or Fetch. The caller of `recordRequest` fills in these and `topics`. */
  declared: { readonly acks: number | null; readonly maxWaitMs: number; readonly maxBytes: number | null } | null;
  /** The topics that the request or its response named. */
  topics: readonly { readonly topic: string }[];
}

/**
 * The recent requests of an open connection, from which `requestAt` tells what the client was waiting for when the connection closed. Each
 * request is recorded together with its response, so the time of the response is already known.
 */
export class ConnectionLog {
  /** By API key. */
  readonly usages = new SmallMap<number, ApiUsage>();
  requests = 0;
  latest: SentRequest | null = null;
  /** The oldest request that never got a whole response. It is reset to null when a later request is answered. */
  oldestUnanswered: SentRequest | null = null;
  #lastActivityAt: PacketPosition | null = null;
  /** The earlier requests whose responses came only after the latest request was sent, oldest first. */
  readonly #inFlight: SentRequest[] = [];

  recordRequest(call: Call, usage: ApiUsage, bytes: number): void {
    const { first: sentAt, response, responseState } = call;
    this.updateInFlight(sentAt);

    this.requests++;
    this.latest = { call, usage, bytes, silenceMillis: elapsed(this.#lastActivityAt, sentAt), declared: null, topics: [] };
    const requestEndedAt = call.last ?? sentAt;
    this.#lastActivityAt = response?.last ?? requestEndedAt;

    if (responseState === 'answered') this.oldestUnanswered = null;
    else if (responseState === 'cut-short' || wasLeftWaiting(responseState)) this.oldestUnanswered ??= this.latest;
  }

  /** Adds the previous request if it was still in flight when the next one was sent, and removes those that were answered by then. */
  private updateInFlight(nextSentAt: PacketPosition): void {
    const inFlight = this.#inFlight;
    const previous = this.latest;
    const isPreviousInFlight = previous !== null && isAnsweredAfter(previous, nextSentAt);
    if (isPreviousInFlight && inFlight.length < MAX_IN_FLIGHT) inFlight.push(previous);

    while (inFlight[0] !== undefined && !isAnsweredAfter(inFlight[0], nextSentAt)) inFlight.shift();
  }

  /** The request for which the client was waiting at the close, or else the latest request. */
  requestAt({ at }: Closing): SentRequest | null {
    // A broker may still respond after the client's FIN.
    const oldestAnsweredAfterClose = this.#inFlight.find((sentRequest) => isAnsweredAfter(sentRequest, at));
    return oldestAnsweredAfterClose ?? this.oldestUnanswered ?? this.latest;
  }
}

function isAnsweredAfter({ call: { response } }: SentRequest, at: PacketPosition): boolean {
  return response !== null && isAfter(response.first, at);
}
