// A capture at a proxy or NAT has each exchange on two connections, called legs: the original on the client's side (front), and its copy on
// the broker's (back). Two legs are linked once an exchange has proven that one repeats the other. Twins are connections with the same TCP
// sequence numbers, as before and after NAT.

import { isLater, noPosition, type PacketPosition } from '../../pipeline/capture/packet.ts';
import { Fingerprint } from './fingerprint.ts';
import { Leg, NONE, type Transport, twinStreamOf } from './leg.ts';
import { mayForward, type Route } from './route.ts';

/** This many requests are searched. Few are enough, since a proxy forwards a request within milliseconds. */
const SLOTS = 256;
/** A leg that is still looking for its other leg keeps its slot. One addition skips at most this many such legs, which bounds the work. */
const MAX_SPARED_LEGS = 16;

/** A fingerprint stands for one request of a connection that is not known to be a leg. A leg has one entry for all its requests. */
type Entry = Fingerprint | Leg;

/**
 * The latest compared requests of all connections, searched by address for the other leg of a new request. A request from 10.0.0.5 may be
 * the copy of a recent request to 10.0.0.5, since that host may be a proxy (`route.ts`). The caller then compares their bytes.
 */
export class RecentRequests {
  /** A ring buffer. Addition N has the slot N % SLOTS. */
  readonly #entries: (Entry | null)[] = new Array(SLOTS).fill(null);
  #additions = 0;
  readonly #onDisplaced: (fingerprint: Fingerprint) => void;

  // For each kind of entry, the value of `#additions` when it was last added. After SLOTS more additions, the buffer has no entry of that
  // kind, and isn't searched for one. In a capture without a proxy or NAT, this avoids nearly all searches.
  readonly #lastByReceiver = new Map<number, number>();
  #lastToLoopback = -SLOTS;
  #lastInbound = -SLOTS;
  #lastLeg = -SLOTS;
  #lastUnlinkedTwin = -SLOTS;
  /** The latest packet in which an exchange of an added leg began. */
  #latestExchangeStart: PacketPosition = noPosition();

  constructor(onDisplaced: (fingerprint: Fingerprint) => void) {
    this.#onDisplaced = onDisplaced;
  }

  /** Adds an entry, or makes it the newest. A leg needs one only while it has exchanges. */
  add(entry: Entry): void {
    this.remove(entry);

    let oldest = this.#advance();
    for (let spared = 0; spared < MAX_SPARED_LEGS && oldest instanceof Leg && oldest.seeksOtherLeg; spared++) {
      this.#place(oldest);
      oldest = this.#advance();
    }

    if (oldest !== null) oldest.slot = -1;
    if (oldest instanceof Fingerprint) this.#onDisplaced(oldest);
    this.#place(entry);
  }

  remove(entry: Entry): void {
    if (entry.slot >= 0) this.#entries[entry.slot] = null;
    entry.slot = -1;
  }

  /** The fingerprints of one connection, in the order of their requests. */
  fingerprintsOf(transport: Transport): Fingerprint[] {
    const own = this.#entries.filter((entry): entry is Fingerprint => entry instanceof Fingerprint && entry.transport === transport);
    return own.sort((one, other) => one.request.ordinal - other.request.ordinal);
  }

  /** The entries whose addresses allow that `back` repeats their requests. */
  frontsOf(back: Entry): readonly Entry[] {
    const { transport, route } = back;
    const twinStream = twinStreamOf(transport);
    if (twinStream === null && !this.#mayHaveProxyFront(route)) return NONE;

    const fronts: Entry[] = [];
    for (const front of this.#entries) {
      if (front === null || front.transport === transport) continue;
      if (mayForward(front.route, route) || (twinStream !== null && front.transport.connection.stream === twinStream)) fronts.push(front);
    }
    return fronts;
  }

  /** A quick test of whether {@link mayForward} can hold for any entry. */
  #mayHaveProxyFront({ sender, proxiedFor, endsOnLoopback, isOutbound }: Route): boolean {
    if (proxiedFor !== undefined || this.#isRecent(this.#lastByReceiver.get(sender) ?? -SLOTS)) return true;
    return !endsOnLoopback && (this.#isRecent(this.#lastToLoopback) || (isOutbound && this.#isRecent(this.#lastInbound)));
  }

  /**
   * The legs that are not linked with `front`, and may already have the copy of a request that began in the packet `first`. `first` is null
   * if the capture has only the response.
   *
   * A copy is captured after its original, so it is added first only in two cases. TCP reassembly may have delivered the original late. Or
   * the capture lacks the first packets before NAT, so that the twin after NAT was seen first and counts as the original.
   */
  backsOf(front: Entry, first: PacketPosition | null): readonly Leg[] {
    if (!this.#isRecent(this.#lastLeg)) return NONE;
    const mayBeDeliveredLate = first === null || isLater(this.#latestExchangeStart, first);
    if (!mayBeDeliveredLate && !this.hasUnlinkedTwin) return NONE;

    const { transport, route } = front;
    const mayHaveCopy = (back: Leg) =>
      twinStreamOf(back.transport) === transport.connection.stream || (back.hasHint && mayForward(route, back.route));
    return this.#entries.filter((back): back is Leg => back instanceof Leg && back !== front && back.front !== front && mayHaveCopy(back));
  }

  get hasUnlinkedTwin(): boolean {
    return this.#isRecent(this.#lastUnlinkedTwin);
  }

  #isRecent(addition: number): boolean {
    return this.#additions - addition < SLOTS;
  }

  /** Moves on to the next slot, and returns its entry. */
  #advance(): Entry | null {
    const slot = ++this.#additions % SLOTS;
    if (slot === 0) this.#forgetOldReceivers();
    return this.#entries[slot] ?? null;
  }

  #forgetOldReceivers(): void {
    for (const [receiver, addition] of this.#lastByReceiver) if (!this.#isRecent(addition)) this.#lastByReceiver.delete(receiver);
  }

  /** Puts an entry into the current slot. */
  #place(entry: Entry): void {
    const addition = this.#additions;
    entry.slot = addition % SLOTS;
    this.#entries[entry.slot] = entry;

    const { receiver, endsOnLoopback, isInbound } = entry.route;
    if (receiver !== null) this.#lastByReceiver.set(receiver, addition);
    if (endsOnLoopback) this.#lastToLoopback = addition;
    if (isInbound) this.#lastInbound = addition;
    if (entry instanceof Fingerprint) return;

    this.#lastLeg = addition;
    if (entry.front === null && twinStreamOf(entry.transport) !== null) this.#lastUnlinkedTwin = addition;
    const first = entry.exchanges.at(-1)?.first;
    if (first !== undefined && !isLater(this.#latestExchangeStart, first)) this.#latestExchangeStart = first;
  }
}
