import { nanosBetween, type PacketPosition } from '../capture/packet.ts';
import { WAIT_NANOS, WAIT_NANOS_ALONE, WAIT_NANOS_UNSEEN, WAIT_PACKETS, WAIT_PACKETS_ALONE } from '../limits.ts';
import { internetSum } from '../wire/checksum.ts';
import type { TcpAnalysis } from './account/tcp-analysis.ts';
import { GivenUpRanges } from './given-up-ranges.ts';
import { HalfStream } from './half-stream.ts';
import type { HeldSegment } from './held-segment.ts';
import { PassedSegments } from './passed-segments.ts';
import { seqAdd, seqDiff, seqGe, seqGt, seqLe, seqLt, seqMin } from './seq.ts';
import type { CloseCause, Direction, GapCause, PositionTest, StreamSink, StreamSinkFactory, TcpConnection } from './stream-sink.ts';

type Connection = TcpConnection & { readonly analysis: TcpAnalysis | null };

/** Acknowledgments that make one before them, which is higher, unlikely: reordering alone gives fewer. */
const LOWER_ACKS_TO_DOUBT = 16;

/**
 * Passes the two directions of a connection on: each in order of sequence, and between them in order of cause, so that an answer never
 * comes before what it answers. What can't be passed on yet is held; what it waits for is given up after a while (WAIT_… in
 * limits.ts), when a buffer is full, or at the end.
 */
export class Delivery {
  closed = false;
  /** Once closed: somebody had looked at it to the end. */
  mattered = false;
  /** Nobody looked at it, so that its numbers weren't followed. */
  get wasIgnored(): boolean {
    return this.#wasIgnored || this.sink?.ignoring === true;
  }
  #wasIgnored = false;
  /** The file's order is known to be that of time: a direction without SYN may begin where it was first seen. */
  isForward = false;
  /** There is a second tap, or bytes have come too late before: holes get the long wait. */
  expectsLateCopies = false;
  /** Null until the first byte or gap is passed on, and once closed. */
  sink: StreamSink | null = null;
  /**
   * A reset ahead of bytes that its sender sent after it: only one at the very next byte is heeded (RFC 9293, section 3.10.7.4). Whether these came late to the
   * other side or only to the capture, what follows tells.
   */
  #doubtfulReset: { half: HalfStream; seq: number } | null = null;
  readonly #first = new HalfStream();
  readonly #second = new HalfStream();
  readonly #connection: Connection;
  readonly #sinks: StreamSinkFactory;

  constructor(connection: Connection, sinks: StreamSinkFactory) {
    this.#connection = connection;
    this.#sinks = sinks;
  }

  /** One direction of the connection. */
  half(direction: Direction): HalfStream {
    return direction === 0 ? this.#first : this.#second;
  }

  openSink(): StreamSink {
    return this.sink ?? this.#open();
  }

