import type { PacketPosition } from '../capture/packet.ts';
import { MAX_HELD_BYTES } from '../limits.ts';
import { Checksum, MAX_WINDOW_BYTES } from '../net/segment.ts';
import type { GivenUpRanges } from './given-up-ranges.ts';
import type { HeldSegment } from './held-segment.ts';
import type { PassedSegments } from './passed-segments.ts';
import { seqAdd, seqDiff, seqGt, seqLt, seqMax } from './seq.ts';

/** Checksums looked at before a direction's are believed to say something, or nothing. */
const CHECKSUMS_TO_LEARN = 8;
/** What a held segment costs beside its bytes, measured on Node 20, so that many small ones count as what they are. */
const HELD_OVERHEAD_BYTES = 384;
/** Held segments on either side of a new one that are searched for an overlap. */
const NEIGHBOURS_COMPARED = 4;
/**
 * A difference of sequence numbers changes its sign at 2 GiB. So a remembered number that falls more than a window behind is moved up to this
 * distance, which is a little less than a window so that it happens only every 64 MiB.
 */
const HISTORY_BYTES = MAX_WINDOW_BYTES - (1 << 26);

/**
 * One direction of a connection: where its stream stands, what is held because bytes before it are missing, and what the other side
 * acknowledged of it. Sequence numbers are int32, compared by their difference (RFC 9293, section 3.4).
 */
export class HalfStream {
  // What every segment needs comes first, to be close together in memory: `npm run bench -- --only small`.
  /** `next` is known: from a SYN, or because evidence said where the capture joined the stream. */
  open = false;
  /** FIN was passed on. */
  ended = false;
  /** Sequence number of the next byte to pass on, once open. Changed by {@link advanceTo}. */
  next = 0;
  /** Memory that held segments take; 0 where none is held. */
  heldBytes = 0;
  /** Highest and lowest acknowledgment of this direction by the other, the second highest, and how many lower ones came after the highest. */
  ackSeen = false;
  acked = 0;
  ackedBefore = 0;
  lowerAcks = 0;
  lowestAck = 0;
  /** Something of this direction was seen, its lowest sequence number being `lowestSeen`. */
  seen = false;
  lowestSeen = 0;
  /** Packets of this direction are in the capture. */
  hasPackets = false;
  #checksumsSeen = 0;
  /** Null until something was passed on, was skipped, or given up. */
  passed: PassedSegments | null = null;
  givenUp: GivenUpRanges | null = null;
  /** Sequence number of the first byte that is passed on, once open. */
  first = 0;
  /** The same, or that of a byte before it that came too late. In a long stream it follows `next`: see {@link isNearBeginning}. */
  base = 0;
  /** `base` is where the stream begins, not only where the capture joined it. */
  beginsWhole = false;
  /** A SYN was seen, and the sequence number behind it. */
  synSeen = false;
  synNext = 0;
  /** Highest sequence number seen, behind the data of its segment. */
  highestSeen = 0;
  /** Packets of the connection when this side last sent data or a SYN out of order. */
  spokeAt = 0;
  /** Sequence and acknowledgment number of the last segment with data. */
  lastSeq = 0;
  lastAck = 0;
  dataSeen = false;
  /** Held segments by sequence number, then arrival. */
  readonly held: HeldSegment[] = [];
  /** Since when the hole before the held segments is acknowledged: packets of the connection, and the packet; null while it isn't. */
  holeAckedArrival = 0;
  holeAcked: PacketPosition | null = null;
  #checksumsRight = 0;
  #checksumsWrong = 0;

  /** Notes that a packet of this direction with that sequence number, and data up to `end`, was seen. */
  sawSeq(seq: number, end: number): void {
    if (!this.seen || seqLt(seq, this.lowestSeen)) this.lowestSeen = seq;
    if (!this.seen || seqGt(end, this.highestSeen)) this.highestSeen = end;
    this.seen = true;
  }

  /**
   * Whether a number can be none of this direction's: it lies well before its beginning, further ahead than `most` bytes, or behind its end if it
   * `isOver`.
   */
  isOutside(seq: number, most: number, isOver: boolean): boolean {
    if (!this.open && !this.ackSeen) return this.seen && this.distanceTo(seq) > most;
    if (!this.open) return seqDiff(seq, this.lowestAck) < -MAX_HELD_BYTES || seqDiff(seq, this.acked) > most;
    if (seqDiff(seq, this.base) < (this.beginsWhole ? -1 : -MAX_HELD_BYTES)) return true;
    return seqDiff(seq, this.next) > (isOver ? 0 : most);
  }

  /** How far a number is from where this direction stands; -1 where that isn't known. */
  distanceTo(seq: number): number {
    if (!this.seen && !this.ackSeen) return -1;
    return Math.abs(seqDiff(seq, this.seen ? this.highestSeen : this.acked));
  }

  /** Takes an acknowledgment of this direction; one of bytes that can't have been sent is passed over. */
  sawAck(ack: number, packet: PacketPosition, arrival: number): void {
    if (this.isBeyond(ack)) return;
    if (!this.ackSeen) {
      this.ackSeen = true;
      this.acked = ack;
      this.ackedBefore = ack;
      this.lowestAck = ack;
    } else if (seqGt(ack, this.acked)) {
      this.ackedBefore = this.acked;
      this.acked = ack;
      this.lowerAcks = 0;
      if ((ack - this.lowestAck) >>> 0 > MAX_WINDOW_BYTES) this.lowestAck = seqAdd(ack, -HISTORY_BYTES);
    } else {
      if (seqGt(ack, this.ackedBefore)) this.ackedBefore = ack;
      if (ack !== this.acked) this.lowerAcks++;
      if (seqLt(ack, this.lowestAck)) this.lowestAck = ack;
    }
    if (this.heldBytes > 0 && this.holeAcked === null && this.open && this.isAcked) {
      this.holeAcked = { ...packet };
      this.holeAckedArrival = arrival;
    }
  }

