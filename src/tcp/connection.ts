import { assignPosition, copyPosition, noPosition, type PacketPosition } from '../capture/packet.ts';
import { MAX_HELD_BYTES } from '../limits.ts';
import { acknowledgesFin, Checksum, MAX_WINDOW_BYTES, type Segment, TcpFlag } from '../net/segment.ts';
import type { TcpAnalysis } from './account/tcp-analysis.ts';
import { Delivery } from './delivery.ts';
import type { EvictedConnection } from './evicted-connections.ts';
import type { FlowKey } from './flow-table.ts';
import { GivenUpRanges } from './given-up-ranges.ts';
import type { HalfStream } from './half-stream.ts';
import { HeldSegment } from './held-segment.ts';
import { seqAdd, seqDiff, seqGe, seqGt, seqLe, seqLt } from './seq.ts';
import type {
  CloseCause,
  Direction,
  Lifetime,
  PositionTest,
  Redirected,
  StreamSink,
  StreamSinkFactory,
  TcpConnection,
} from './stream-sink.ts';

const CONTROL_FLAGS = TcpFlag.syn | TcpFlag.fin | TcpFlag.rst;
const IN_ORDER_FLAGS = CONTROL_FLAGS | TcpFlag.ack;
/**
 * The same numbers again are copies for so long after a connection's last packet: as long as no connection between the same endpoints may
 * take them again (twice the maximum segment lifetime, RFC 9293, section 3.6.1).
 */
const COPY_SECONDS = 240;
/** Bytes by which the numbers of a redirected connection's halves may differ when the second one is first seen. */
const MOST_BETWEEN_HALVES = 0xffff;
/** After so much silence one number that can't be is enough to tell another connection. */
const SILENCE_SECONDS = 4;

/** One TCP connection: takes its segments in the order of the capture, learns from each what its numbers and flags say, and has their bytes delivered. */
export class Connection implements TcpConnection {
  readonly stream: number;
  readonly key: FlowKey;
  opener: Direction | null = null;
  /** Next connection of the flow table's bucket. */
  chained: Connection | null = null;
  /** What is found by the addresses of the other half of a redirected connection: its segments belong to this one. See {@link Redirects}. */
  partOf: Connection | null = null;
  /** The other way round. */
  otherHalf: Connection | null = null;
  /** Another connection between the same endpoints at the same time, with other sequence numbers. See `rivals.ts`. */
  rival: Connection | null = null;
  /** The packet with which its rival began, until this one shows that it goes on. */
  displaced: { readonly at: PacketPosition; readonly isBySyn: boolean } | null = null;
  lifetime: Lifetime = { opened: null, closed: null, closedBy: 0, isReset: false };
  /** Ended, and still to be found. */
  isRemembered = false;
  /** Ordinal of the last packet over all connections, for eviction. */
  lastUsed = 0;
  /** What the reassembler last counted of {@link heldBytes}. */
  countedBytes = 0;
  /** What its first segment had opened before, between other endpoints. */
  openedBefore: Connection | null = null;
  /** The stream number that its handshake took when it came again after its end; null where it didn't. */
  repeatedAs: number | null = null;
  /** Bytes that came after the end, and weren't looked at. The reassembler takes them out. */
  bytesAfterEnd = 0;
  /** Null unless connections are watched. */
  analysis: TcpAnalysis | null = null;
  readonly #delivery: Delivery;
  #isCopy = false;
  /** Packets so far. */
  #packets = 0;
  /** When the last packet with data came. */
  #lastSeconds = 0;
  /** The last packet that wasn't in order: where losses noticed at the end are said to be. */
  readonly #lastPosition = noPosition();

  constructor(stream: number, key: FlowKey, sinks: StreamSinkFactory) {
    this.stream = stream;
    this.key = key;
    this.#delivery = new Delivery(this, sinks);
  }

