// A capture at a proxy or NAT has each exchange on two connections, called legs: the original on the client's side (front), and its copy on
// the broker's (back). An exchange that has ended is queued until it is known whether it is a copy, and then emitted to the sink.
// It is emitted in two parts: its call (the headers of the request and the response), and its frames (the bytes of both messages).
// The frames are of the type `Exchange`, and a `LegExchange` is this stage's state of an exchange. `join-stage.ts` has an overview.

import { MAX_HELD_COPY_BYTES } from '../../limits.ts';
import { assignPosition, isLater, nanosBetween, noPosition, type PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Call, Closing, Exchange, ExchangeSink } from '../../pipeline/kafka/exchange.ts';
import { findOriginalsAgain } from './candidates.ts';
import { hasWholeResponse, isIncomplete, type LegOutput, markedAsCopy, movedTo, owned } from './completion.ts';
import type { Joiner } from './joiner.ts';
import { type Leg, type LegExchange, NONE, type Queued } from './leg.ts';
import { isRejectedByBroker } from './matching.ts';
import type { RecentRequests } from './recent-requests.ts';
import { awaitsCompletion, awaitsOriginal, expectsCopy, isUndecided } from './waiting.ts';

/** An estimate of the memory that a waiting exchange takes beside its bytes. */
const EXCHANGE_BYTES = 2048;
/** How often, in capture time, the waits are checked. */
const CHECK_NANOS = 1e8;
/** The time advances by this for each packet without a timestamp, so that waits also end in a capture without timestamps. */
const UNTIMED_PACKET_NANOS = 1e6;

export interface QueueSink extends Required<ExchangeSink> {
  /** `isPostponed`: the analysis has not yet been told that the request began, because the request might have been a copy. */
  call(call: Call, isPostponed: boolean): void;
}

/**
 * Takes the exchanges that have ended from `queued` to `emitted`, and forgets them once no copy can come.
 *
 * Each leg has a queue, because later stages rely on the order of a connection: a login precedes the requests of its principal. If
 * exchange 5 waits for its original, exchange 6 waits behind it, even if the original of exchange 6 is known.
 */
export class LegQueues {
  /** The nanoseconds of capture time that have passed up to the packet `#checkedAt`. It never decreases, even if timestamps go back. */
  now = 0;
  readonly #checkedAt = noPosition();
  readonly #sink: QueueSink;
  readonly #joiner: Joiner;
  readonly #recent: RecentRequests;
  /** The legs with queued or emitted exchanges. */
  readonly #legs = new Set<Leg>();
  #keptBytes = 0;
  /** The largest kept exchange doesn't count towards {@link MAX_HELD_COPY_BYTES}, so that a copy of any size can wait for its original. */
  #largest: LegExchange | null = null;
  /** Nothing is emitted from this leg until {@link resume}. */
  #paused: Leg | null = null;

  constructor(sink: QueueSink, joiner: Joiner, recent: RecentRequests) {
    this.#sink = sink;
    this.#joiner = joiner;
    this.#recent = recent;
  }