  #open(): StreamSink {
    const sink = this.#sinks.open(this.#connection);
    this.sink = sink;
    // A side that says nothing may have ended before.
    if (this.#first.ended) sink.end(0);
    if (this.#second.ended) sink.end(1);
    return sink;
  }

  /** Something is held that waits for bytes which aren't there. */
  get waiting(): boolean {
    return this.#first.heldBytes > 0 || this.#second.heldBytes > 0;
  }

  /** See {@link StreamSink.hasOpen}: what is held counts too, since a request may begin in it. */
  hasOpen(isAsked: PositionTest): boolean {
    const isHeld = [this.#first, this.#second].some(({ held }) => held.some(({ position }) => isAsked(position)));
    return isHeld || this.sink?.hasOpen(isAsked) === true;
  }

  /** Passes on what can be, and gives up what was waited for long enough. `arrival` counts the connection's packets so far. */
  pump(now: PacketPosition, arrival: number): void {
    this.#passAll();
    while (this.waiting) {
      const first = this.#obstacle();
      const second = (1 - first) as Direction;
      const isFirst = this.#waitedEnough(first, now, arrival);
      if (!isFirst && !this.#waitedEnough(second, now, arrival)) return;
      this.#giveUp(isFirst ? first : second, false);
      this.#passAll();
    }
  }

  /** Gives up the oldest thing waited for, to make room. */
  makeRoom(): void {
    if (!this.waiting) return;
    this.#giveUp(this.#obstacle(), true);
    this.#passAll();
  }

  /** Passes on all that is held, gaps and all, and closes. `position`: where it shows that bytes at the end are missing. */
  flush(cause: CloseCause, position: PacketPosition): void {
    this.#passAll();
    while (this.waiting) this.makeRoom();
    if (this.closed) return;
    this.#missingTail(0, position);
    this.#missingTail(1, position);
    this.close(this.#wasReset ? 'reset' : cause);
  }

  /** Nothing followed a reset of which it wasn't certain that it was heeded. */
  get #wasReset(): boolean {
    const reset = this.#doubtfulReset;
    return reset !== null && reset.half.highestSeen === reset.seq;
  }

  close(cause: CloseCause): void {
    this.closed = true;
    this.dropAll();
    this.#wasIgnored = this.sink?.ignoring === true;
    this.mattered = this.sink !== null && !this.#wasIgnored;
    this.sink?.close(cause);
    this.sink = null;
  }

  /** Holds nothing any more. */
  dropAll(): void {
    this.#first.dropAll();
    this.#second.dropAll();
  }

  /** Passes bytes on that the sink wants, and remembers them by their sum. */
  passWanted(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition, sum: number): void {
    const half = this.half(direction);
    half.passed ??= new PassedSegments();
    half.passed.remember(half.next, end - start, sum);
    this.passUnwanted(direction, bytes, start, end, position);
  }

  /** Passes bytes on without remembering them. */
  passUnwanted(direction: Direction, bytes: Uint8Array, start: number, end: number, position: PacketPosition): void {
    const half = this.half(direction);
    half.advanceTo(seqAdd(half.next, end - start));
    this.openSink().data(direction, bytes, start, end, position);
  }

  #passAll(): void {
    while (!this.closed && (this.#passHeld(0) || this.#passHeld(1)));
  }

  /** Passes on the next held segment of a direction, if it can be. */
  #passHeld(direction: Direction): boolean {
    const half = this.half(direction);
    if (half.held.length === 0 || (!half.open && !this.#start(half))) return false;
    this.#dropOver(direction);
    const segment = half.take(false);
    if (segment === null) return false;
    if (!this.#isCaused(segment, direction)) return false;
    this.#pass(segment, direction, segment.end);
    return true;
  }

  #dropOver(direction: Direction): void {
    const half = this.half(direction);
    for (let over = half.dropOver(); over !== null; over = half.dropOver()) {
      if (over.damaged && !over.isUsed) this.openSink().suspect(direction, 'damaged-copy', over.bytes.length, over.position);
    }
  }

  /** Begins a direction without SYN, where evidence says that nothing comes before. */
  #start(half: HalfStream): boolean {
    const first = firstIntact(half);
    if (first === null) return false;
    if (!this.#beginsAcknowledged(half)) {
      if (!this.isForward || (half.ackSeen && seqLt(half.acked, first.seq))) return false;
    }
    this.#startAt(half, first.seq);
    return true;
  }

  /** Where the handshake is in the capture, a direction begins at the latest where the other side acknowledged first. */
  #beginsAcknowledged(half: HalfStream): boolean {
    return this.#connection.opener !== null && half.ackSeen;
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

  /** All that the sender had received when it sent this was passed on. */
  #isCaused({ ack }: HeldSegment, direction: Direction): boolean {
    const other = this.half((1 - direction) as Direction);
    if (ack === null || other.isBeyond(ack)) return true;
    const next = other.open ? other.next : this.#beginOf(other, firstIntact(other)?.seq ?? ack);
    return seqLe(ack, next);
  }

  /** Passes on what a held segment has behind `next`, up to `until`. */
  #pass(segment: HeldSegment, direction: Direction, until: number): void {
    const half = this.half(direction);
    const skip = seqDiff(half.next, segment.seq);
    const captured = Math.min(segment.bytes.length, seqDiff(until, segment.seq));
    if (captured > skip) this.#passPart(segment, direction, skip, captured);
    if (this.closed) return;
    if (half.next !== until && !this.#hasCopy(half)) {
      const ahead = half.firstIntactAhead;
      const cut = ahead !== null && seqLt(ahead.seq, until) ? ahead.seq : until;
      this.#passGap(direction, cut, 'snaplen', segment.position);
    }
    if (half.next !== segment.end) return;
    half.discard(segment);
    if (segment.rst && half.spokeAt > segment.arrival) this.#doubtfulReset = { half, seq: segment.end };
    else if (segment.rst) this.flush('reset', segment.position);
    else if (segment.fin) this.#finish(direction, segment.position);
  }

  #passPart({ bytes, position, sum }: HeldSegment, direction: Direction, start: number, end: number): void {
    if (!this.openSink().wants(direction, end - start)) this.passUnwanted(direction, bytes, start, end, position);
    else {
      const isWhole = start === 0 && end === bytes.length;
      this.passWanted(direction, bytes, start, end, position, isWhole ? sum : internetSum(bytes, start, end));
    }
  }

  #hasCopy(half: HalfStream): boolean {
    return half.take(false)?.holds(half.next) === true;
  }