  /** Goes on where an evicted connection stood. `sinks` serves where that had sent nothing. */
  static resume(evicted: EvictedConnection, sinks: StreamSinkFactory): Connection {
    const connection = new Connection(evicted.stream, evicted.key, evicted.sinks ?? sinks);
    connection.opener = evicted.opener;
    connection.lifetime = evicted.lifetime;
    connection.#lastSeconds = evicted.lastSeconds;
    for (const direction of [0, 1] as const) {
      const half = connection.#delivery.half(direction);
      half.startAt(evicted.first[direction], evicted.opener !== null);
      half.base = evicted.base[direction];
      half.advanceTo(evicted.next[direction]);
      half.sawSeq(half.base, half.next);
      half.hasPackets = true;
    }
    if (evicted.sinks !== null) connection.#delivery.openSink();
    return connection;
  }

  /** Passes on what is held, and gives what it takes to {@link resume} after an eviction; null where that can't be done. */
  suspend(): EvictedConnection | null {
    const delivery = this.#delivery;
    while (this.waiting) this.makeRoom();
    const [a, b] = [delivery.half(0), delivery.half(1)];
    const isPlain = [a, b].every((half) => half.open && half.hasPackets && !half.ended) && this.otherHalf === null && this.rival === null;
    if (this.closed || !isPlain) return null;
    const sinks = delivery.sink?.suspend?.() ?? null;
    if (sinks === null && delivery.sink !== null) return null;
    const { key, stream, opener, lifetime } = this;
    return {
      key,
      chained: null,
      stream,
      opener,
      lifetime,
      lastSeconds: this.#lastSeconds,
      first: [a.first, b.first],
      base: [a.base, b.base],
      next: [a.next, b.next],
      sinks,
    };
  }

  /** How far a segment's numbers are from this connection's, by the worse of the two. */
  distanceTo(segment: Segment): number {
    const direction = this.key.directionOf(segment) as Direction;
    const bySeq = this.#delivery.half(direction).distanceTo(segment.seq);
    const byAck = (segment.flags & TcpFlag.ack) === 0 ? -1 : this.#delivery.half((1 - direction) as Direction).distanceTo(segment.ack);
    return bySeq < 0 && byAck < 0 ? Number.POSITIVE_INFINITY : Math.max(bySeq, byAck);
  }

  /** Whether a segment brings bytes beyond those seen so far. */
  isAdvancedBy(segment: Segment): boolean {
    const half = this.#delivery.half(this.key.directionOf(segment) as Direction);
    return segment.payloadLength > 0 && (!half.seen || seqGt(seqAdd(segment.seq, segment.payloadLength), half.highestSeen));
  }

  get likelyClient(): Direction {
    return this.analysis?.clientDirection ?? this.key.likelyClient;
  }

  get hasData(): boolean {
    return this.#delivery.sink !== null || this.waiting;
  }

  isSilentAt(now: PacketPosition): boolean {
    return this.#isLongSince(now, SILENCE_SECONDS);
  }

  endpoint(direction: Direction): string {
    return direction === 1 && this.otherHalf !== null ? this.otherHalf.key.endpoint(0) : this.key.endpoint(direction);
  }

  get redirected(): Redirected | null {
    const half = this.otherHalf;
    if (half === null) return null;
    // Both have the client in common.
    const isFromClient = this.key.endpoint(0) === half.key.endpoint(1);
    return isFromClient ? [this.key.endpoint(1), half.key.endpoint(0)] : [half.key.endpoint(1), this.key.endpoint(0)];
  }

