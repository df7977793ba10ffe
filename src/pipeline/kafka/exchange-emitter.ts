// A request that has ended leaves the Kafka stage in two forms:
//
// - as a `Call`, which has only the facts of the two headers, if anything observes the traffic;
// - as an `Exchange`, which has the two frames, if its API is wanted.
//
// Both go straight to their sinks, unless the request is compared with those of other connections, to find the copy that a proxy or NAT
// made of it. A leg is the connection on one side of a proxy. The `LegSink` takes both forms of a compared request, and passes them on once
// it knows whether they are a copy.

import { copyPosition, type PacketPosition } from '../capture/packet.ts';
import {
  type Call,
  type Closing,
  type Exchange,
  type Frame,
  isClosed,
  type KafkaConnection,
  type PendingCall,
  type PlaceInQueue,
  type Reason,
  type ResponseState,
  type Waited,
  wasLeftWaiting,
} from './exchange.ts';
import type { FrameDigest } from './frame-digest.ts';
import type { FrameFacts } from './frame-splitter.ts';
import type { KafkaOptions } from './kafka-options.ts';
import type { LegSink } from './leg-sink.ts';
import type { PendingRequest } from './pending.ts';

/** Builds the calls and exchanges of one connection, and passes them to the next stage. */
export class ExchangeEmitter {
  /** Null if nothing looks for copies. */
  readonly legSink: LegSink | null;
  readonly #connection: KafkaConnection;
  readonly #sinks: Pick<KafkaOptions, 'exchanges' | 'traffic'>;

  constructor(connection: KafkaConnection, sinks: Pick<KafkaOptions, 'exchanges' | 'traffic'>, legSink: LegSink | null) {
    this.#connection = connection;
    this.#sinks = sinks;
    this.legSink = legSink;
  }

  /** Announces a request that begins at a stream offset. A compared one has a digest, and the leg sink may announce it later instead. */
  requestBegan(request: PendingRequest, digest: FrameDigest | null, offset: number): void {
    if (digest !== null) this.legSink?.began(request, digest, offset);
    if (!request.compared?.isPostponed) this.#sinks.traffic?.request(this.#connection, request, request.first);
  }

  /** Whether another connection may have the same exchange, because of a proxy or NAT. */
  mayHaveCounterpart({ compared }: PendingRequest): boolean {
    return compared !== null && this.legSink?.mayHaveCounterpart(compared) === true;
  }

  /**
   * A response ended with the packet `last`, or is incomplete because of `damage`. `frame` has its bytes if the exchange is wanted, and
   * `digest` their checksum if it is compared. `waited` says how long the request was queued behind earlier ones on its connection.
   */
  answered(
    request: PendingRequest,
    response: FrameFacts,
    last: PacketPosition | null,
    frame: Frame | null,
    damage: Reason | null,
    digest: FrameDigest | null,
    waited: Waited | null,
  ): void {
    const state = isClosed(damage) ? 'cut-short' : 'answered';
    // This sets `compared` to null if no other connection can have the request. The second argument says that there is a response.
    if (request.compared !== null) this.legSink?.forgetIfAlone(request.compared, true);

    const call = this.needsCall(request) ? this.callOf(request, callResponseOf(response, last, frame), state, damage, waited) : null;
    if (frame !== null && request.frame === null) request.outcomeBeforeFrameEnd = { response: frame, responseState: state, reason: null };
    const exchange = frame && request.frame && this.exchangeOf(request, request.frame, frame, state, null, waited);

    if (request.compared !== null && call !== null) this.legSink?.ended(request.compared, call, exchange, digest);
    else this.emitUncompared(request, call, exchange, true, damage);
  }

  unanswered(request: PendingRequest, state: ResponseState, reason: Reason, queue: PlaceInQueue | undefined): void {
    if (request.compared !== null) this.legSink?.forgetIfAlone(request.compared, false);

    const call = this.needsCall(request) ? this.callOf(request, null, state, reason, null) : null;
    if (request.isWanted && request.frame === null) request.outcomeBeforeFrameEnd = { response: null, responseState: state, reason, queue };
    const exchange = request.frame && this.exchangeOf(request, request.frame, null, state, reason, null, queue);

    if (request.compared !== null && call !== null) this.legSink?.ended(request.compared, call, exchange, null);
    else this.emitUncompared(request, call, exchange, false, reason);
  }

