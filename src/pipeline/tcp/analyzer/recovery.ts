import { assignPosition, copyPosition, nanosBetween, type PacketPosition } from '../../capture/packet.ts';
import type { Segment } from '../../net/segment.ts';
import { FULL_SIZE_BYTES, STALL_MILLIS, type Stall, type StallCore, type StallEvidence } from '../connection-facts.ts';
import { seqGt } from '../seq.ts';
import type { SenderState } from './path.ts';
import type { Tap } from './tap.ts';
import type { Watcher } from './watchers.ts';

/** An ACK may be delayed for up to this long (`TCP_DELACK_MAX` on Linux). */
const DELAYED_ACK_MILLIS = 200;
/** This many retransmissions in a row indicate an outage, even in a capture that has no ACKs. */
export const OUTAGE_RETRANSMISSIONS = 3;
const NEVER = Number.POSITIVE_INFINITY;

/** How the wait for a byte began. */
export interface WaitStart {
  readonly first: PacketPosition;
  readonly since: number;
  readonly idleMillis: number;
  /** The size of the segment with that byte; 0 if the segment was lost before the capture point. */
  readonly segmentBytes: number;
  /** The server has acknowledged nothing but the SYN. */
  readonly isFirstData: boolean;
}

/**
 * The wait for a sender's oldest unacknowledged byte, once an endpoint has signalled loss: the sender by a retransmission, or the receiver
 * by reporting a hole. A missing ACK alone proves nothing, since the capture may lack it. Collects evidence on why the byte did not arrive.
 */
export class Recovery implements Watcher {
  readonly first: PacketPosition;
  readonly since: number;
  /** How often the oldest unacknowledged byte was retransmitted. */
  retransmissions = 0;
  /** When the receiver first reported the hole. */
  holeAt: number | null = null;
  /** SYN-ACKs that the receiver sent during the wait. */
  synAcks = 0;
  readonly #start: WaitStart;
  readonly #sender: SenderState;
  readonly #tap: Tap;
  /** By this time, packets that were in flight when the wait began have arrived. Only later packets show the path's current state. */
  readonly #settledAt: number;
  /** The latest retransmission or report of the hole. */
  readonly #last: PacketPosition;
  #lastAt: number;
  #holeBytes = 0;
  #sackedBytes = 0;
  #sackedUntil: number | null = null;
  /** The latest retransmission; and the smallest size and latest time of the earlier ones, which failed. */
  #latest = { bytes: 0, at: 0 };
  #failed = { bytes: Number.POSITIVE_INFINITY, at: 0 };
  /**
   * The first time that the path delivered any segment, that it delivered one as large as the lost segment, and that the receiver's host
   * sent a packet.
   */
  #anyDeliveredAt = NEVER;
  #largeDeliveredAt = NEVER;
  #receiverHeardAt = NEVER;

  constructor(start: WaitStart, sender: SenderState, tap: Tap) {
    this.first = copyPosition(start.first);
    this.since = start.since;
    this.#start = start;
    this.#sender = sender;
    this.#tap = tap;
    this.#last = copyPosition(start.first);
    this.#lastAt = start.since;
    const { rttMillis } = sender.view;
    this.#settledAt = start.since + DELAYED_ACK_MILLIS + (Number.isFinite(rttMillis) ? 2 * rttMillis : 0);
  }

  retransmitted({ packet, payloadLength }: Segment): void {
    this.#failed = this.#withLatestFailed();
    this.retransmissions++;
    this.#latest = { bytes: payloadLength, at: this.#tap.now };
    this.#noteLossSignal(packet);
  }

  /** The receiver lacks `holeBytes` (0 if it doesn't say how many), and received a segment of `arrivedBytes` after the hole. */
  holeReported({ packet }: Segment, holeBytes: number, arrivedBytes: number): void {
    this.holeAt ??= this.#tap.now;
    this.#holeBytes ||= holeBytes;
    // A reported hole means that something later arrived, if only a FIN, so count at least one byte.
    this.#sackedBytes = Math.max(this.#sackedBytes, arrivedBytes, 1);
    this.#noteLossSignal(packet);
  }