  /** Whether a segment between other endpoints is this connection's second direction: of it nothing was seen, and both numbers continue the first. */
  isAnsweredBy(segment: Segment): boolean {
    if (!this.key.sharesEndpoint(segment)) return false;
    const { seq, ack, flags } = segment;
    const [first, second] = [this.#delivery.half(0), this.#delivery.half(1)];
    if (second.hasPackets || this.closed || this.otherHalf !== null || this.partOf !== null) return false;
    if ((flags & TcpFlag.ack) === 0 || !first.seen) return false;
    if ((flags & TcpFlag.syn) !== 0) return first.synSeen && first.synNext === ack;
    const isAckOfFirst = seqGe(ack, first.lowestSeen) && seqLe(ack, first.highestSeen);
    return isAckOfFirst && second.ackSeen && Math.abs(seqDiff(seq, second.acked)) <= MOST_BETWEEN_HALVES;
  }

  /**
   * Whether a segment with the sequence number of this connection's first is that one once more, between other endpoints: a host that translates addresses has
   * each packet twice. The other side can't have answered by then.
   */
  isOpenedBy(segment: Segment): boolean {
    const { ack, flags } = segment;
    const second = this.#delivery.half(1);
    if (second.hasPackets || this.#delivery.half(0).synSeen !== ((flags & TcpFlag.syn) !== 0)) return false;
    if ((flags & TcpFlag.ack) !== 0 && (!second.ackSeen || second.lowestAck !== ack)) return false;
    return this.key.directionOf(segment) < 0;
  }

  /** Programs that set their numbers may begin all connections with the same ones: behind a SYN, the client must have said the same, too. */
  get twin(): TcpConnection | null {
    const before = this.openedBefore;
    if (before === null) return this.#repeatsRival ? this.rival : null;
    const [said, saidBefore] = [this.#delivery.half(0), before.#delivery.half(0)];
    return !said.synSeen || saidBefore.passed?.hasOneOf(said.passed) ? before : null;
  }

  /** Behind a firewall that rewrites sequence numbers, the same bytes come again. Only one of the two is the copy. */
  get #repeatsRival(): boolean {
    const { rival } = this;
    if (rival === null || rival.#isCopy || rival.closed) return false;
    this.#isCopy ||= this.#delivery.half(0).passed?.beginsLikeOneOf(rival.#delivery.half(0).passed) === true;
    return this.#isCopy;
  }

  beginsWhole(direction: Direction): boolean {
    return this.#delivery.half(direction).beginsWhole;
  }

  seqAt(direction: Direction, streamOffset: number): number {
    return seqAdd(this.#delivery.half(direction).first, streamOffset);
  }

  hasPackets(direction: Direction): boolean {
    return this.#delivery.half(direction).hasPackets;
  }

  passTo(sink: StreamSink): void {
    this.#delivery.sink = sink;
  }

  get closed(): boolean {
    return this.#delivery.closed;
  }

  get mostHeldBytes(): number {
    return Math.max(this.#delivery.half(0).heldBytes, this.#delivery.half(1).heldBytes);
  }

  get mostHeldSegments(): number {
    return Math.max(this.#delivery.half(0).held.length, this.#delivery.half(1).held.length);
  }

  get heldBytes(): number {
    return this.#delivery.half(0).heldBytes + this.#delivery.half(1).heldBytes;
  }

  /** Something is held that waits for bytes which aren't there. */
  get waiting(): boolean {
    return this.#delivery.waiting;
  }

  /** See {@link StreamSink.hasOpen}. */
  hasOpen(isAsked: PositionTest): boolean {
    return this.#delivery.hasOpen(isAsked);
  }

  /** Somebody looks at what it says: it isn't known to be something else than Kafka, and has said something. */
  get matters(): boolean {
    const { sink } = this.#delivery;
    return sink === null ? this.waiting : !sink.ignoring;
  }

  /** Both directions ended, or a reset: a SYN after it opens a new connection whatever its number. */
  get isOver(): boolean {
    return this.closed || (this.#delivery.half(0).ended && this.#delivery.half(1).ended);
  }

  /**
   * Takes a segment that belongs to this connection; a SYN has been through {@link accepts}. False where it was passed on and that was all: by it
   * nothing waits, was skipped, came too late or ended.
   */
  segment(segment: Segment, direction: Direction): boolean {
    this.#packets++;
    if (segment.payloadLength > 0 || (segment.flags & TcpFlag.syn) !== 0) this.#lastSeconds = segment.packet.seconds;
    const delivery = this.#delivery;
    const half = delivery.half(direction);
    half.hasPackets = true;
    if (segment.packet.hasOtherTap) delivery.expectsLateCopies = true;
    if (delivery.closed) {
      this.#afterEnd(segment, direction);
      return true;
    }
    if (delivery.sink?.ignoring === true) {
      this.#watchEnd(segment, direction);
      return true;
    }
    const isNext = segment.seq === half.next;
    const other = delivery.half((1 - direction) as Direction);
    if (
      half.open &&
      !half.ended &&
      (segment.flags & IN_ORDER_FLAGS) === TcpFlag.ack &&
      half.heldBytes === 0 &&
      segment.end - segment.start === segment.payloadLength &&
      other.open &&
      seqLe(segment.ack, other.next) &&
      isNext
    ) {
      this.#inOrder(segment, half, other, direction);
      if (half.heldBytes === 0 && other.heldBytes === 0) return false;
      delivery.pump(segment.packet, this.#packets);
      return true;
    }
    assignPosition(this.#lastPosition, segment.packet);
    this.#irregular(segment, direction);
    return true;
  }

  /** What comes after the end isn't looked at any more: bytes that a reset crossed, or given up as missing before. */
  #afterEnd(segment: Segment, direction: Direction): void {
    const half = this.#delivery.half(direction);
    if (!this.#delivery.mattered || !half.open || segment.end === segment.start) return;
    const end = seqAdd(segment.seq, segment.payloadLength);
    this.bytesAfterEnd += half.givenUp === null ? 0 : half.givenUp.take(segment.seq, end);
    const beyond = seqDiff(end, half.next);
    if (half.ended || half.isBeyond(segment.seq) || beyond <= 0) return;
    this.bytesAfterEnd += beyond;
    half.advanceTo(end);
  }

  /** The end of a connection that nobody looks at makes room for others. */
  #watchEnd(segment: Segment, direction: Direction): void {
    this.#delivery.dropAll();
    if ((segment.flags & TcpFlag.fin) !== 0) this.#delivery.half(direction).ended = true;
    if ((segment.flags & TcpFlag.rst) !== 0) this.#delivery.close('reset');
    else if (this.isOver) this.#delivery.close('closed');
  }

  /**
   * In order and in cause, as nearly every segment of a good capture is: the same as {@link #irregular} does, without holding what needn't
   * wait. `npm run bench -- --only mix-1500 small many`.
   */
  #inOrder(segment: Segment, half: HalfStream, other: HalfStream, direction: Direction): void {
    const delivery = this.#delivery;
    const length = segment.payloadLength;
    const isWanted = length > 0 && delivery.openSink().wants(direction, length);
    if ((isWanted || half.learning) && this.#isDamaged(segment, half)) {
      if (length > 0) this.#hold(segment, segment.seq, true, direction);
    } else {
      this.#acknowledge(segment, other, half, segment.seq, direction);
      half.sawSeq(segment.seq, seqAdd(segment.seq, length));
      if (isWanted) delivery.passWanted(direction, segment.bytes, segment.start, segment.end, segment.packet, segment.payloadSum());
      else if (length > 0) delivery.passUnwanted(direction, segment.bytes, segment.start, segment.end, segment.packet);
    }
  }

  #irregular(segment: Segment, direction: Direction): void {
    const half = this.#delivery.half(direction);
    const other = this.#delivery.half((1 - direction) as Direction);
    if (this.#isOfEarlierConnection(segment, half, other) || this.#isStrayAck(segment, direction)) return;
    const syn = (segment.flags & TcpFlag.syn) !== 0;
    const seq = syn ? seqAdd(segment.seq, 1) : segment.seq;
    const damaged = !this.#isPlainAck(segment, half, other) && this.#isDamaged(segment, half);
    if (!damaged) {
      if (syn) this.#synchronise(segment, seq, direction);
      else if ((segment.flags & CONTROL_FLAGS) !== 0) this.#noteClosing(segment, direction, other);
      if ((segment.flags & TcpFlag.ack) !== 0) this.#acknowledge(segment, other, half, seq, direction);
      if ((segment.flags & TcpFlag.rst) === 0) half.sawSeq(seq, seqAdd(seq, segment.payloadLength));
      if (segment.payloadLength === 0 && (segment.flags & TcpFlag.rst) === 0 && this.#isBeforeBeginning(half, seq))
        this.#beginEarlier(half, seq, half.base, direction, segment.packet);
      if (syn || segment.payloadLength > 0) half.spokeAt = this.#packets;
    }
    if (segment.payloadLength > 0 || (!damaged && (segment.flags & (TcpFlag.fin | TcpFlag.rst)) !== 0)) {
      this.#place(segment, seq, damaged, direction);
    }
    if (this.waiting) this.#delivery.pump(segment.packet, this.#packets);
  }

  /**
   * A bare acknowledgment of what the new client never sent: the server still has the connection before, as after the client's crash (RFC 9293, section
   * 3.5.1). Before a first answer a client sends 65,535 bytes at most, since windows aren't scaled yet (RFC 7323, section 2.2).
   */
  #isOfEarlierConnection({ flags, payloadLength, ack }: Segment, half: HalfStream, other: HalfStream): boolean {
    if (half.seen || half.synSeen || !other.synSeen || other.highestSeen !== other.synNext) return false;
    const ahead = seqDiff(ack, other.synNext);
    return payloadLength === 0 && (flags & (CONTROL_FLAGS | TcpFlag.ack)) === TcpFlag.ack && (ahead < 0 || ahead > 0xffff);
  }

  /** A bare acknowledgment of which neither number can be this connection's. */
  #isStrayAck(segment: Segment, direction: Direction): boolean {
    const isBare = segment.payloadLength === 0 && (segment.flags & IN_ORDER_FLAGS) === TcpFlag.ack;
    return isBare && this.#strangeNumbers(segment, direction, MAX_HELD_BYTES) === 2;
  }

  #noteClosing(segment: Segment, direction: Direction, other: HalfStream): void {
    if (this.lifetime.closed !== null) return;
    const isAnswer = other.open && acknowledgesFin(segment, other.next);
    this.lifetime.closed = copyPosition(segment.packet);
    this.lifetime.closedBy = (isAnswer ? 1 - direction : direction) as Direction;
    this.lifetime.isReset = (segment.flags & TcpFlag.rst) !== 0 && !isAnswer;
  }

  /** An acknowledgment that can do no harm: its checksum needn't be looked at. */
  #isPlainAck(segment: Segment, half: HalfStream, other: HalfStream): boolean {
    if (segment.payloadLength > 0 || (segment.flags & CONTROL_FLAGS) !== 0 || half.learning) return false;
    return other.open && seqLe(segment.ack, other.next);
  }

  #isDamaged(segment: Segment, half: HalfStream): boolean {
    const checksum = segment.checksum();
    half.learn(checksum);
    return checksum === Checksum.wrong && half.checksumsMatter;
  }

  #synchronise(segment: Segment, first: number, direction: Direction): void {
    const half = this.#delivery.half(direction);
    const isAnswer = (segment.flags & TcpFlag.ack) !== 0;
    if (isAnswer) this.#synchroniseOther(segment.ack, direction);
    if (half.synSeen) return;
    half.synSeen = true;
    half.synNext = first;
    // Where both sides open it (RFC 9293, section 3.5), neither is known to be the client.
    const isMutual = !isAnswer && this.opener !== null && this.opener !== direction;
    this.opener = isMutual ? null : isAnswer ? ((1 - direction) as Direction) : direction;
    this.lifetime.opened ??= copyPosition(segment.packet);
    this.#beginAt(direction, first);
  }

  /** A handshake says where a direction begins. It may come after data, the first of which are missing. */
  #beginAt(direction: Direction, first: number): void {
    const half = this.#delivery.half(direction);
    if (!half.open) half.startAt(first, true);
    else if (seqGt(half.base, first) && !half.beginsWhole && half.isNearBeginning) {
      this.#beginEarlier(half, first, half.base, direction, this.#lastPosition);
      half.beginsWhole = true;
    }
  }

  /** A packet shows, late, that a direction begins at `first`: the bytes up to `until` are missing, or will come too late. */
  #beginEarlier(half: HalfStream, first: number, until: number, direction: Direction, position: PacketPosition): void {
    half.base = first;
    half.givenUp ??= new GivenUpRanges();
    half.givenUp.add(first, until);
    this.#delivery.openSink().suspect(direction, 'missing-beginning', seqDiff(until, first), position);
  }