  /** Emits the exchange of a request that got its outcome before its own frame ended. Its call was already emitted with the outcome. */
  lateExchange(request: PendingRequest, frame: Frame, outcome: NonNullable<PendingRequest['outcomeBeforeFrameEnd']>): void {
    const { response, responseState, reason, queue } = outcome;
    const exchange = this.exchangeOf(request, frame, response, responseState, reason, null, queue);
    if (request.compared === null) this.#sinks.exchanges.exchange(exchange);
    else this.legSink?.lateExchange(request.compared, exchange);
  }

  loneResponse(exchange: Exchange): void {
    if (this.legSink === null) this.#sinks.exchanges.exchange(exchange);
    else this.legSink.loneResponse(exchange);
  }

  closed(closing: Closing): void {
    if (this.legSink === null) this.#sinks.exchanges.closed?.(this.#connection, closing);
    else this.legSink.closed(closing);
  }

  /** What the sinks would get for a request if it ended now. Nothing is emitted. */
  pendingCallOf(request: PendingRequest, responseState: ResponseState, reason: Reason, queue: PlaceInQueue): PendingCall {
    const connection = this.#connection;
    const { apiKey, apiVersion, correlationId, ordinal, clientId, bytes: requestBytes, first, last, frame, wrongResponseId } = request;
    const shared = { connection, apiKey, apiVersion, correlationId, clientId, response: null, responseState, wrongResponseId, reason };
    return {
      call: { ordinal, requestBytes, first, last, duplicateOf: request.compared?.likelyOriginal, ...shared },
      exchange: frame && { first: frame.first, request: frame, queue, ...shared },
    };
  }

  private needsCall({ compared }: PendingRequest): boolean {
    return compared !== null || this.#sinks.traffic !== null;
  }

  private emitUncompared(
    request: PendingRequest,
    call: Call | null,
    exchange: Exchange | null,
    hasResponse: boolean,
    reason: Reason | null,
  ): void {
    this.legSink?.endedUncompared(request, hasResponse, reason);
    if (call !== null) this.#sinks.traffic?.call(call);
    if (exchange !== null) this.#sinks.exchanges.exchange(exchange);
  }

  private exchangeOf(
    request: PendingRequest,
    frame: Frame,
    response: Frame | null,
    responseState: ResponseState,
    reason: Reason | null,
    waited: Waited | null,
    queue?: PlaceInQueue,
  ): Exchange {
    const { apiKey, apiVersion, correlationId, clientId } = request;
    return {
      connection: this.#connection,
      apiKey,
      apiVersion,
      correlationId,
      clientId,
      first: frame.first,
      request: frame,
      response,
      responseState,
      waited,
      queue,
      wrongResponseId: wrongResponseIdOf(request, responseState),
      reason: response?.damage ?? frame.damage ?? reason,
    };
  }

  private callOf(
    request: PendingRequest,
    response: Call['response'],
    responseState: ResponseState,
    reason: Reason | null,
    waited: Waited | null,
  ): Call {
    const { apiKey, apiVersion, correlationId, ordinal, clientId, bytes, first, last } = request;
    return {
      connection: this.#connection,
      apiKey,
      apiVersion,
      correlationId,
      ordinal,
      clientId,
      requestBytes: bytes,
      first,
      last,
      response,
      responseState,
      waited,
      wrongResponseId: wrongResponseIdOf(request, responseState),
      reason,
    };
  }
}

/** The positions in `response` and `last` are borrowed, so they are copied unless the frame has copies of them already. */
function callResponseOf(response: FrameFacts, last: PacketPosition | null, frame: Frame | null): Call['response'] {
  return {
    bytes: 4 + response.size,
    first: frame?.first ?? copyPosition(response.first),
    last: frame?.last ?? (last && copyPosition(last)),
  };
}

/**
 * The correlation id of a response that seems to have come in place of this request's. It counts only if the request was left waiting: if
 * the right response came too, or may be lost, the other one was an additional response.
 */
function wrongResponseIdOf(request: PendingRequest, state: ResponseState): number | undefined {
  return wasLeftWaiting(state) ? request.wrongResponseId : undefined;
}
