import { assignPosition, copyPosition, type PacketPosition } from '../../capture/packet.ts';
import type { Segment } from '../../net/segment.ts';
import { STALL_MILLIS, type Stall, type StallCore } from '../connection-facts.ts';
import type { DirectionSums } from './path.ts';
import type { Tap } from './tap.ts';

/** Smaller segments fit through any tunnel: IPv6 guarantees an MTU of 1280 (RFC 8200, section 5). */
const FULL_SIZE_BYTES = 1200;
/** What was in flight when a path broke may be acknowledged for so long. */
const IN_FLIGHT_MILLIS = 200;
/** So many timeouts in a row are no chance, even in a capture that has no ACKs. */
export const HOPELESS_RETRANSMISSIONS = 3;

/**
 * The wait for a sender's oldest unacknowledged byte, once an endpoint has complained by a retransmission or by reporting a hole.
 * A missing ACK alone proves nothing: the capture may lack it.
 */
export class Recovery {
  readonly first: PacketPosition;
  readonly since: number;
  /** Of the oldest byte. */
  retransmissions = 0;
  /** When the receiver first reported the hole. */
  holeAt: number | null = null;
  readonly #idleMillis: number;
  /** The latest complaint. */
  readonly #last: PacketPosition;
  #lastAt: number;
  #bytes = 0;
  /** What the path had delivered by the latest retransmission, and by the latest that is known to have failed. */
  #deliveredMeanwhile: Stall['passed'] = 'nothing';
  #deliveredBefore: Stall['passed'] = 'nothing';

  constructor(first: PacketPosition, since: number, idleMillis: number) {
    this.first = copyPosition(first);
    this.since = since;
    this.#idleMillis = idleMillis;
    this.#last = copyPosition(first);
    this.#lastAt = since;
  }

  retransmitted({ packet, payloadLength }: Segment, sums: DirectionSums, { now }: Tap): void {
    this.retransmissions++;
    this.#complained(packet, payloadLength, now);
    sums.stuckBytes = Math.max(FULL_SIZE_BYTES, payloadLength);
    const from = this.since + IN_FLIGHT_MILLIS;
    const onlySmaller = payloadLength >= FULL_SIZE_BYTES ? 'smaller-segments' : 'other-connections';
    this.#deliveredBefore = this.#deliveredMeanwhile;
    this.#deliveredMeanwhile =
      sums.equalDeliveredAt > from ? 'other-connections' : sums.smallerDeliveredAt > from ? onlySmaller : 'nothing';
  }

  holeReported({ packet }: Segment, bytes: number, { now }: Tap): void {
    this.holeAt ??= now;
    this.#complained(packet, bytes, now);
  }

  #complained(packet: PacketPosition, bytes: number, now: number): void {
    assignPosition(this.#last, packet);
    this.#lastAt = now;
    this.#bytes = bytes;
  }

  /** Null unless the complaints prove a long wait. `end` is the ACK or the reset. */
  stall(outcome: Stall['outcome'], end: PacketPosition | null, now: number): StallCore | null {
    const { first, retransmissions, holeAt } = this;
    const proven = this.#lastAt - this.since;
    const isRecovered = outcome === 'recovered';
    // Behind the fault no retransmission shows. Before it, the next would have come within twice the time (RFC 6298, rule 5.5).
    const millis = Math.min(now - this.since, retransmissions === 0 && !isRecovered ? Number.POSITIVE_INFINITY : 2 * proven);
    const isHoleLasting = holeAt !== null && this.since + millis - holeAt >= STALL_MILLIS;
    const isHopeless = !isRecovered && retransmissions >= HOPELESS_RETRANSMISSIONS && proven >= STALL_MILLIS / 3;
    if (!(isHopeless || isHoleLasting || (retransmissions > 1 && millis >= STALL_MILLIS))) return null;
    const hasLastFailed = outcome === 'open' && now - this.#lastAt > IN_FLIGHT_MILLIS;
    const elsewhere = hasLastFailed ? this.#deliveredMeanwhile : this.#deliveredBefore;
    const passed = isHoleLasting && this.#bytes >= FULL_SIZE_BYTES ? 'smaller-segments' : elsewhere;
    const last = copyPosition(end !== null && millis === now - this.since ? end : this.#last);
    // A connection that delivered later bytes was not forgotten.
    const idleMillis = holeAt === null ? this.#idleMillis : 0;
    return { kind: 'unacknowledged', first, last, millis, outcome, retransmissions, idleMillis, passed };
  }
}
