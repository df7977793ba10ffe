import { internetSum } from '../../base/wire/checksum.ts';
import { WAIT_NANOS, WAIT_NANOS_ALONE, WAIT_NANOS_UNSEEN, WAIT_PACKETS, WAIT_PACKETS_ALONE } from '../../limits.ts';
import { nanosBetween, type PacketPosition } from '../capture/packet.ts';
import { precedesCapture } from './capture-start.ts';
import { HalfStream } from './half-stream.ts';
import type { HeldSegment } from './held-segment.ts';
import type { Lifetime } from './lifetime.ts';
import { seqAdd, seqDiff, seqGe, seqGt, seqLe, seqLt, seqMin } from './seq.ts';
import { noteEarlyAck } from './start-gap.ts';
import { type CloseCause, type Direction, type GapCause, opposite, type PositionTest, type StreamSink } from './stream-sink.ts';

/** After this many lower acknowledgments, the highest one is no longer trusted. Reordering alone produces fewer. */
const LOWER_ACKS_TO_DOUBT = 16;

export interface DeliveryOwner {
  /** Called when the first byte or gap is delivered. */
  createSink(): StreamSink;
  /** The capture lacks `bytes` bytes from `seq` on. */
  noteGap(direction: Direction, seq: number, bytes: number): void;
}

/**
 * Delivers the buffered ("held") segments of a connection to its sink, and decides when missing bytes become a gap.
 *
 * Within a direction, sequence numbers give the order. Between the two directions, acknowledgments do: a segment is delivered only after
 * all the data that it acknowledges. So a response never precedes its request, in whatever order the capture recorded them.
 *
 * Say bytes 1000 to 1099 are not in the capture, and a segment at 1100 is held. That is a hole. If the network lost those bytes, they will
 * be retransmitted, and it pays to wait. If only the capture missed them, they never come, and waiting holds up the output. The receiver's
 * acknowledgment of 1200 tells the two apart. Giving up on a hole makes it a gap, which the sink is told of. That happens when
 *
 * - its bytes were acknowledged, no retransmission arrived, and a timeout has expired (`WAIT_PACKETS` packets of the connection and
 *   `WAIT_NANOS` of capture time). The acknowledgment alone isn't enough, because captures often record it before the data. With a second
 *   interface or file, whose clock may differ, only the long timeout applies (`WAIT_NANOS_ALONE` or `WAIT_PACKETS_ALONE`);
 * - a buffer is full; or
 * - the connection or the capture ends.
 *
 * Bytes that weren't acknowledged will be retransmitted, so their hole has no timeout, unless a reset follows or the capture lacks the other
 * direction.
 *
 * A response that acknowledges bytes not yet seen waits a minute for them (`WAIT_NANOS_UNSEEN`), because each direction may have its own
 * capture point and clock. Once a later packet shows that those bytes were sent, the normal timeout applies: otherwise each lost request
 * would hold up a live view.
 *
 * A segment with a wrong checksum (see `checksum-trust.ts`) waits for an intact copy, and is used with a diagnostic if none arrives. Of two
 * intact copies that differ, the first is used and the conflict is reported.
 */
export class Delivery {
  closed = false;
  /** Set at the close: the connection had a sink that did not ignore it. */
  wasDissected = false;
  /** The capture is known to be in chronological order, so a direction without SYN may begin at its first captured segment. */
  isInTimeOrder = false;
  /** There is a second capture point, or bytes have arrived too late before. Holes then get only the long timeout. */
  expectsLateCopies = false;
  /** Null until the first byte or gap is delivered, and once closed. */
  sink: StreamSink | null = null;
  #wasIgnored = false;
  readonly #first = new HalfStream();
  readonly #second = new HalfStream();
  readonly #owner: DeliveryOwner;
  readonly #lifetime: Lifetime;

  constructor(owner: DeliveryOwner, lifetime: Lifetime) {
    this.#owner = owner;
    this.#lifetime = lifetime;
  }

  /** The sink has no interest in this connection, so its bytes are not reassembled. */
  get isIgnored(): boolean {
    return this.sink === null ? this.#wasIgnored : this.sink.ignoring;
  }

  half(direction: Direction): HalfStream {
    return direction === 0 ? this.#first : this.#second;
  }

  openSink(): StreamSink {
    return this.sink ?? this.#open();
  }