  /**
   * Appends an exchange that has just become `queued`. The caller may reuse the buffers of its frames after this returns, so the frames are
   * copied if the exchange has to wait.
   */
  add(exchange: LegExchange): void {
    const { leg } = exchange;
    if (exchange.response !== null && exchange.request !== null && leg.backs.length > 0) leg.lastAnswered = exchange.first;
    // A request that the broker closed on, while the proxy's client still waits, is a failure of its own and must not be hidden as a copy.
    if (exchange.originals.length > 0) exchange.originals = exchange.originals.filter((each) => !isRejectedByBroker(exchange, each));

    leg.queue.push(exchange);
    // The copies are released first, because a copy can supply a missing part of this exchange only while this exchange is still queued.
    for (const back of waitingBacksOf(exchange)) this.#release(back);
    this.#release(leg);

    // Usually the exchange has been emitted by now. Its frames need to be kept only if it still waits.
    const { state } = exchange;
    if (state.name === 'queued') this.#keepFrames(exchange, state, state.output.exchange);
    if (this.#keptBytes - (this.#largest?.keptBytes ?? 0) > MAX_HELD_COPY_BYTES) this.flush();
  }

  /**
   * Adds the frames of an exchange that was queued without them, because the response came, or the server closed the connection, before the
   * request's last byte.
   */
  addFrames(exchange: LegExchange, frames: Exchange): void {
    const { state } = exchange;
    if (state.name === 'queued') this.#keepFrames(exchange, state, frames);
    else this.#emitMarked(exchange, { call: null, exchange: frames });
  }

  /** Records that a leg's connection has closed. The sink is told only after the leg's queued exchanges have been emitted. */
  close(leg: Leg, closing: Closing): void {
    leg.isClosed = true;
    for (const back of leg.backs) this.#release(back);

    leg.closing = closing;
    this.#release(leg);
  }

  /** Holds a leg's exchanges while the next TCP segment may show the connection with its untranslated addresses. One leg at a time. */
  pause(leg: Leg): void {
    this.resume();
    this.#paused = leg;
  }

  resume(): void {
    const leg = this.#paused;
    this.#paused = null;
    if (leg !== null) this.#release(leg);
  }

  /** Advances the time, and ends the waits that are over. */
  advanceTo(packet: PacketPosition): void {
    const nanos = nanosBetween(this.#checkedAt, packet);
    if (Math.abs(nanos) < CHECK_NANOS) return;

    assignPosition(this.#checkedAt, packet);
    this.now += Number.isNaN(nanos) ? UNTIMED_PACKET_NANOS : Math.max(0, nanos);
    for (const leg of this.#legs) {
      this.#release(leg);
      this.#forgetEmitted(leg, (exchange) => !expectsCopy(exchange, this.now));
    }
  }

  /** Ends all waits. The back legs go first, so that their copies can supply missing requests or responses to the queued originals. */
  flush(): void {
    this.resume();
    for (const leg of this.#legs) if (leg.front !== null) this.#release(leg, /* mayWait */ false);
    for (const leg of this.#legs) {
      this.#release(leg, /* mayWait */ false);
      this.#forgetEmitted(leg, () => true);
    }
  }

  /** Emits a leg's queued exchanges until one has to wait. Then does the same for their originals, which may have waited for them. */
  #release(leg: Leg, mayWait = true): void {
    if (leg === this.#paused) return;

    let fronts: readonly Leg[] = NONE;
    for (let [head] = leg.queue; head?.state.name === 'queued'; [head] = leg.queue) {
      if (!this.#tryToDecide(head, head.state.output, mayWait)) break;

      for (const { leg: front } of head.originals) if (!fronts.includes(front)) fronts = [...fronts, front];
      this.#emitHead(head, head.state);
    }

    if (leg.queue.length === 0 && leg.closing !== null) {
      const { closing } = leg;
      leg.closing = null;
      this.#sink.closed(leg.connection, closing);
    }
    for (const front of fronts) this.#release(front);
  }

  /** Decides whether the head of a queue is a copy, and if so, joins it to its original. Returns false if it must wait instead. */
  #tryToDecide(exchange: LegExchange, output: LegOutput, mayWait: boolean): boolean {
    if (mayWait && isIncomplete(output) && awaitsCompletion(exchange, this.now)) return false;

    // Only a postponed exchange can still be marked as a copy. The analysis has already been told of any other.
    if (exchange.isPostponed) {
      this.#joiner.linkByLaterExchange(exchange);
      findOriginalsAgain(exchange);
      const original = this.#joiner.originalOf(exchange, mayWait);
      if (original !== null) {
        this.#joiner.join(exchange, output, original);
        if (original.state.name === 'emitted' && !expectsCopy(original, this.now)) this.#forget(original);
        return true;
      }
      if (mayWait && awaitsOriginal(exchange, this.now)) return false;
    }

    this.#joiner.concludeWithoutOriginal(exchange);
    return true;
  }

  #emitHead(exchange: LegExchange, { ending, output }: Queued): void {
    exchange.leg.queue.shift();
    exchange.state = { name: 'emitted', ending, hadWholeResponse: hasWholeResponse(output) };
    exchange.originals = NONE;

    this.#emitMarked(exchange, output);

    if (expectsCopy(exchange, this.now)) this.#countMemory(exchange, null);
    else this.#forget(exchange);
  }

  /** Emits an exchange, marked if it is a copy. If the capture lacks its original, it is also emitted unmarked, in the original's place. */
  #emitMarked({ leg, duplicateOf, isPostponed }: LegExchange, output: LegOutput): void {
    this.#emit(duplicateOf === undefined ? output : markedAsCopy(output, duplicateOf), isPostponed);
    if (duplicateOf?.isLost && leg.front !== null) this.#emit(movedTo(leg.front.connection, output), /* isPostponed */ true);
  }

  #emit({ call, exchange }: LegOutput, isPostponed: boolean): void {
    if (call !== null) this.#sink.call(call, isPostponed);
    if (exchange !== null) this.#sink.exchange(exchange);
  }

  #keepFrames(exchange: LegExchange, state: Queued, frames: Exchange | null): void {
    state.output = { call: state.output.call, exchange: frames && owned(frames) };
    this.#countMemory(exchange, frames);
  }