  /** A sequence number that no window reaches. */
  isBeyond(seq: number): boolean {
    return this.open && seqDiff(seq, this.next) > MAX_WINDOW_BYTES;
  }

  /** The next byte was acknowledged, and so received. */
  get isAcked(): boolean {
    return this.ackSeen && seqGt(this.acked, this.next);
  }

  startAt(seq: number, beginsWhole: boolean): void {
    this.open = true;
    this.first = seq;
    this.base = seq;
    this.next = seq;
    this.beginsWhole = beginsWhole;
  }

  /** All before `seq` was delivered, skipped or reported as missing. */
  advanceTo(seq: number): void {
    this.next = seq;
    if ((seq - this.base) >>> 0 > MAX_WINDOW_BYTES) this.#forgetBefore(seqAdd(seq, -HISTORY_BYTES));
  }

  /** `base` is still the first byte that was seen. */
  get isNearBeginning(): boolean {
    return (this.next - this.base) >>> 0 < HISTORY_BYTES;
  }

  #forgetBefore(oldest: number): void {
    this.base = oldest;
    this.lowestSeen = laterOf(this.lowestSeen, oldest);
    // These stand still while the capture lacks one direction.
    this.highestSeen = laterOf(this.highestSeen, oldest);
    this.acked = laterOf(this.acked, oldest);
    this.ackedBefore = laterOf(this.ackedBefore, oldest);
    this.givenUp?.forgetBefore(oldest);
    this.passed?.forgetBefore(oldest);
  }

  /** Whether a checksum should be looked at to learn what they are worth here. */
  get learning(): boolean {
    return this.#checksumsSeen < CHECKSUMS_TO_LEARN;
  }

  learn(checksum: Checksum): void {
    this.#checksumsSeen++;
    if (checksum === Checksum.right) this.#checksumsRight++;
    else if (checksum === Checksum.wrong) this.#checksumsWrong++;
  }

  /** Most checksums seen are right, so that a wrong one means damage; on loopback and with offloading all are wrong. */
  get checksumsMatter(): boolean {
    return this.#checksumsRight > 0 && this.#checksumsRight >= this.#checksumsWrong;
  }

  /** Keeps a segment, unless an intact one that is held covers it. Returns whether it differs from an intact one. */
  hold(segment: HeldSegment): boolean {
    const at = this.#placeFor(segment.seq);
    let conflicts = false;
    for (let i = Math.max(0, at - NEIGHBOURS_COMPARED); i < Math.min(this.held.length, at + NEIGHBOURS_COMPARED); i++) {
      const other = this.held[i] as HeldSegment;
      if (other.damaged || segment.damaged) continue;
      conflicts ||= other.differs(segment);
      if (other.covers(segment)) return conflicts;
    }
    this.held.splice(at, 0, segment);
    this.heldBytes += segment.bytes.length + HELD_OVERHEAD_BYTES;
    return conflicts;
  }

  /** Behind the held segments that begin there or before. */
  #placeFor(seq: number): number {
    let low = 0;
    let high = this.held.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (seqGt((this.held[middle] as HeldSegment).seq, seq)) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** The copy to pass on next: an intact one, else a damaged one if allowed; with the next byte rather than without, the first to come. */
  take(damagedToo: boolean): HeldSegment | null {
    let best: HeldSegment | null = null;
    for (const segment of this.held) {
      if (seqGt(segment.seq, this.next)) break;
      if (this.isOver(segment) || (segment.damaged && !damagedToo)) continue;
      if (best === null || this.#isBetter(segment, best)) best = segment;
    }
    return best;
  }

  #isBetter(segment: HeldSegment, best: HeldSegment): boolean {
    if (segment.damaged !== best.damaged) return best.damaged;
    const holds = segment.holds(this.next);
    return holds === best.holds(this.next) ? segment.arrival < best.arrival : holds;
  }

  /** Nothing of it is left to pass on. */
  isOver(segment: HeldSegment): boolean {
    const left = seqDiff(segment.end, this.next);
    return left < 0 || (left === 0 && !segment.rst && (!segment.fin || this.ended));
  }

  /** Takes out a segment of which nothing is left to pass on; null where there is none. */
  dropOver(): HeldSegment | null {
    for (let i = 0; i < this.held.length; i++) {
      const segment = this.held[i] as HeldSegment;
      if (seqGt(segment.seq, this.next)) return null;
      if (this.isOver(segment)) return this.#dropAt(i);
    }
    return null;
  }

  discard(segment: HeldSegment): void {
    const index = this.held.indexOf(segment);
    if (index >= 0) this.#dropAt(index);
  }

  #dropAt(index: number): HeldSegment {
    const segment = this.held[index] as HeldSegment;
    this.held.splice(index, 1);
    this.heldBytes -= segment.bytes.length + HELD_OVERHEAD_BYTES;
    if (this.held.length === 0) this.#nothingHeld();
    return segment;
  }

  dropAll(): void {
    this.held.length = 0;
    this.heldBytes = 0;
    this.#nothingHeld();
  }

  #nothingHeld(): void {
    this.holeAcked = null;
  }

  /** The first intact segment held behind `next`; null where there is none. */
  get firstIntactAhead(): HeldSegment | null {
    for (const segment of this.held) if (!segment.damaged && seqGt(segment.seq, this.next)) return segment;
    return null;
  }
}

function laterOf(seq: number, other: number): number {
  return seqMax(seq, other);
}