  /** The bytes before `until` are missing. */
  #passGap(direction: Direction, until: number, cause: GapCause, position: PacketPosition): void {
    const half = this.half(direction);
    const from = half.next;
    half.advanceTo(until);
    half.holeAcked = null;
    half.givenUp ??= new GivenUpRanges();
    half.givenUp.add(from, until);
    if (cause === 'gap') this.#connection.analysis?.gap(direction, from, seqDiff(until, from));
    this.openSink().gap(direction, seqDiff(until, from), cause, position);
  }

  #finish(direction: Direction, position: PacketPosition): void {
    const half = this.half(direction);
    if (half.ended) return;
    const isHeard = half.ackSeen && seqGe(half.acked, half.next);
    half.ended = true;
    half.advanceTo(seqAdd(half.next, 1));
    this.sink?.end(direction, isHeard ? undefined : position);
    if (this.#first.ended && this.#second.ended) this.close('closed');
  }

  /** The direction whose obstacle is to be given up first: one that doesn't wait for the other, else the one held longer. */
  #obstacle(): Direction {
    const [a, b] = [this.#first.held[0], this.#second.held[0]];
    if (a === undefined) return 1;
    if (b === undefined) return 0;
    const [aCaused, bCaused] = [this.#isCaused(a, 0), this.#isCaused(b, 1)];
    if (aCaused !== bCaused) return aCaused ? 0 : 1;
    return a.arrival <= b.arrival ? 0 : 1;
  }

  #waitedEnough(direction: Direction, now: PacketPosition, arrival: number): boolean {
    const half = this.half(direction);
    const head = half.held[0];
    if (head === undefined) return false;
    let since: PacketPosition = head.position;
    let sinceArrival = head.arrival;
    if (half.open && half.take(false) === null) {
      if (!half.isAcked && !head.damaged && this.#maySendAgain(direction)) return false;
      if (half.holeAcked !== null && half.holeAckedArrival > sinceArrival) {
        since = half.holeAcked;
        sinceArrival = half.holeAckedArrival;
      }
    } else if (this.#answersUnseen(head, direction)) return nanosBetween(since, now) >= WAIT_NANOS_UNSEEN;
    return this.#isLong(since, sinceArrival, now, arrival);
  }

  /** A wait that is over, in packets of the connection and capture time. */
  #isLong(since: PacketPosition, sinceArrival: number, now: PacketPosition, arrival: number): boolean {
    const packets = arrival - sinceArrival;
    const nanos = nanosBetween(since, now);
    if (packets >= WAIT_PACKETS_ALONE || nanos >= WAIT_NANOS_ALONE) return true;
    return !this.expectsLateCopies && packets >= WAIT_PACKETS && nanos >= WAIT_NANOS;
  }

  /** It acknowledges bytes that the other direction hasn't come to yet, as far as the capture shows. */
  #answersUnseen({ ack }: HeldSegment, direction: Direction): boolean {
    const other = this.half((1 - direction) as Direction);
    if (ack === null || other.isBeyond(ack) || (other.ackSeen && seqGt(ack, this.#believedAck(other)))) return false;
    return !other.seen || seqGt(ack, other.highestSeen);
  }

  /** What wasn't acknowledged will be sent again; not after a reset, nor where acknowledgments aren't in the capture. */
  #maySendAgain(direction: Direction): boolean {
    const other = this.half((1 - direction) as Direction);
    return other.seen && this.half(direction).held.at(-1)?.rst !== true;
  }

  /** Gives up what a direction waits for. `isForced`: also what would still come. */
  #giveUp(direction: Direction, isForced: boolean): void {
    if (this.#giveUpMissing(direction, isForced)) return;
    // All it needs of its own direction is there: it waits for the other.
    const segment = this.half(direction).take(false);
    if (segment === null) return;
    const otherDirection = (1 - direction) as Direction;
    const other = this.half(otherDirection);
    if (other.held.length > 0 && this.#giveUpMissing(otherDirection, isForced)) return;
    if (other.held.length === 0 && segment.ack !== null) this.#skipTo(otherDirection, segment.ack, segment.position);
    this.#pass(segment, direction, segment.end);
  }

  /** Gives up what a direction lacks of its own: a beginning, the bytes of a hole, an intact copy. False where it lacks nothing. */
  #giveUpMissing(direction: Direction, isForced: boolean): boolean {
    const half = this.half(direction);
    if (!half.open) {
      this.#startAt(half, (firstIntact(half) ?? (half.held[0] as HeldSegment)).seq);
      return true;
    }
    this.#dropOver(direction);
    if (half.held.length === 0) return true;
    if (half.take(false) !== null) return false;
    const damaged = half.take(true);
    if (damaged === null) this.#giveUpHole(direction, isForced);
    else this.#passDamaged(damaged, direction);
    return true;
  }

  #giveUpHole(direction: Direction, isForced: boolean): void {
    const half = this.half(direction);
    const head = half.held[0] as HeldSegment;
    if (head.rst && head.bytes.length === 0 && half.spokeAt > head.arrival) {
      // Its sender went on elsewhere: it wasn't heeded, and shows no bytes that are missing.
      half.discard(head);
      return;
    }
    const proven = this.#missingUntil(half, isForced || !this.#maySendAgain(direction));
    const until = this.#upToCause(direction, head.damaged && seqLt(head.seq, proven) ? head.seq : proven);
    if (until !== half.next) this.#passGap(direction, until, 'gap', head.position);
    else {
      half.discard(head);
      this.openSink().suspect(direction, head.damaged ? 'damaged-copy' : 'stray', head.bytes.length, head.position);
    }
  }

  /**
   * As far as the other direction's next segment acknowledged, if that is less: what lies behind was sent after it, and may hold its answer.
   */
  #upToCause(direction: Direction, until: number): number {
    const half = this.half(direction);
    const ack = this.half((1 - direction) as Direction).take(false)?.ack ?? null;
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

  #passDamaged(segment: HeldSegment, direction: Direction): void {
    const half = this.half(direction);
    const ahead = half.firstIntactAhead;
    const until = ahead !== null && seqLt(ahead.seq, segment.end) ? ahead.seq : segment.end;
    segment.isUsed = true;
    this.openSink().suspect(direction, 'damaged', seqDiff(until, half.next), segment.position);
    this.#pass(segment, direction, until);
  }

  /** Bytes that the other side acknowledged, and so received, were not captured; unless its later packets say otherwise. */
  #skipTo(direction: Direction, ack: number, position: PacketPosition): void {
    const half = this.half(direction);
    if (!half.open) this.#startAt(half, ack);
    const believed = this.#believedAck(half);
    this.#missing(direction, seqMin(ack, believed), position);
  }

  /** The highest acknowledgment; not where it stands alone, those after it being lower and the file's order that of time. */
  #believedAck(half: HalfStream): number {
    return this.isForward && half.lowerAcks >= LOWER_ACKS_TO_DOUBT ? half.ackedBefore : half.acked;
  }

  /** Bytes at the end of a direction that the other acknowledged, but the capture doesn't hold. */
  #missingTail(direction: Direction, position: PacketPosition): void {
    const half = this.half(direction);
    if (!half.open && half.ackSeen) this.#startAt(half, half.acked);
    if (half.open && half.ackSeen && !half.ended) this.#missing(direction, this.#believedAck(half), position);
  }

  #missing(direction: Direction, until: number, position: PacketPosition): void {
    const half = this.half(direction);
    const missing = seqDiff(until, half.next);
    // One byte may be a FIN that wasn't captured.
    if (missing > 1) this.#passGap(direction, until, 'gap', position);
    else if (missing === 1) half.advanceTo(until);
  }
}

function firstIntact(half: HalfStream): HeldSegment | null {
  return half.held.find((segment) => !segment.damaged) ?? null;
}