  /** A SACK block ends at `seq`. If that is further than before, the path still delivers segments. */
  sackedUntil(seq: number): void {
    const isFurther = this.#sackedUntil !== null && seqGt(seq, this.#sackedUntil);
    if (isFurther) this.pathDelivered(0);
    if (isFurther || this.#sackedUntil === null) this.#sackedUntil = seq;
  }

  pathDelivered(bytes: number): boolean {
    const { now } = this.#tap;
    if (now <= this.#settledAt) return false;
    this.#anyDeliveredAt = Math.min(this.#anyDeliveredAt, now);
    if (bytes >= this.#lostBytes(this.#withLatestFailed().bytes)) this.#largeDeliveredAt = now;
    return this.#largeDeliveredAt !== NEVER;
  }

  receiverHeard(tap: Tap): boolean {
    if (tap === this.#tap && tap.now > this.#settledAt) this.#receiverHeardAt = tap.now;
    return this.#receiverHeardAt !== NEVER;
  }

  #noteLossSignal(packet: PacketPosition): void {
    assignPosition(this.#last, packet);
    this.#lastAt = this.#tap.now;
  }

  #withLatestFailed(): { bytes: number; at: number } {
    return this.retransmissions === 0 ? this.#failed : { bytes: Math.min(this.#failed.bytes, this.#latest.bytes), at: this.#latest.at };
  }

  /** The size of the smallest segment that was lost. `failedBytes` is the size of the smallest failed retransmission, or infinity. */
  #lostBytes(failedBytes: number): number {
    const { mss, fullSegmentBytes, isMssKnown } = this.#sender.sums;
    const bytes = Math.min(failedBytes, this.#start.segmentBytes || this.#holeBytes || Number.POSITIVE_INFINITY);
    if (Number.isFinite(failedBytes)) return isMssKnown ? Math.min(bytes, fullSegmentBytes) : bytes;
    if (!Number.isFinite(bytes)) return fullSegmentBytes;
    // A hole or an offloaded segment is several segments on the wire. If the size of a segment that arrived divides it, assume that size.
    const arrived = [this.#sackedBytes, this.#latest.bytes].find((size) => size >= FULL_SIZE_BYTES && bytes % size === 0);
    return Math.min(arrived ?? Math.floor(bytes / Math.ceil(bytes / mss)), fullSegmentBytes);
  }

  /** Null unless the retransmissions or reports of the hole show a long wait. `end` is the ACK or the reset that ended the wait. */
  stall(outcome: Stall['outcome'], end: PacketPosition | null): StallCore | null {
    const { first, since, retransmissions, holeAt } = this;
    const isRecovered = outcome === 'recovered';
    const provenMillis = this.#lastAt - since;
    const millisUntilEnd = end === null ? this.#tap.now - since : nanosBetween(first, end) / 1e6;

    // A capture taken beyond the fault sees no retransmissions. Before the fault, the next retransmission would have come within twice the
    // time waited so far (RFC 6298, rule 5.5).
    const presumedMillis = retransmissions === 0 && !isRecovered ? millisUntilEnd : Math.min(millisUntilEnd, 2 * provenMillis);

    const isHoleLasting = holeAt !== null && since + presumedMillis - holeAt >= STALL_MILLIS;
    const isOutage = !isRecovered && retransmissions >= OUTAGE_RETRANSMISSIONS && provenMillis >= STALL_MILLIS / 3;
    const isRetransmittedForLong = retransmissions > 1 && presumedMillis >= STALL_MILLIS;
    if (!isOutage && !isHoleLasting && !isRetransmittedForLong) return null;

    const reachesEnd = end !== null && presumedMillis === millisUntilEnd;
    return {
      kind: 'unacknowledged',
      first,
      last: copyPosition(reachesEnd ? end : this.#last),
      millis: reachesEnd ? millisUntilEnd : provenMillis,
      maxPossibleMillis: presumedMillis,
      outcome,
      retransmissions,
      // If later bytes arrived, no firewall had dropped the connection for being idle, so the idle time is irrelevant.
      idleMillis: holeAt === null ? this.#start.idleMillis : 0,
      evidence: this.#evidence(isRecovered, since + millisUntilEnd),
    };
  }

  #evidence(isRecovered: boolean, endedAt: number): StallEvidence {
    const { retransmissions, since, holeAt } = this;
    const isLatestOverdue = endedAt - this.#latest.at > this.#settledAt - since;
    const hasLatestFailed = retransmissions > 0 && !isRecovered && isLatestOverdue;
    const failed = hasLatestFailed ? this.#withLatestFailed() : this.#failed;
    const failures = Math.max(0, hasLatestFailed ? retransmissions : retransmissions - 1);

    // The fault lasted at least until the last failed retransmission. Without one, the fault may have ended halfway through the wait, since
    // backoff doubles the timeout.
    const presumedEnd = isRecovered ? (since + endedAt) / 2 : endedAt;
    const faultUntil = failures > 0 ? failed.at : presumedEnd;

    const lostBytes = this.#lostBytes(failed.bytes);
    const icmpReport = this.#sender.view.path.tooBig[this.#sender.sums.sender];
    const hasIcmpDuringWait = icmpReport !== null && nanosBetween(this.first, icmpReport.last) >= 0;
    const isLostBeforeCapturePoint = failures === 0 && this.#start.segmentBytes === 0;
    return {
      lostSegmentBytes: lostBytes,
      largestSackedSegmentBytes: this.#sackedBytes,
      arrivedRetransmissionBytes: isRecovered ? this.#latest.bytes : 0,
      failedRetransmissions: isLostBeforeCapturePoint ? null : failures,
      delivered: this.#deliveredDuringFault(faultUntil, lostBytes),
      isReceiverHeard: this.#receiverHeardAt <= faultUntil,
      isFirstData: this.#start.isFirstData && holeAt === null,
      repeatedSynAcks: this.synAcks,
      icmpMtu: hasIcmpDuringWait ? icmpReport.mtu : null,
    };
  }

  #deliveredDuringFault(faultUntil: number, lostBytes: number): StallEvidence['delivered'] {
    if (this.#anyDeliveredAt > faultUntil) return 'nothing';
    return lostBytes >= FULL_SIZE_BYTES && this.#largeDeliveredAt > faultUntil ? 'smaller-segments' : 'equal-segments';
  }
}
