// A capture at a proxy or NAT has each exchange on two connections, called legs: the original on the client's side (front), and its copy on
// the broker's (back). The join stage finds such pairs. Until a connection shows a sign of being a leg, only a fingerprint (checksum and
// addresses) is kept of each compared request. Twins are connections with the same TCP sequence numbers, as before and after NAT.
//
// An exchange on a leg is pending until it ends, and then queued until it can be passed on. In either state, two more terms may apply:
// - Postponed: the request may be a copy, so the analysis is not told of it until that is decided.
// - Delayed: TCP reassembly has a connection's segments but can't deliver them yet, because earlier bytes are missing.

import type { Call, Closing, Exchange, KafkaConnection, Reason } from '../../pipeline/kafka/exchange.ts';
import { FrameDigest } from '../../pipeline/kafka/frame-digest.ts';
import type { LegRequest, LegSink, LegTransport } from '../../pipeline/kafka/leg-sink.ts';
import type { NatTwin } from '../../pipeline/tcp/stream-sink.ts';
import { findCopies, findOriginals, hasCandidate } from './candidates.ts';
import type { DelayedLegs } from './delayed-legs.ts';
import { Fingerprint, type PostponedSink } from './fingerprint.ts';
import { COMPARED_REQUESTS, Leg, LegExchange, type Transport, twinStreamOf } from './leg.ts';
import type { LegQueues, QueueSink } from './leg-queues.ts';
import type { LikelyBrokers } from './likely-brokers.ts';
import type { RecentRequests } from './recent-requests.ts';
import { type Route, routeOf } from './route.ts';

/** If a capture begins between a request's original and its copy, the copy is assumed to have a packet number no higher than this. */
const FIRST_PACKETS = 16;

/** Receives all that leaves the join stage. */
export interface JoinedSink extends QueueSink, PostponedSink {
  /** A request that isn't compared has ended. `reason` says why its response is missing or incomplete. */
  endedUncompared(connection: KafkaConnection, request: LegRequest, hasResponse: boolean, reason: Reason | null): void;
}

/** The parts of the join stage, which all connections share. */
export interface JoinContext {
  readonly sink: JoinedSink;
  readonly recent: RecentRequests;
  readonly delayed: DelayedLegs;
  readonly queues: LegQueues;
  readonly brokers: LikelyBrokers;
  /** The sequence number of the TCP segment that is being read; null if there is none. */
  segmentSeq: number | null;
}

type Compared = Fingerprint | LegExchange;

/**
 * One connection in the join stage. It chooses the requests that are compared, and follows each until it ends. The request is then queued
 * to be joined with its counterpart (its original or its copy), or forgotten. Every connection has an instance, so the state that only a
 * proxy or NAT needs is kept apart, in a {@link Leg}.
 */
export class ComparedConnection implements LegSink, Transport {
  leg: Leg | null = null;
  unmatchedRequests = 0;
  #route: Route | null = null;
  readonly #transport: LegTransport;
  readonly #context: JoinContext;

  constructor(transport: LegTransport, context: JoinContext) {
    this.#transport = transport;
    this.#context = context;
  }

