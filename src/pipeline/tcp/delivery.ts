import { internetSum } from '../../base/wire/checksum.ts';
import { WAIT_NANOS, WAIT_NANOS_ALONE, WAIT_NANOS_UNSEEN, WAIT_PACKETS, WAIT_PACKETS_ALONE } from '../../limits.ts';
import { nanosBetween, type PacketPosition } from '../capture/packet.ts';
import { HalfStream } from './half-stream.ts';
import type { HeldSegment } from './held-segment.ts';
import type { Lifetime } from './lifetime.ts';
import { seqAdd, seqDiff, seqGe, seqGt, seqLe, seqLt, seqMin } from './seq.ts';
import { type CloseCause, type Direction, type GapCause, opposite, type PositionTest, type StreamSink } from './stream-sink.ts';

/** This many lower acknowledgments after the highest one make that one unlikely: reordering alone gives fewer. */
const LOWER_ACKS_TO_DOUBT = 16;

export interface DeliveryOwner {
  /** Called when the first byte or gap is delivered. */
  createSink(): StreamSink;
  /** The capture lacks `bytes` bytes from `seq` on. */
  noteGap(direction: Direction, seq: number, bytes: number): void;
}

/**
 * Delivers the held segments of a connection to its sink: each direction in order of sequence, and a segment only after the bytes that it
 * acknowledges, so that a response never precedes its request. Missing bytes are declared a gap after a wait (`WAIT_…` in limits.ts), when a
 * buffer is full, or at the end.
 */
export class Delivery {
  closed = false;
  /** Once closed: its sink read it to the end. */
  wasDissected = false;
  /** The capture is known to be in the order of time, so a direction without SYN may begin where it was first seen. */
  isInTimeOrder = false;
  /** There is a second tap, or bytes have come too late before: holes get the long wait. */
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

  /** Its sink does not read it, so its bytes are not reassembled. */
  get isIgnored(): boolean {
    return this.sink === null ? this.#wasIgnored : this.sink.ignoring;
  }

  /** One direction of the connection. */
  half(direction: Direction): HalfStream {
    return direction === 0 ? this.#first : this.#second;
  }

  openSink(): StreamSink {
    return this.sink ?? this.#open();
  }