  /** Counts the memory of an exchange that is kept, either in a queue or for a copy that may still come. */
  #countMemory(exchange: LegExchange, frames: Exchange | null): void {
    const frameBytes = (frames?.request?.bytes.length ?? 0) + (frames?.response?.bytes.length ?? 0);
    const digestBytes = (exchange.request?.digest.keptBytes ?? 0) + (exchange.ending?.digest?.keptBytes ?? 0);
    const bytes = EXCHANGE_BYTES + frameBytes + digestBytes;

    this.#keptBytes += bytes - exchange.keptBytes;
    exchange.keptBytes = bytes;
    if (bytes > (this.#largest?.keptBytes ?? 0)) this.#largest = exchange;
    this.#legs.add(exchange.leg);
  }

  /** Frees an exchange that no copy will look for. If it was answered without a copy, its server is probably a broker, and not a proxy. */
  #forget(exchange: LegExchange): void {
    const { leg, apiKey, request, response, duplicateOf, copies } = exchange;
    const isAnswered = request !== null && response !== null && duplicateOf === undefined;
    const mayBeForwarded = exchange.hasProxyCopy || leg.delayedBack !== null || copies.some((copy) => isUndecided(copy, exchange));
    if (isAnswered && !mayBeForwarded) this.#joiner.brokers.answeredWithoutCopy(apiKey, leg.route);

    this.#keptBytes -= exchange.keptBytes;
    exchange.keptBytes = 0;
    exchange.copies = NONE;
    leg.remove(exchange);
    if (leg.exchanges.length > 0) return;

    this.#legs.delete(leg);
    this.#recent.remove(leg);
  }

  #forgetEmitted(leg: Leg, isOver: (exchange: LegExchange) => boolean): void {
    const emitted = leg.exchanges.filter(({ state }) => state.name === 'emitted');
    const over = emitted.filter(isOver);
    for (const exchange of over) this.#forget(exchange);
    if (leg.queue.length === 0 && over.length === emitted.length) this.#legs.delete(leg);
  }
}

/**
 * The legs whose copies may be waiting for this exchange. If several legs have an identical copy, the first in this list gets the original.
 * So the back legs that are linked with the exchange's leg come first. The unlinked legs follow, in the order in which their copies began.
 */
function waitingBacksOf({ leg, copies }: LegExchange): readonly Leg[] {
  if (copies.every((copy) => copy.leg.front === leg)) return leg.backs;

  const unlinked = copies.filter((copy) => copy.leg.front !== leg).sort((one, other) => (isLater(one.first, other.first) ? 1 : -1));
  return [...leg.backs, ...unlinked.map((copy) => copy.leg)];
}
