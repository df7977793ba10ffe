import { isLater, noPosition, type PacketPosition } from '../../pipeline/capture/packet.ts';
import type { LegExchange } from './leg.ts';
import { type Leg, NONE } from './leg.ts';
import { haveSameSeq, mayRepeat } from './matching.ts';
import { mayForward, type Route } from './route.ts';

/** The most legs that are searched beside the linked ones. Few are enough, since a proxy forwards a request within milliseconds. */
const MAX_LEGS = 256;
const MAX_SPARED_LEGS = 16;
/** Of a leg with very many open exchanges, only this many of the oldest and of the newest are searched. */
const SEARCHED_AT_EACH_END = 128;
/** The most possible originals of one exchange. Only identical requests give it several. */
const MAX_ORIGINALS = 32;
/** The most possible copies of one exchange on legs that are not linked. A long burst of identical requests would take quadratic time. */
const MAX_COPIES = 256;

/**
 * The exchanges that may still get an original or a copy. Whichever of two matching exchanges is added later finds the other, so the order
 * of delivery doesn't matter. Legs are searched only if the addresses allow a proxy or NAT, which is seldom.
 */
export class OpenExchanges {
  /** A ring buffer of legs with open exchanges, and the route that each had when it was added. A `Map` would cost time for every connection. */
  readonly #legs: (Leg | null)[] = new Array(MAX_LEGS).fill(null);
  readonly #routes: (Route | null)[] = new Array(MAX_LEGS).fill(null);
  #lastSlot = 0;
  readonly #onEvicted: (leg: Leg) => void;
  readonly #countsByReceiver = new Map<string, number>();
  #toLoopback = 0;
  #inbound = 0;
  /** Those of the legs that have a twin, and are not linked with it. */
  readonly #twins = new Set<Leg>();
  /** The latest packet in which an added exchange began. */
  #latest: PacketPosition = noPosition();

  /** `onEvicted` gets a leg that had to make room, and that only a linked leg can find from now on. */
  constructor(onEvicted: (leg: Leg) => void) {
    this.#onEvicted = onEvicted;
  }