  #open(): StreamSink {
    const sink = this.#owner.createSink();
    this.sink = sink;
    // A direction without data may have ended before.
    if (this.#first.ended) sink.end(0);
    if (this.#second.ended) sink.end(1);
    return sink;
  }

  /** Segments are held that wait for missing bytes. */
  get isWaiting(): boolean {
    return this.heldBytes > 0;
  }

  get heldBytes(): number {
    return this.#first.heldBytes + this.#second.heldBytes;
  }

  /** Whether either direction holds more than that. */
  holdsMoreThan(bytes: number, segments: number): boolean {
    const [first, second] = [this.#first, this.#second];
    return Math.max(first.heldBytes, second.heldBytes) > bytes || Math.max(first.held.length, second.held.length) > segments;
  }

  /** See {@link StreamSink.hasOpen}: what is held counts too, since a request may begin in it. */
  hasOpen(isAsked: PositionTest): boolean {
    const isHeld = [this.#first, this.#second].some(({ held }) => held.some(({ position }) => isAsked(position)));
    return isHeld || this.sink?.hasOpen(isAsked) === true;
  }

  /** Delivers what can be delivered, and declares a gap for what was awaited long enough. `arrival` counts the connection's packets so far. */
  deliverReady(now: PacketPosition, arrival: number): void {
    if (!this.isWaiting) return;
    this.#deliverHeld();
    for (;;) {
      const isFirstDue = this.#hasWaitedEnough(0, now, arrival);
      const isSecondDue = this.#hasWaitedEnough(1, now, arrival);
      if (!isFirstDue && !isSecondDue) return;
      this.#stopWaiting(isFirstDue && isSecondDue ? this.#blockedDirection() : isFirstDue ? 0 : 1, false);
      this.#deliverHeld();
    }
  }

  /** Ends the oldest wait, to free memory. */
  makeRoom(): void {
    if (!this.isWaiting) return;
    this.#stopWaiting(this.#blockedDirection(), true);
    this.#deliverHeld();
  }

  /** Delivers all that is held, with gaps for what is missing. */
  drain(): void {
    while (this.isWaiting) this.makeRoom();
  }

  /** Delivers all that is held and closes. Missing bytes at the end of the stream are reported at `position`. */
  flush(cause: CloseCause, position: PacketPosition): void {
    this.#deliverHeld();
    this.drain();
    if (this.closed) return;
    if (!this.isIgnored) this.#declareMissingTails(position);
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

  /** Delivers the next held segment of a direction. Returns false if there is none, or it must wait. */
  #deliverNextHeld(direction: Direction): boolean {
    const half = this.half(direction);
    if (half.held.length === 0 || (!half.hasNextSeq && !this.#start(half))) return false;
    this.#dropConsumed(direction);
    const segment = half.peekNext();
    if (segment === null) return false;
    if (!this.#isAckedDataDelivered(segment, direction)) return false;
    this.#deliverSegment(segment, direction, segment.end);
    return true;
  }

  #dropConsumed(direction: Direction): void {
    const half = this.half(direction);
    for (let consumed = half.dropConsumed(); consumed !== null; consumed = half.dropConsumed()) {
      if (consumed.damaged && !consumed.isUsed)
        this.openSink().suspect(direction, 'damaged-copy', consumed.bytes.length, consumed.position);
    }
  }

  /** Begins a direction without SYN, where evidence says that nothing comes before. */
  #start(half: HalfStream): boolean {
    const first = firstIntact(half);
    if (first === null) return false;
    if (!this.#beginsAcknowledged(half)) {
      if (!this.isInTimeOrder || (half.ackSeen && seqLt(half.acked, first.seq))) return false;
    }
    this.#startAt(half, first.seq);
    return true;
  }

  /** Where the handshake is in the capture, a direction begins at the latest where the other side acknowledged first. */
  #beginsAcknowledged(half: HalfStream): boolean {
    return this.#lifetime.opener !== null && half.ackSeen;
  }

  #startAt(half: HalfStream, first: number): void {
    half.startAt(this.#beginOf(half, first), false);
  }

  /** Where a direction begins: at `first`, or where the handshake or an earlier packet shows that there was more. */
  #beginOf(half: HalfStream, first: number): number {
    let begin = first;
    if (this.#beginsAcknowledged(half) && seqLt(half.lowestAck, begin)) begin = half.lowestAck;
    // One byte before is a keep-alive's.
    return half.seen && seqDiff(half.lowestSeen, begin) < -1 ? half.lowestSeen : begin;
  }

  /** Whether all bytes of the other direction that a segment acknowledges were delivered. */
  #isAckedDataDelivered({ ack }: HeldSegment, direction: Direction): boolean {
    const other = this.half(opposite(direction));
    if (ack === null || other.isBeyondWindow(ack)) return true;
    const next = other.hasNextSeq ? other.next : this.#beginOf(other, firstIntact(other)?.seq ?? ack);
    return seqLe(ack, next);
  }

  /** Delivers the bytes of a held segment from `next` up to `until`. */
  #deliverSegment(segment: HeldSegment, direction: Direction, until: number): void {
    const half = this.half(direction);
    const from = seqDiff(half.next, segment.seq);
    const captured = Math.min(segment.bytes.length, seqDiff(until, segment.seq));
    if (captured > from) this.#deliverPart(segment, direction, from, captured);
    if (this.closed) return;
    if (half.next !== until && !this.#hasCopy(half)) {
      const ahead = half.firstIntactAhead;
      const cut = ahead !== null && seqLt(ahead.seq, until) ? ahead.seq : until;
      this.#declareGap(direction, cut, 'snaplen', segment.position);
    }
    if (half.next !== segment.end) return;
    half.discard(segment);
    if (segment.rst) this.flush('reset', segment.position);
    else if (segment.fin) this.#finish(direction, segment.position);
  }

  #deliverPart({ bytes, position }: HeldSegment, direction: Direction, start: number, end: number): void {
    if (this.openSink().wants(direction, end - start)) this.half(direction).rememberSum(end - start, internetSum(bytes, start, end));
    this.deliver(direction, bytes, start, end, position);
  }