  digestFor(ordinal: number, apiKey: number, frameBytes: number): FrameDigest | null {
    // Comparing normally stops at this request. But if earlier requests are still pending, a proxy may not have forwarded them yet. So the
    // connection becomes a leg, which decides how many more requests are compared.
    if (ordinal === COMPARED_REQUESTS && this.#context.recent.fingerprintsOf(this).length > 0) this.ensureLeg(this);

    if (this.leg !== null) return this.leg.digestFor(ordinal, apiKey, frameBytes);
    if (ordinal >= COMPARED_REQUESTS) return null;
    return FrameDigest.ofRequest(apiKey, frameBytes, this.connection.beforeNat !== undefined);
  }

  began(request: LegRequest, digest: FrameDigest, offset: number): void {
    const fingerprint = new Fingerprint(this, request, digest, offset);
    if (this.needsLeg(fingerprint)) {
      this.addToLeg(fingerprint.toExchange(this.ensureLeg(this)));
      return;
    }

    request.compared = fingerprint;
    this.#context.recent.add(fingerprint);
  }

  /** Whether the request may have a counterpart now, or may get one after it ends. A fingerprint only lasts while a request is pending. */
  private needsLeg(fingerprint: Fingerprint): boolean {
    const { recent, delayed } = this.#context;
    const { request } = fingerprint;
    if (this.leg !== null || twinStreamOf(this) !== null) return true;
    // A Produce with acks=0 ends before a proxy has forwarded it.
    if (request.expectsNoResponse) return true;
    if (delayed.frontOf(this, request.bytes) !== null) return true;

    const matches = (other: Fingerprint | Leg) => (other instanceof Leg ? hasCandidate(other, fingerprint) : fingerprint.matches(other));
    return recent.frontsOf(fingerprint).some(matches) || recent.backsOf(fingerprint, request.first).some(matches);
  }

  /** Returns the leg of this or another connection. If it has none, creates one, and turns its fingerprints into pending exchanges. */
  private ensureLeg(transport: Transport): Leg {
    if (transport.leg !== null) return transport.leg;

    const { recent } = this.#context;
    const leg = new Leg(transport);
    transport.leg = leg;
    for (const fingerprint of recent.fingerprintsOf(transport)) {
      recent.remove(fingerprint);
      leg.exchanges.push(fingerprint.toExchange(leg));
    }
    if (leg.exchanges.length > 0) recent.add(leg);
    return leg;
  }

  /**
   * Adds a new exchange to its leg, and looks both for its originals and for its copies, because TCP reassembly may deliver either first.
   * Postpones the exchange if it may be a copy.
   */
  private addToLeg(exchange: LegExchange): void {
    const { recent, delayed } = this.#context;
    const { leg } = exchange;
    const previous = leg.exchanges.at(-1);
    leg.exchanges.push(exchange);

    for (const front of this.possibleFrontsOf(exchange)) findOriginals(exchange, front);
    const otherBacks = recent.backsOf(leg, exchange.request === null ? null : exchange.first);
    for (const back of leg.backs.concat(otherBacks)) findCopies(exchange, back);
    recent.add(leg);

    if (exchange.originals.length > 0 || delayed.updateFront(exchange) || leg.mayBeBack(previous)) {
      exchange.isPostponed = true;
      // A possible copy suggests that the connection is behind a proxy or NAT, so its next requests are compared too.
      leg.noteHint();
    }
  }

  /** The legs that may have the original of an exchange, the linked one first. A connection with a matching fingerprint becomes a leg. */
  private possibleFrontsOf(copy: LegExchange): Set<Leg> {
    const { front, natOriginal } = copy.leg;
    const fronts = new Set(front === null ? [] : [front]);
    // NAT translates one connection into exactly one other, so only the linked front leg can have the original.
    if (natOriginal !== undefined && front !== null && !front.isClosed && front.exchanges.length > 0) return fronts;

    for (const other of this.#context.recent.frontsOf(copy.leg)) {
      if (other instanceof Leg || other.matches(copy)) fronts.add(this.ensureLeg(other.transport));
    }
    return fronts;
  }

  /**
   * Whether another connection may have the same exchange. Called when the response's header has been read. It has side effects: it makes
   * this connection a leg if a twin or a delayed copy may turn up, and pauses the leg's queue if the next segment may reveal a twin.
   */
  mayHaveCounterpart(compared: Compared): boolean {
    const mayGetTwin = this.mayGetTwinWithNextSegment(compared);
    if (mayGetTwin) this.#context.queues.pause(this.ensureLeg(this));

    this.findDelayedBack(compared);
    return mayGetTwin || this.leg?.mayHaveCounterpart === true;
  }

  /**
   * Whether the next TCP segment may reveal this connection's twin. Say the capture starts just as a request passes NAT, and has only the
   * translated request. The client's side then first appears when NAT forwards the response, in the next segment. The exchange stays queued
   * until that segment has been read, but no longer, so that the output stays in order.
   */
  private mayGetTwinWithNextSegment({ request, first }: Compared): boolean {
    const { segmentSeq, recent } = this.#context;
    if (request?.ordinal !== 0 || this.connection.fromStart || segmentSeq === null) return false;
    return first.number <= FIRST_PACKETS || recent.hasUnlinkedTwin;
  }

  /**
   * Makes the connection a leg if it now has a twin, or if a delayed connection may have the request's copy. The leg records that delayed
   * connection, so that the exchange can wait for the copy.
   */
  private findDelayedBack(compared: Compared): void {
    const { delayed } = this.#context;
    const bytes = compared.request?.bytes ?? null;
    if (this.leg === null && this.natTwin === null && delayed.backOf(this, bytes) === null) return;

    delayed.updateBack(this.ensureLeg(this), bytes);
  }

  /** Stops comparing a request that has ended, unless its connection is a leg or becomes one now. */
  forgetIfAlone(compared: Compared, hasResponse: boolean): void {
    // If there is a response, `mayHaveCounterpart` has already made this search.
    if (!hasResponse) this.findDelayedBack(compared);
    if (compared instanceof LegExchange || this.leg !== null) return;

    const { brokers, recent, sink } = this.#context;
    if (hasResponse) brokers.answeredWithoutCopy(compared.apiKey, compared.route);
    recent.remove(compared);
    compared.forget(sink);
  }

  ended(exchange: LegExchange, call: Call, frames: Exchange | null, digest: FrameDigest | null): void {
    const { queues } = this.#context;
    const { response, responseState, reason } = call;
    const ending = { at: queues.now, response, digest, responseState, whyMissing: response === null ? reason : null };
    exchange.state = { name: 'queued', ending, output: { call, exchange: frames } };
    queues.add(exchange);
  }

  /** Queues a response whose request is not in the capture. Such a response is always compared, since another leg may have the request. */
  loneResponse(lone: Exchange): void {
    const { queues, delayed } = this.#context;
    const { apiKey, first, response, responseState } = lone;
    if (response === null) return;

    const bytes = 4 + response.size;
    const digest = FrameDigest.ofResponse(apiKey, bytes);
    digest.add(0, response.bytes, 0, response.bytes.length);
    const ending = { at: queues.now, response: { bytes, first }, digest, responseState, whyMissing: null };
    const exchange = new LegExchange(this.ensureLeg(this), lone, response.seq, /* request */ null, /* isPostponed */ true);
    exchange.state = { name: 'queued', ending, output: { call: null, exchange: lone } };

    this.addToLeg(exchange);
    delayed.updateBack(exchange.leg, null);
    queues.add(exchange);
  }

  lateExchange(exchange: LegExchange, frames: Exchange): void {
    this.#context.queues.addFrames(exchange, frames);
  }

  endedUncompared(request: LegRequest, hasResponse: boolean, reason: Reason | null): void {
    this.#context.sink.endedUncompared(this.connection, request, hasResponse, reason);
  }

  closed(closing: Closing): void {
    if (this.leg === null) this.#context.sink.closed(this.connection, closing);
    else this.#context.queues.close(this.leg, closing);
  }

  get route(): Route {
    // The server's address can change once: on a redirected connection, only the first response shows where the client meant to connect.
    if (this.#route?.server !== this.connection.server) this.#route = routeOf(this.connection, this.#transport.localSide);
    return this.#route;
  }

  get connection(): KafkaConnection {
    return this.#transport.connection;
  }

  get isWaiting(): boolean {
    return this.#transport.isWaiting;
  }

  get lacksBytes(): boolean {
    return this.#transport.lacksBytes;
  }

  get natTwin(): NatTwin | null {
    return this.#transport.natTwin;
  }

  seqAt(side: 'client' | 'server', streamOffset: number): number | null {
    return this.#transport.seqAt(side, streamOffset);
  }
}