  #open(): StreamSink {
    const sink = this.#owner.createSink();
    this.sink = sink;
    // A direction without data may have ended before the sink was opened.
    if (this.#first.ended) sink.end(0);
    if (this.#second.ended) sink.end(1);
    return sink;
  }

  /** Some segments are buffered because they wait for missing bytes. */
  get isWaiting(): boolean {
    return this.heldBytes > 0;
  }

  get heldBytes(): number {
    return this.#first.heldBytes + this.#second.heldBytes;
  }

  /** Whether the buffer of either direction exceeds one of these limits. */
  holdsMoreThan(bytes: number, segments: number): boolean {
    const first = this.#first;
    const second = this.#second;
    return Math.max(first.heldBytes, second.heldBytes) > bytes || Math.max(first.held.length, second.held.length) > segments;
  }

  /** See {@link StreamSink.hasOpen}. Buffered segments count too, since a request may begin in one. */
  hasOpen(matches: PositionTest): boolean {
    const isHeld = [this.#first, this.#second].some(({ held }) => held.some(({ position }) => matches(position)));
    return isHeld || this.sink?.hasOpen(matches) === true;
  }

  /** Whether a direction has bytes that are buffered, or were acknowledged but are not in the capture so far. */
  hasUndelivered(direction: Direction): boolean {
    const half = this.half(direction);
    if (half.held.length > 0) return true;
    // One byte may be a FIN that wasn't captured.
    return half.ackSeen && seqDiff(this.#trustedAck(half), half.hasNextSeq ? half.next : half.lowestAck) > 1;
  }

  /** Delivers what is ready, and declares gaps for holes that have timed out. `arrival` is the connection's packet count so far. */
  deliverReady(now: PacketPosition, arrival: number): void {
    if (!this.isWaiting) return;
    this.#deliverHeld();
    for (;;) {
      const hasFirstTimedOut = this.#hasWaitedEnough(0, now, arrival);
      const hasSecondTimedOut = this.#hasWaitedEnough(1, now, arrival);
      if (!hasFirstTimedOut && !hasSecondTimedOut) return;
      if (hasFirstTimedOut && hasSecondTimedOut) this.#stopWaiting(this.#blockedDirection(), false);
      else this.#stopWaiting(hasFirstTimedOut ? 0 : 1, false);
      this.#deliverHeld();
    }
  }

  /** Ends the oldest wait, to free memory. */
  makeRoom(): void {
    if (!this.isWaiting) return;
    this.#stopWaiting(this.#blockedDirection(), true);
    this.#deliverHeld();
  }

  /** Delivers all buffered segments, with gaps for the missing bytes. */
  drain(): void {
    while (this.isWaiting) this.makeRoom();
  }

  /** Delivers all buffered segments and closes the sink. Missing bytes at the end of the stream are reported at `position`. */
  flush(cause: CloseCause, position: PacketPosition): void {
    this.#deliverHeld();
    this.drain();
    if (this.closed) return;
    if (!this.isIgnored) this.#declareMissingAtEnd(position);
    this.close(this.#lifetime.isReset ? 'reset' : cause);
  }

  close(cause: CloseCause): void {
    this.closed = true;
    this.dropHeld();
    this.#wasIgnored = this.isIgnored;
    this.wasDissected = this.sink !== null && !this.#wasIgnored;
    this.sink?.close(cause);
    this.sink = null;
  }

  dropHeld(): void {
    this.#first.dropHeld();
    this.#second.dropHeld();
  }

  /** Delivers the next bytes of a direction. */
  deliver(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    const half = this.half(direction);
    half.advanceTo(seqAdd(half.next, end - start));
    this.openSink().data(direction, bytes, start, end, position);
  }

  #deliverHeld(): void {
    while (!this.closed && (this.#deliverNextHeld(0) || this.#deliverNextHeld(1)));
  }

  /** Delivers the next buffered segment of a direction. Returns false if there is none, or it must still wait. */
  #deliverNextHeld(direction: Direction): boolean {
    const half = this.half(direction);
    if (half.held.length === 0 || (!half.hasNextSeq && !this.#tryToStart(half))) return false;
    this.#dropConsumed(direction);
    const segment = half.peekNext();
    if (segment === null || !this.#isAckedDataDelivered(segment, direction)) return false;

    this.#deliverSegment(segment, direction, segment.end);
    return true;
  }

  /** Drops the held segments whose bytes others have supplied, and reports the damaged ones among them. */
  #dropConsumed(direction: Direction): void {
    const half = this.half(direction);
    for (let consumed = half.dropConsumed(); consumed !== null; consumed = half.dropConsumed()) {
      if (consumed.damaged && !consumed.isUsed)
        this.openSink().anomaly(direction, 'damaged-copy', consumed.bytes.length, consumed.position);
    }
  }

  /** Starts a direction that has no SYN, if its first sequence number can be determined by now. Returns whether it did. */
  #tryToStart(half: HalfStream): boolean {
    const first = firstIntact(half);
    if (first === null) return false;

    // An earlier segment may still be recorded, if the capture is out of order or the receiver hasn't acknowledged all before this one.
    const mayGetEarlierBytes = !this.isInTimeOrder || (half.ackSeen && seqLt(half.acked, first.seq));
    if (mayGetEarlierBytes && !this.#isStartBoundedByAck(half)) return false;

    this.#startAt(half, first.seq);
    return true;
  }

  /** If the capture has the handshake, a direction begins no later than at the other side's lowest acknowledgment number. */
  #isStartBoundedByAck(half: HalfStream): boolean {
    return this.#lifetime.opener !== null && half.ackSeen;
  }

  #startAt(half: HalfStream, first: number): void {
    half.startAt(this.#firstSeqOf(half, first), false);
  }

  /** Where a direction begins: at `first`, or earlier if an acknowledgment or another segment shows that there were bytes before. */
  #firstSeqOf(half: HalfStream, first: number): number {
    let begin = first;
    if (this.#isStartBoundedByAck(half) && seqLt(half.lowestAck, begin)) begin = half.lowestAck;
    // A sequence number just one byte earlier is a keep-alive, not data.
    return half.seen && seqDiff(half.lowestSeen, begin) < -1 ? half.lowestSeen : begin;
  }

  /** Whether all bytes of the other direction that a segment acknowledges were delivered. */
  #isAckedDataDelivered({ ack }: HeldSegment, direction: Direction): boolean {
    const other = this.half(opposite(direction));
    if (ack === null || other.isBeyondWindow(ack)) return true;
    const next = other.hasNextSeq ? other.next : this.#firstSeqOf(other, firstIntact(other)?.seq ?? ack);
    return seqLe(ack, next);
  }

  /** Delivers the bytes of a buffered segment from `half.next` up to `until`. */
  #deliverSegment(segment: HeldSegment, direction: Direction, until: number): void {
    const half = this.half(direction);
    if (this.#lifetime.opener === null) noteEarlyAck(segment, half, this.half(opposite(direction)));

    const from = seqDiff(half.next, segment.seq);
    const captured = Math.min(segment.bytes.length, seqDiff(until, segment.seq));
    if (captured > from) this.#deliverPart(segment, direction, from, captured);
    if (this.closed) return;

    // The snapshot length has cut the segment short. Its rest is a gap, as far as no other held segment has it.
    if (half.next !== until && !this.#holdsNextByte(half)) {
      const ahead = half.firstIntactAhead;
      const cut = ahead !== null && seqLt(ahead.seq, until) ? ahead.seq : until;
      this.#declareGap(direction, cut, 'snaplen', segment.position);
    }
    if (half.next !== segment.end) return;

    half.discard(segment);
    if (segment.rst) this.flush('reset', segment.position);
    else if (segment.fin) this.#deliverFin(direction, segment.position);
  }

  #deliverPart({ bytes, sum, position }: HeldSegment, direction: Direction, start: number, end: number): void {
    const length = end - start;
    if (this.openSink().wants(direction, length))
      this.half(direction).rememberSum(length, length === bytes.length ? sum : internetSum(bytes, start, end));
    this.deliver(direction, bytes, start, end, position);
  }

  #holdsNextByte(half: HalfStream): boolean {
    return half.peekNext()?.holds(half.next) === true;
  }

  /** The bytes before `until` are missing. */
  #declareGap(direction: Direction, until: number, cause: GapCause, position: PacketPosition): void {
    const half = this.half(direction);
    const from = half.next;
    half.advanceTo(until);
    half.holeAcked = null;
    half.rememberGap(from, until);
    if (cause === 'gap') this.#owner.noteGap(direction, from, seqDiff(until, from));
    this.openSink().gap(direction, seqDiff(until, from), cause, position);
  }

  #causeOfHole(half: HalfStream, until: number): GapCause {
    return this.#lifetime.opener === null && precedesCapture(half, until) ? 'before-capture' : 'gap';
  }