  /** Adds an exchange, and connects it with its possible originals and copies. */
  add(exchange: LegExchange): void {
    const { leg } = exchange;
    for (const front of this.#frontsOf(leg)) {
      const searched = searchedOf(front);
      if (searched.length < (front.open?.length ?? 0)) leg.notePartialSearch();
      for (const original of searched) connectIfMatching(exchange, original);
    }
    for (const back of this.#backsOf(exchange)) {
      for (const copy of searchedOf(back)) if (copy.isPostponed && !copy.isPassed) connectIfMatching(copy, exchange);
    }

    if (!isLater(this.#latest, exchange.first)) this.#latest = exchange.first;
    if (leg.open === null) leg.open = [exchange];
    else leg.open.push(exchange);
    this.#removeLeg(leg);
    this.#addLeg(leg);
  }

  /**
   * Repeats a search that a limit cut short. Call it for the head of a queue: the earlier copies have then taken their originals, so its
   * own is among the oldest of the linked leg.
   */
  searchAgain(copy: LegExchange): void {
    const { front, isPartlySearched } = copy.leg;
    if (!isPartlySearched || !front?.open) return;

    copy.originals = copy.originals.filter((original) => mayRepeat(copy, original));
    for (const original of front.open.slice(0, SEARCHED_AT_EACH_END)) {
      if (!copy.originals.includes(original)) connectIfMatching(copy, original);
    }
  }

  remove(exchange: LegExchange): void {
    const { leg } = exchange;
    const { open } = leg;
    const at = open === null ? -1 : open.indexOf(exchange);
    if (open === null || at < 0) return;

    if (open.length === 1) {
      this.#removeLeg(leg);
      leg.open = null;
    } else if (at === 0) open.shift();
    else open.splice(at, 1);
  }

  #frontsOf(back: Leg): readonly Leg[] {
    const { route, front: linked } = back;
    if (back.natOriginal !== undefined && linked !== null && !linked.isClosed && linked.open !== null) return [linked];

    const mayChangeAddress = !route.endsOnLoopback && (this.#toLoopback > 0 || (route.isOutbound && this.#inbound > 0));
    const isNamed = route.proxiedFor !== undefined || back.natTwinStream !== null;
    if (!mayChangeAddress && !isNamed && !this.#countsByReceiver.has(route.sender)) return linked === null ? NONE : [linked];

    return this.#legsWith(linked === null ? NONE : [linked], (front) => mayBeLegs(front, back));
  }

  /**
   * A copy is captured after the request of its original, so it is added earlier only if the original is late or lacks its request. But
   * if the capture lacks the first packets on the client's side of NAT, the twin on the server's side may count as the original.
   */
  #backsOf({ leg: front, first, request }: LegExchange): readonly Leg[] {
    if (request !== null && !isLater(this.#latest, first) && this.#twins.size === 0) return front.backs;
    return this.#legsWith(front.backs, (back) => (back.hasSign || back.isTwinOf(front)) && mayBeLegs(front, back));
  }

  #legsWith(linked: readonly Leg[], matches: (leg: Leg) => boolean): Leg[] {
    const found = [...linked];
    for (const leg of this.#legs) if (leg !== null && matches(leg) && !linked.includes(leg)) found.push(leg);
    return found;
  }

  #addLeg(leg: Leg): void {
    const { route } = leg;
    leg.slot = this.#freeSlot();
    this.#legs[leg.slot] = leg;
    this.#routes[leg.slot] = route;
    this.#count(route, 1);
    if (leg.front === null && leg.natTwinStream !== null) this.#twins.add(leg);
  }

  /** Evicts the oldest leg, but passes over a few that still look for their other leg, which may be held back for seconds. */
  #freeSlot(): number {
    for (let spared = 0; ; spared++) {
      this.#lastSlot = (this.#lastSlot + 1) % MAX_LEGS;
      const oldest = this.#legs[this.#lastSlot];
      if (!oldest) return this.#lastSlot;
      if (oldest.hasSign && !oldest.isLinked && spared < MAX_SPARED_LEGS) continue;

      this.#removeLeg(oldest);
      this.#onEvicted(oldest);
      return this.#lastSlot;
    }
  }

  #removeLeg(leg: Leg): void {
    const { slot } = leg;
    if (slot < 0) return;

    this.#count(this.#routes[slot] as Route, -1);
    this.#legs[slot] = null;
    this.#routes[slot] = null;
    leg.slot = -1;
    if (this.#twins.size > 0) this.#twins.delete(leg);
  }

  #count({ receiver, endsOnLoopback, isInbound }: Route, change: 1 | -1): void {
    if (endsOnLoopback) this.#toLoopback += change;
    if (isInbound) this.#inbound += change;
    if (receiver === null) return;

    const count = (this.#countsByReceiver.get(receiver) ?? 0) + change;
    if (count === 0) this.#countsByReceiver.delete(receiver);
    else this.#countsByReceiver.set(receiver, count);
  }
}

function mayBeLegs(front: Leg, back: Leg): boolean {
  return front !== back && (back.isTwinOf(front) || mayForward(front.route, back.route));
}

function searchedOf({ open }: Leg): readonly LegExchange[] {
  if (open === null || open.length <= 2 * SEARCHED_AT_EACH_END) return open ?? NONE;
  return [...open.slice(0, SEARCHED_AT_EACH_END), ...open.slice(-SEARCHED_AT_EACH_END)];
}

function connectIfMatching(copy: LegExchange, original: LegExchange): void {
  if (!mayRepeat(copy, original)) return;

  const isLinked = copy.leg.front === original.leg;
  const maxOriginals = isLinked ? 2 * SEARCHED_AT_EACH_END : MAX_ORIGINALS;
  if (copy.originals.length >= maxOriginals || (!isLinked && original.copies.length >= MAX_COPIES)) {
    copy.leg.notePartialSearch();
    return;
  }

  copy.originals = [...copy.originals, original];
  original.copies = [...original.copies.filter(({ isPassed }) => !isPassed), copy];
  copy.leg.noteSign();
  original.leg.noteSign();
  original.leg.possibleBack = copy.leg.transport;

  // Equal bytes at the same sequence number confirm a twin, whatever becomes of the responses.
  const isConfirmed = copy.leg.connection.beforeNat !== undefined || (haveSameSeq(copy, original) && copy.request?.digest.isComplete);
  if (isConfirmed && copy.leg.isTwinOf(original.leg)) copy.leg.link(original.leg);
}