  #hasCopy(half: HalfStream): boolean {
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

  #finish(direction: Direction, position: PacketPosition): void {
    const half = this.half(direction);
    if (half.ended) return;
    const isAcked = half.ackSeen && seqGe(half.acked, half.next);
    half.ended = true;
    half.advanceTo(seqAdd(half.next, 1));
    this.sink?.end(direction, isAcked ? undefined : position);
    if (this.#first.ended && this.#second.ended) this.close('closed');
  }

  /** The direction whose wait should end first: one that doesn't wait for the other, else the one that has waited longer. */
  #blockedDirection(): Direction {
    const [a, b] = [this.#first.held[0], this.#second.held[0]];
    if (a === undefined) return 1;
    if (b === undefined) return 0;
    const [isAReady, isBReady] = [this.#isAckedDataDelivered(a, 0), this.#isAckedDataDelivered(b, 1)];
    if (isAReady !== isBReady) return isAReady ? 0 : 1;
    return a.arrival <= b.arrival ? 0 : 1;
  }

  #hasWaitedEnough(direction: Direction, now: PacketPosition, arrival: number): boolean {
    const half = this.half(direction);
    const head = half.held[0];
    if (head === undefined) return false;
    let since: PacketPosition = head.position;
    let sinceArrival = head.arrival;
    if (half.hasNextSeq && half.peekNext() === null) {
      if (!half.isAcked && !head.damaged && this.#mayRetransmit(direction)) return false;
      if (half.holeAcked !== null && half.holeAckedArrival > sinceArrival) {
        since = half.holeAcked;
        sinceArrival = half.holeAckedArrival;
      }
    } else if (this.#acknowledgesUnseen(head, direction)) return nanosBetween(since, now) >= WAIT_NANOS_UNSEEN;
    return this.#isTimedOut(since, sinceArrival, now, arrival);
  }

  /** Whether a wait has reached its limit, in packets of the connection and in capture time. */
  #isTimedOut(since: PacketPosition, sinceArrival: number, now: PacketPosition, arrival: number): boolean {
    const packets = arrival - sinceArrival;
    const nanos = nanosBetween(since, now);
    if (packets >= WAIT_PACKETS_ALONE || nanos >= WAIT_NANOS_ALONE) return true;
    return !this.expectsLateCopies && packets >= WAIT_PACKETS && nanos >= WAIT_NANOS;
  }

  /** It acknowledges bytes that the other direction hasn't come to yet, as far as the capture shows. */
  #acknowledgesUnseen({ ack }: HeldSegment, direction: Direction): boolean {
    const other = this.half(opposite(direction));
    if (ack === null || other.isBeyondWindow(ack) || (other.ackSeen && seqGt(ack, this.#believedAck(other)))) return false;
    return !other.seen || seqGt(ack, other.highestSeen);
  }

  /** What wasn't acknowledged will be sent again; not after a reset, nor where acknowledgments aren't in the capture. */
  #mayRetransmit(direction: Direction): boolean {
    return this.half(opposite(direction)).seen && this.half(direction).held.at(-1)?.rst !== true;
  }

  /** Declares a gap for the bytes that a direction waits for. `isForced`: even for those that may still be retransmitted. */
  #stopWaiting(direction: Direction, isForced: boolean): void {
    if (this.#stopWaitingForOwnBytes(direction, isForced)) return;
    // All it needs of its own direction is there: it waits for the other.
    const segment = this.half(direction).peekNext();
    if (segment === null) return;
    const otherDirection = opposite(direction);
    const other = this.half(otherDirection);
    if (other.held.length > 0 && this.#stopWaitingForOwnBytes(otherDirection, isForced)) return;
    if (other.held.length === 0 && segment.ack !== null) this.#declareAckedMissing(otherDirection, segment.ack, segment.position);
    this.#deliverSegment(segment, direction, segment.end);
  }

  /** Goes on without what a direction itself lacks: its beginning, the bytes of a hole, or an intact copy. False if it lacks nothing. */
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
    if (damaged === null) this.#declareHoleGap(direction, isForced);
    else this.#deliverDamaged(damaged, direction);
    return true;
  }

  #declareHoleGap(direction: Direction, isForced: boolean): void {
    const half = this.half(direction);
    const head = half.held[0] as HeldSegment;
    const proven = this.#missingUntil(half, isForced || !this.#mayRetransmit(direction));
    const until = this.#clampToPeerAck(direction, head.damaged && seqLt(head.seq, proven) ? head.seq : proven);
    if (until !== half.next) this.#declareGap(direction, until, 'gap', head.position);
    else {
      half.discard(head);
      this.openSink().suspect(direction, head.damaged ? 'damaged-copy' : 'stray', head.bytes.length, head.position);
    }
  }

  /**
   * Ends a gap at what the other direction's next segment acknowledges: later bytes were sent after that segment, and may hold its answer.
   */
  #clampToPeerAck(direction: Direction, until: number): number {
    const half = this.half(direction);
    const ack = this.half(opposite(direction)).peekNext()?.ack ?? null;
    if (ack === null) return until;
    return seqGt(ack, half.next) && seqLt(ack, until) ? ack : until;
  }