  #deliverFin(direction: Direction, position: PacketPosition): void {
    const half = this.half(direction);
    if (half.ended) return;

    const isAcked = half.ackSeen && seqGe(half.acked, half.next);
    half.ended = true;
    half.advanceTo(seqAdd(half.next, 1));
    this.sink?.end(direction, isAcked ? undefined : position);
    if (this.#first.ended && this.#second.ended) this.close('closed');
  }

  /** The direction whose wait should end first: the one that doesn't wait for the other direction, else the one that has waited longer. */
  #blockedDirection(): Direction {
    const first = this.#first.held[0];
    const second = this.#second.held[0];
    if (first === undefined) return 1;
    if (second === undefined) return 0;

    const firstWaitsForSecond = !this.#isAckedDataDelivered(first, 0);
    const secondWaitsForFirst = !this.#isAckedDataDelivered(second, 1);
    if (firstWaitsForSecond !== secondWaitsForFirst) return firstWaitsForSecond ? 1 : 0;
    return first.arrival <= second.arrival ? 0 : 1;
  }

  #hasWaitedEnough(direction: Direction, now: PacketPosition, arrival: number): boolean {
    const half = this.half(direction);
    const head = half.held[0];
    if (head === undefined) return false;

    const hasHole = half.hasNextSeq && half.peekNext() === null;
    if (hasHole) {
      if (!half.isAcked && !head.damaged && this.#mayRetransmit(direction)) return false;
      // Until the hole was acknowledged, a retransmission was expected, so the timeout runs from then.
      if (half.holeAcked !== null && half.holeAckedArrival > head.arrival)
        return this.#exceedsWaitLimits(half.holeAcked, half.holeAckedArrival, now, arrival);
    } else if (this.#acknowledgesUnseen(head, direction)) {
      return nanosBetween(head.position, now) >= WAIT_NANOS_UNSEEN;
    }
    return this.#exceedsWaitLimits(head.position, head.arrival, now, arrival);
  }

  /** Whether a wait has reached its limit, in packets of the connection and in capture time. */
  #exceedsWaitLimits(since: PacketPosition, sinceArrival: number, now: PacketPosition, arrival: number): boolean {
    const packets = arrival - sinceArrival;
    const nanos = nanosBetween(since, now);
    if (packets >= WAIT_PACKETS_ALONE || nanos >= WAIT_NANOS_ALONE) return true;
    return !this.expectsLateCopies && packets >= WAIT_PACKETS && nanos >= WAIT_NANOS;
  }

  /** Whether the segment acknowledges bytes beyond all that the capture has shown of the other direction so far. */
  #acknowledgesUnseen({ ack }: HeldSegment, direction: Direction): boolean {
    const other = this.half(opposite(direction));
    if (ack === null || other.isBeyondWindow(ack) || (other.ackSeen && seqGt(ack, this.#trustedAck(other)))) return false;
    return !other.seen || seqGt(ack, other.highestSeen);
  }

  /** Unacknowledged bytes will be retransmitted. That can't be expected after a reset, or if the capture lacks the other direction. */
  #mayRetransmit(direction: Direction): boolean {
    return this.half(opposite(direction)).seen && this.half(direction).held.at(-1)?.rst !== true;
  }

  /** Declares a gap for the bytes that a direction waits for. `isForced`: even for those that may still be retransmitted. */
  #stopWaiting(direction: Direction, isForced: boolean): void {
    if (this.#stopWaitingForOwnBytes(direction, isForced)) return;

    // The direction lacks none of its own bytes, so it is waiting for acknowledged bytes of the other direction.
    const segment = this.half(direction).peekNext();
    if (segment === null) return;

    const otherDirection = opposite(direction);
    const other = this.half(otherDirection);
    if (other.held.length > 0 && this.#stopWaitingForOwnBytes(otherDirection, isForced)) return;
    if (other.held.length === 0 && segment.ack !== null) this.#declareAckedMissing(otherDirection, segment.ack, segment.position);
    this.#deliverSegment(segment, direction, segment.end);
  }

  /** Continues without what the direction itself lacks: its start, the bytes of a hole, or an intact copy. False if it lacks nothing. */
  #stopWaitingForOwnBytes(direction: Direction, isForced: boolean): boolean {
    const half = this.half(direction);
    if (!half.hasNextSeq) {
      this.#startAt(half, (firstIntact(half) ?? (half.held[0] as HeldSegment)).seq);
      return true;
    }

    this.#dropConsumed(direction);
    if (half.held.length === 0) return true;
    if (half.peekNext() !== null) return false;

    const damaged = half.peekNext(true);
    if (damaged === null) this.#giveUpOnHole(direction, isForced);
    else this.#deliverDamaged(damaged, direction);
    return true;
  }

  /** Declares a gap before the first held segment. If nothing proves that bytes are missing there, that segment is dropped instead. */
  #giveUpOnHole(direction: Direction, isForced: boolean): void {
    const half = this.half(direction);
    const head = half.held[0] as HeldSegment;
    const provenUntil = this.#missingUntil(half, isForced || !this.#mayRetransmit(direction));
    const until = this.#clampToPeerAck(direction, head.damaged && seqLt(head.seq, provenUntil) ? head.seq : provenUntil);
    if (until !== half.next) this.#declareGap(direction, until, this.#causeOfHole(half, until), head.position);
    else {
      half.discard(head);
      this.openSink().anomaly(direction, head.damaged ? 'damaged-copy' : 'stray', head.bytes.length, head.position);
    }
  }

  /**
   * Ends a gap at the acknowledgment number of the other direction's next segment. Later bytes were sent after that segment, and may
   * contain the response to it.
   */
  #clampToPeerAck(direction: Direction, until: number): number {
    const half = this.half(direction);
    const ack = this.half(opposite(direction)).peekNext()?.ack ?? null;
    if (ack === null) return until;
    return seqGt(ack, half.next) && seqLt(ack, until) ? ack : until;
  }

  /**
   * Where a hole ends: at the next intact segment, or at the highest acknowledgment. A damaged segment proves nothing, because its sequence
   * number may be wrong. Unacknowledged bytes may still arrive, so they are included only if `isForced`.
   */
  #missingUntil(half: HalfStream, isForced: boolean): number {
    const ahead = half.firstIntactAhead;
    const acked = half.isAcked ? half.acked : half.next;
    if (ahead === null) return acked;
    return isForced || seqLt(ahead.seq, acked) ? ahead.seq : acked;
  }

  #deliverDamaged(segment: HeldSegment, direction: Direction): void {
    const half = this.half(direction);
    const ahead = half.firstIntactAhead;
    const until = ahead !== null && seqLt(ahead.seq, segment.end) ? ahead.seq : segment.end;
    segment.isUsed = true;
    this.openSink().anomaly(direction, 'damaged', seqDiff(until, half.next), segment.position);
    this.#deliverSegment(segment, direction, until);
  }

  /** Declares a gap for bytes that the other side acknowledged but the capture lacks, unless later ACKs cast doubt on `ack`. */
  #declareAckedMissing(direction: Direction, ack: number, position: PacketPosition): void {
    const half = this.half(direction);
    if (!half.hasNextSeq) this.#startAt(half, ack);
    const trusted = this.#trustedAck(half);
    this.#declareMissing(direction, seqMin(ack, trusted), position);
  }

  /**
   * The highest acknowledgment, or the second highest if many lower ones followed it in a capture in chronological order. A receiver never
   * takes one back, so the highest was then damaged or stray, and would invent a gap.
   */
  #trustedAck(half: HalfStream): number {
    return this.isInTimeOrder && half.lowerAcks >= LOWER_ACKS_TO_DOUBT ? half.ackedBefore : half.acked;
  }

  /** The capture lacks bytes at the end of a direction if they were acknowledged, or if an unconfirmed reset lies beyond them. */
  #declareMissingAtEnd(position: PacketPosition): void {
    const reset = this.#lifetime.unconfirmedReset;
    if (reset !== null && reset.ack !== null) this.half(opposite(reset.direction)).sawAck(reset.ack, position, 0);
    for (const direction of [0, 1] as const) {
      const half = this.half(direction);
      if (!half.hasNextSeq && half.ackSeen) this.#startAt(half, half.acked);
      if (!half.hasNextSeq || half.ended) continue;
      if (half.ackSeen) this.#declareMissing(direction, this.#trustedAck(half), position);
      if (reset?.direction === direction) this.#declareMissing(direction, reset.seq, position);
    }
  }

  #declareMissing(direction: Direction, until: number, position: PacketPosition): void {
    const half = this.half(direction);
    const missing = seqDiff(until, half.next);
    // One byte may be a FIN that wasn't captured.
    if (missing > 1) this.#declareGap(direction, until, this.#causeOfHole(half, until), position);
    else if (missing === 1) half.advanceTo(until);
  }
}

function firstIntact(half: HalfStream): HeldSegment | null {
  return half.held.find((segment) => !segment.damaged) ?? null;
}