  /** Whether a number shows that a direction begins before the first bytes that were passed on. One byte is a keep-alive's. */
  #isBeforeBeginning(half: HalfStream, seq: number): boolean {
    const bytes = seqDiff(half.base, seq);
    return bytes > 1 && half.open && !half.beginsWhole && bytes <= MAX_HELD_BYTES && half.isNearBeginning;
  }

  /** SYN+ACK acknowledges the other side's SYN: it tells where that side begins, should its SYN be missing. */
  #synchroniseOther(ack: number, direction: Direction): void {
    const other = this.#delivery.half((1 - direction) as Direction);
    if (!other.seen || seqGe(other.lowestSeen, ack)) this.#beginAt((1 - direction) as Direction, ack);
  }

  /**
   * Whether data belongs to another connection between the same endpoints, whose handshake isn't in the capture; or to this one, but after so much that its
   * numbers tell nothing any more. Then both numbers of a segment are none of this connection's, or one is and nothing was heard for a while.
   */
  isSucceededBy(segment: Segment, direction: Direction): boolean {
    const delivery = this.#delivery;
    const half = delivery.half(direction);
    if (segment.seq === half.next && !delivery.closed) return false;
    // One byte may be a keep-alive's.
    if (segment.payloadLength < 2 || (segment.flags & CONTROL_FLAGS) !== 0 || (segment.flags & TcpFlag.ack) === 0) return false;
    if (delivery.wasIgnored || (half.checksumsMatter && segment.checksum() === Checksum.wrong)) return false;
    if (this.isOver && this.#differsFromCopy(segment, half)) return true;
    if (this.#strangeNumbers(segment, direction, MAX_HELD_BYTES) === 2) return true;
    if (!this.isSilentAt(segment.packet)) return false;
    if (this.#strangeNumbers(segment, direction, MAX_WINDOW_BYTES) > 0) return true;
    return half.open && seqLt(segment.seq, half.next) && this.#isLongSince(segment.packet, COPY_SECONDS);
  }

  /** How many of a segment's two numbers can't be this connection's, where no more than `most` bytes of a direction were missed. */
  #strangeNumbers({ seq, ack }: Segment, direction: Direction, most: number): number {
    const { isOver } = this;
    const isSeqStrange = this.#delivery.half(direction).isOutside(seq, most, isOver);
    const isAckStrange = this.#delivery.half((1 - direction) as Direction).isOutside(ack, most, isOver);
    return Number(isSeqStrange) + Number(isAckStrange);
  }

  /** After a handshake that came again: data that the connection didn't have, so that it is another one with the same numbers, as of a program that sets them. */
  #differsFromCopy(segment: Segment, half: HalfStream): boolean {
    if (this.repeatedAs === null) return false;
    if (half.ended && seqGt(seqAdd(segment.seq, segment.payloadLength), half.next)) return true;
    const sum = half.passed?.recall(segment.seq, segment.payloadLength) ?? -1;
    return sum >= 0 && sum !== segment.payloadSum();
  }

  #isLongSince({ seconds }: PacketPosition, limit: number): boolean {
    return seconds - this.#lastSeconds > limit;
  }

  /** Whether a SYN belongs to this connection, rather than opening the next one between the same endpoints. */
  accepts(segment: Segment, direction: Direction): boolean {
    const first = seqAdd(segment.seq, 1);
    const half = this.#delivery.half(direction);
    // A damaged one changes nothing, whatever its number.
    if (half.checksumsMatter && segment.checksum() === Checksum.wrong) return true;
    const isAnswer = (segment.flags & TcpFlag.ack) !== 0;
    if (half.synSeen) {
      if (half.synNext !== first) return false;
      // The same SYN again is a copy, after the end too, if anything was said: by another tap, perhaps, whose clock is behind.
      const { mattered, wasIgnored } = this.#delivery;
      return isAnswer || !this.isOver || ((mattered || wasIgnored) && !this.#isLongSince(segment.packet, COPY_SECONDS));
    }
    if (half.seen) return half.lowestSeen === first || (half.open && half.base === first) || (half.ackSeen && half.lowestAck === first);
    const other = this.#delivery.half((1 - direction) as Direction);
    if (isAnswer) return !other.synSeen || other.synNext === segment.ack || seqGe(other.next, segment.ack);
    return !other.seen || !half.ackSeen || half.lowestAck === first;
  }

  #acknowledge(segment: Segment, acknowledged: HalfStream, half: HalfStream, seq: number, direction: Direction): void {
    if (!this.#delivery.isForward) this.#delivery.isForward = this.#showsForward(segment, acknowledged, half, seq);
    acknowledged.sawAck(segment.ack, segment.packet, this.#packets);
    // See Delivery's beginning without a SYN: only behind a handshake nothing was on its way before the first acknowledgment.
    if (this.opener !== null && this.#isBeforeBeginning(acknowledged, segment.ack))
      this.#beginEarlier(acknowledged, segment.ack, acknowledged.base, (1 - direction) as Direction, segment.packet);
  }

  /** Time runs forward where an acknowledgment comes after the data it covers, or data after the acknowledgment of all before it. */
  #showsForward({ ack, payloadLength }: Segment, acknowledged: HalfStream, half: HalfStream, seq: number): boolean {
    const lowestHeld = acknowledged.held[0];
    if (lowestHeld !== undefined && seqGt(ack, lowestHeld.seq)) return true;
    if (payloadLength === 0) return false;
    if (half.ackSeen && seqLe(half.acked, seq)) return true;
    const alone = !acknowledged.seen;
    if (alone && half.dataSeen && seqGt(seq, half.lastSeq) && seqGt(ack, half.lastAck)) return true;
    half.lastSeq = seq;
    half.lastAck = ack;
    half.dataSeen = true;
    return false;
  }

  /** Holds a segment with data, FIN or RST, unless all of it has been passed on. */
  #place(segment: Segment, seq: number, damaged: boolean, direction: Direction): void {
    const half = this.#delivery.half(direction);
    const length = segment.payloadLength;
    const isFin = (segment.flags & TcpFlag.fin) !== 0;
    const isRst = (segment.flags & TcpFlag.rst) !== 0;
    if (isRst && !damaged && this.#resetsAtOnce(segment, seq, direction)) return;
    const end = seqAdd(seq, length);
    if (half.isBeyond(seq) || (half.ended && seqGt(end, half.next))) {
      this.#delivery.openSink().suspect(direction, 'stray', length, segment.packet);
      return;
    }
    if (half.open && seqLt(seq, half.next)) this.#compareWithPassed(segment, seq, damaged, direction);
    const behind = half.open ? seqDiff(end, half.next) : 1;
    if (behind > 0 || (behind === 0 && !damaged && (isRst || (isFin && !half.ended)))) this.#hold(segment, seq, damaged, direction);
  }

  /**
   * A reset that ends the connection now, or is a late copy of an earlier one (RFC 9293, section 3.10.7.4) and does nothing. One that
   * shows that bytes before it are missing waits for them.
   */
  #resetsAtOnce(segment: Segment, seq: number, direction: Direction): boolean {
    const half = this.#delivery.half(direction);
    const other = this.#delivery.half((1 - direction) as Direction);
    const acks = (segment.flags & TcpFlag.ack) !== 0;
    // The answer of an endpoint that refuses the connection.
    const refuses = !half.open && acks && other.synSeen && segment.ack === other.synNext;
    if (!refuses) {
      if (!half.open || seqGt(seq, half.next)) return false;
      // Of a connection before this one.
      if (half.beginsWhole && seqDiff(seq, half.base) < -1) return true;
      if (half.ackSeen && seqLt(seq, half.acked)) return true;
      if (seq === half.next && acks && other.open && seqGt(segment.ack, other.next)) return false;
    }
    this.flush('reset', segment.packet);
    return true;
  }

  /** What a segment brings again, or too late. */
  #compareWithPassed(segment: Segment, seq: number, damaged: boolean, direction: Direction): void {
    const half = this.#delivery.half(direction);
    const length = segment.payloadLength;
    const end = seqAdd(seq, length);
    const captured = segment.end - segment.start;
    const until = seqLt(seqAdd(seq, captured), half.next) ? seqAdd(seq, captured) : half.next;
    const late = damaged
      ? 0
      : this.#beforeBeginning(segment, seq, until, direction) + (half.givenUp === null ? 0 : half.givenUp.take(seq, until));
    if (late > 0) {
      this.#delivery.expectsLateCopies = true;
      this.#delivery.openSink().suspect(direction, 'late', late, segment.packet);
    }
    if (damaged && seqLe(end, half.next)) this.#delivery.openSink().suspect(direction, 'damaged-copy', length, segment.packet);
    // One byte before the next one is a keep-alive's (RFC 9293, section 3.8.4), of any value.
    if (damaged || length === 1 || captured !== length || half.passed === null) return;
    const sum = half.passed.recall(seq, length);
    if (sum < 0 || segment.payloadSum() === sum) return;
    this.#delivery.openSink().suspect(direction, 'conflict', length, segment.packet);
  }

  /** How many bytes of a segment come before those that a direction was begun with. What lies between the two is missing. */
  #beforeBeginning(segment: Segment, seq: number, until: number, direction: Direction): number {
    const half = this.#delivery.half(direction);
    const { base } = half;
    if (!this.#isBeforeBeginning(half, seq)) return 0;
    const hole = seqDiff(base, until);
    if (hole > 0) this.#beginEarlier(half, until, base, direction, segment.packet);
    half.base = seq;
    return seqDiff(base, seq) - Math.max(0, hole);
  }

  #hold(segment: Segment, seq: number, damaged: boolean, direction: Direction): void {
    const half = this.#delivery.half(direction);
    const bytes = new Uint8Array(segment.bytes.subarray(segment.start, segment.end));
    if (half.hold(new HeldSegment(segment, seq, bytes, damaged, this.#packets)))
      this.#delivery.openSink().suspect(direction, 'conflict', segment.payloadLength, segment.packet);
  }

  /** See {@link Delivery.pump}. */
  pump(now: PacketPosition): void {
    this.#delivery.pump(now, this.#packets);
  }

  /** See {@link Delivery.makeRoom}. */
  makeRoom(): void {
    this.#delivery.makeRoom();
  }

  /** See {@link Delivery.flush}. */
  flush(cause: CloseCause, position: PacketPosition = this.#lastPosition): void {
    if (!this.closed) this.#delivery.flush(cause, position);
  }
}