  /**
   * How far a hole goes: to an intact segment behind it, or to what was acknowledged; a damaged segment proves nothing, it may have any
   * sequence number. What wasn't acknowledged may still come, unless `isForced`.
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
    this.openSink().suspect(direction, 'damaged', seqDiff(until, half.next), segment.position);
    this.#deliverSegment(segment, direction, until);
  }

  /** Bytes that the other side acknowledged, and so received, were not captured; unless its later packets say otherwise. */
  #declareAckedMissing(direction: Direction, ack: number, position: PacketPosition): void {
    const half = this.half(direction);
    if (!half.hasNextSeq) this.#startAt(half, ack);
    const believed = this.#believedAck(half);
    this.#declareMissing(direction, seqMin(ack, believed), position);
  }

  /** The highest acknowledgment; not where it stands alone, those after it being lower and the file's order that of time. */
  #believedAck(half: HalfStream): number {
    return this.isInTimeOrder && half.lowerAcks >= LOWER_ACKS_TO_DOUBT ? half.ackedBefore : half.acked;
  }

  /** The capture lacks bytes at the end of a direction if they were acknowledged, or if an unconfirmed reset lies beyond them. */
  #declareMissingTails(position: PacketPosition): void {
    const reset = this.#lifetime.unconfirmedReset;
    if (reset !== null && reset.ack !== null) this.half(opposite(reset.direction)).sawAck(reset.ack, position, 0);
    for (const direction of [0, 1] as const) {
      const half = this.half(direction);
      if (!half.hasNextSeq && half.ackSeen) this.#startAt(half, half.acked);
      if (!half.hasNextSeq || half.ended) continue;
      if (half.ackSeen) this.#declareMissing(direction, this.#believedAck(half), position);
      if (reset?.direction === direction) this.#declareMissing(direction, reset.seq, position);
    }
  }

  #declareMissing(direction: Direction, until: number, position: PacketPosition): void {
    const half = this.half(direction);
    const missing = seqDiff(until, half.next);
    // One byte may be a FIN that wasn't captured.
    if (missing > 1) this.#declareGap(direction, until, 'gap', position);
    else if (missing === 1) half.advanceTo(until);
  }
}

function firstIntact(half: HalfStream): HeldSegment | null {
  return half.held.find((segment) => !segment.damaged) ?? null;
}
