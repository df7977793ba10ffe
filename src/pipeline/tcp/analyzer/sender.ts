import { assignPosition, copyPosition, nanosBetween, noPosition, type PacketPosition } from '../../capture/packet.ts';
import { MAX_WINDOW_BYTES, type Segment, TcpFlag } from '../../net/segment.ts';
import { STALL_MILLIS, type Stall, type StallCore, type TcpSide } from '../connection-facts.ts';
import { seqAdd, seqDiff, seqGe, seqGt, seqLe, seqLt } from '../seq.ts';
import { type DirectionStats, MIN_MSS, type PathView, type SenderState } from './path.ts';
import { Recovery } from './recovery.ts';
import { Retransmissions } from './retransmissions.ts';
import { RttSampler } from './rtt-sampler.ts';
import { SegmentSizes } from './segment-sizes.ts';
import type { Tap } from './tap.ts';
import { Watchers } from './watchers.ts';

/** A sequence number farther than this from the expected one is damaged, or belongs to another connection. */
export const MAX_JUMP_BYTES = 1 << 26;
/** Bytes that are repeated sooner were not sent by a retransmission timeout, which Linux keeps above 200 ms (`TCP_RTO_MIN`). */
export const TIMEOUT_MILLIS = 100;
/** Bytes that are repeated sooner are a duplicate in the capture, as `tcpdump -i any` makes them. No tail loss probe comes this soon. */
const COPY_MILLIS = 2;
/** A later reset is no reply to a segment's first transmission, which may have arrived although its ACK did not. */
const MAX_ROUND_TRIP_MILLIS = 500;
/** This many duplicate ACKs signal a lost segment (RFC 5681, section 3.2). */
const DUPLICATE_ACKS = 3;

export interface StallSink extends Readonly<SenderState['connection']> {
  stalled(stall: StallCore, sender: TcpSide, tap: Tap): void;
}

/**
 * What one endpoint sent and what became of it, as one tap (capture point) saw it. Runs for each segment, so it must be fast
 * (`npm run bench -- --only chatty`).
 */
export class Sender {
  readonly view: PathView;
  readonly sums: DirectionStats;
  readonly peer: Sender;
  readonly tap: Tap;
  /** The sequence number after the highest byte known to be sent, and when that byte was sent. */
  next = 0;
  sentAt = Number.NEGATIVE_INFINITY;
  #isHeard = false;
  readonly connection: StallSink;
  /** The receive window that this endpoint advertised last, unscaled. */
  window = 0;
  readonly #sizes = new SegmentSizes();
  readonly #rttSampler = new RttSampler();
  #hasNumbers = false;
  #acked = 0;
  /** The time, TCP timestamp and IP ID of this endpoint's newest packet. */
  #heardAt = 0;
  #tsValue = 0;
  #ipId = 0;
  /** This endpoint sent a SYN, and none of its data has been acknowledged. */
  #isAtFirstByte = false;
  #windowScale = -1;
  /** When the oldest unacknowledged byte began to wait, and how long the connection was idle before that. */
  readonly #waitFirst = noPosition();
  #waitSince = 0;
  #idleMillis = 0;
  #duplicateAcks = 0;
  /** The first unacknowledged bytes that the tap did not record, and when that became apparent. */
  #unseen: { readonly seq: number; readonly bytes: number; readonly at: number } | null = null;
  #recovery: Recovery | null = null;
  #retransmissions: Retransmissions | null = null;
  /** Set while the peer advertises a zero window. */
  #blocked: { readonly first: PacketPosition; readonly since: number; last: PacketPosition; lastAt: number } | null = null;

  /** Without `client`, creates the client's sender, which creates the server's as its peer. */
  constructor(view: PathView, tap: Tap, sink: StallSink, idleSince: number, client: Sender | null = null) {
    this.view = view;
    this.tap = tap;
    this.sums = client === null ? view.toServer : view.toClient;
    this.connection = sink;
    this.#heardAt = idleSince;
    this.peer = client ?? new Sender(view, tap, sink, idleSince, this);
  }

  /** NaN without the handshake, which has the window scale. */
  get windowFactor(): number {
    return this.#windowScale < 0 || this.peer.#windowScale < 0 ? Number.NaN : 2 ** this.#windowScale;
  }

  /**
   * Whether the network dropped the byte at `seq`: the receiver reported it missing, or the tap did not record it and the receiver's later
   * packets don't acknowledge it.
   */
  isUndelivered(seq: number): boolean {
    const isLeftOpen = this.#unseen !== null && this.peer.#heardAt > this.#unseen.at && seqGe(seq, this.#acked);
    return isLeftOpen || this.#isReportedMissing(seq);
  }

  isUnacknowledged(seq: number): boolean {
    return seqGe(seq, this.#acked);
  }

  /** Whether the receiver says that it lacks bytes at or before `seq`. */
  #isReportedMissing(seq: number): boolean {
    return this.#recovery !== null && this.#recovery.holeAt !== null && seqGe(seq, this.#acked);
  }

  /** Handles any segment from this endpoint except a reset. */
  segment(segment: Segment): void {
    const { seq, flags, payloadLength } = segment;
    const isSyn = (flags & TcpFlag.syn) !== 0;
    const end = seqAdd(seq, payloadLength + (isSyn || (flags & TcpFlag.fin) !== 0 ? 1 : 0));
    if (!this.#hasNumbers || Math.abs(seqDiff(seq, this.next)) > MAX_JUMP_BYTES) this.restartAt(seq);
    const isNew = end !== seq && seqGt(end, this.next);
    const order = isNew ? 1 : this.#order();
    if (seqLt(seq, this.next) && end !== seq && order >= 0) this.#retransmitted(segment, order > 0);
    if ((flags & TcpFlag.ack) !== 0) this.peer.#acknowledged(segment, order);
    if (isNew) this.#sent(segment, end, isSyn);
    if (order >= 0) this.#advertised(segment, isSyn);
    const { sums } = this;
    const { ttl } = this.tap.details;
    if (ttl < sums.minTtl) sums.minTtl = ttl;
    if (ttl > sums.maxTtl) sums.maxTtl = ttl;
  }

  /** Handles a reset with this endpoint's address. Returns a stall if the TTL shows that another host, such as a firewall, sent it. */
  foreignReset({ packet }: Segment): StallCore | null {
    const { sums, peer, tap } = this;
    const { ttl } = tap.details;
    if (sums.maxTtl === 0 || (ttl >= sums.minTtl && ttl <= sums.maxTtl)) return null;
    const isWaiting = peer.#acked !== peer.next;
    const idleMillis = Math.max(this.#silentMillis(), isWaiting ? peer.#idleMillis : 0);
    const millis = isWaiting ? tap.now - peer.#waitSince : 0;
    const first = copyPosition(packet);
    return { kind: 'foreign-reset', first, last: first, millis, outcome: 'closed', idleMillis, ttls: [ttl, sums.maxTtl] };
  }

  /** The first packet of this endpoint's data that a reset from its peer rejects; null if the peer may have received that data. */
  firstRejectedBy({ flags, ack }: Segment): PacketPosition | null {
    const isAcknowledged = this.#acked === this.next || ((flags & TcpFlag.ack) !== 0 && seqGt(ack, this.#acked));
    const isPromptReply = this.tap.now - this.#waitSince < MAX_ROUND_TRIP_MILLIS;
    return !isAcknowledged && isPromptReply ? copyPosition(this.#waitFirst) : null;
  }

  /** The stall that currently blocks this endpoint's data; null if there is none, or it is too short. */
  stall(outcome: Stall['outcome'], end: PacketPosition | null): StallCore | null {
    const { now } = this.tap;
    if (this.#blocked === null) return this.#recovery?.stall(outcome, end) ?? null;
    // The capture may lack the window update. Only window probes, which back off like retransmissions, prove that there was none.
    const { first, since, last, lastAt } = this.#blocked;
    const untilEnd = end === null ? now - since : nanosBetween(first, end) / 1e6;
    const presumedMillis = Math.min(untilEnd, 3 * (lastAt - since));
    if (!(presumedMillis >= STALL_MILLIS)) return null;
    const reachesEnd = end !== null && presumedMillis === untilEnd;
    const millis = reachesEnd ? untilEnd : lastAt - since;
    return { kind: 'zero-window', first, last: copyPosition(reachesEnd ? end : last), millis, maxPossibleMillis: presumedMillis, outcome };
  }

  #silentMillis(): number {
    return this.tap.now - Math.max(this.#heardAt, this.peer.#heardAt);
  }

  /** Continues at another sequence number, with nothing in flight. */
  restartAt(seq: number): void {
    this.#hasNumbers = true;
    this.next = seq;
    this.#acked = seq;
    this.#endRecovery();
    this.#retransmissions = null;
    this.#unseen = null;
    this.#rttSampler.cancel();
  }

  /**
   * Positive if the packet was sent after all earlier ones; negative for a duplicate or a reordered packet; 0 if the headers don't show.
   */
  #order(): number {
    const { details, now } = this.tap;
    if (!this.#isHeard) return 1;
    if (details.hasTimestamps && details.tsValue !== this.#tsValue) return seqDiff(details.tsValue, this.#tsValue);
    if (!details.hasTimestamps && now - this.#heardAt > TIMEOUT_MILLIS) return 1;
    if (details.ipId === 0 || this.#ipId === 0) return 0;
    return (details.ipId - this.#ipId) << 16 > 0 ? 1 : -1;
  }

  #sent(segment: Segment, end: number, isSyn: boolean): void {
    const { seq, payloadLength, packet } = segment;
    const { tap, sums } = this;
    if (this.#isAckMissing()) this.restartAt(this.next);
    if (this.#acked === this.next) {
      this.#beginWait(packet, this.#silentMillis());
      this.#sizes.clear();
    }
    if (seqGt(seq, this.next)) this.#unseen ??= { seq: this.next, bytes: seqDiff(seq, this.next), at: tap.now };
    this.#rttSampler.sent(segment, end, isSyn, this, tap);
    if (payloadLength > 0) {
      this.#sizes.add(seq, payloadLength);
      sums.segments += sums.wireSegments(payloadLength);
      this.peer.#rttSampler.hasPeerData = true;
      if (this.peer.#blocked !== null && sums.sender === 'server') this.peer.#restartZeroWindowWait(packet);
    }
    if (isSyn) this.#isAtFirstByte = true;
    this.next = end;
    this.sentAt = tap.now;
  }

  /** The capture lacks an ACK if there has long been no retransmission or report of a hole, or if more was sent than any window allows. */
  #isAckMissing(): boolean {
    const unacknowledged = seqDiff(this.next, this.#acked);
    if (unacknowledged > MAX_WINDOW_BYTES) return true;
    return unacknowledged !== 0 && this.#recovery === null && this.tap.now - this.#waitSince > STALL_MILLIS;
  }

  #beginWait(packet: PacketPosition, idleMillis: number): void {
    assignPosition(this.#waitFirst, packet);
    this.#waitSince = this.tap.now;
    this.#idleMillis = idleMillis;
  }

  #recovering(): Recovery {
    if (this.#recovery !== null) return this.#recovery;
    const start = {
      first: this.#waitFirst,
      since: this.#waitSince,
      idleMillis: this.#idleMillis,
      segmentBytes: this.#sizes.sizeAt(this.#acked),
      isFirstData: this.#isAtFirstByte && this.sums.sender === 'client' && this.peer.#isAtFirstByte,
    };
    this.#recovery = new Recovery(start, this, this.tap);
    this.sums.watchers ??= new Watchers();
    this.sums.watchers.add(this.#recovery);
    this.#receiverWatchers().add(this.#recovery);
    return this.#recovery;
  }

  #endRecovery(): void {
    if (this.#recovery === null) return;
    this.sums.watchers?.delete(this.#recovery);
    this.#receiverWatchers().delete(this.#recovery);
    this.#recovery = null;
  }

  #receiverWatchers(): Watchers {
    return this.view.path.hosts[this.peer.sums.sender];
  }

  #retransmitted(segment: Segment, isNewer: boolean): void {
    const { seq, payloadLength } = segment;
    const { tap, sums } = this;
    const hasHole = this.#isReportedMissing(seq);
    // If the headers don't show the order, this may be a duplicate or a late original. It is a retransmission only if the tap saw the
    // original, and the receiver asks for these bytes.
    if (!isNewer && !(hasHole && seq === this.#acked && this.#unseen === null && this.#recovery?.retransmissions === 0)) return;
    if (!hasHole && tap.now - this.sentAt < COPY_MILLIS) return;
    this.#rttSampler.cancel();
    // Keep-alives and window probes have one byte at most.
    if (payloadLength <= 1) return;
    sums.segments += sums.wireSegments(payloadLength);
    if (seqLe(seqAdd(seq, payloadLength), this.#acked) || this.#blocked !== null) return;
    this.#retransmissions ??= new Retransmissions();
    this.#retransmissions.retransmitted(segment, this, tap);
    if (seqGt(seq, this.#acked)) return;
    this.#recovering().retransmitted(segment);
    if (payloadLength < this.#sizes.sizeAt(seq)) this.#sizes.limitTo(payloadLength);
  }

  /** Handles the acknowledgment in a segment from the peer. */
  #acknowledged(segment: Segment, order: number): void {
    const { ack } = segment;
    const { tap } = this;
    if (!this.#hasNumbers) this.restartAt(ack);
    if (tap.details.sackEdges > 0) this.sums.hasSack = true;
    if (this.#retransmissions !== null && tap.details.hasDsack(ack)) this.#retransmissions.arrivedTwice(this, tap);
    const advance = seqDiff(ack, this.#acked);
    if (advance > 0) this.#advanced(segment);
    if (advance < 0 || ack === this.next || order < 0 || this.#blocked !== null) return;
    if (tap.details.sackEdges > 0) this.#sacked(segment);
    else if (advance === 0 && order > 0) this.#duplicateAck(segment);
  }

  #sacked(segment: Segment): void {
    const { details } = this.tap;
    const holeBytes = details.holeBytes(segment.ack);
    if (holeBytes === 0) return;
    const recovery = this.#recovering();
    let arrivedBytes = 0;
    for (let edge = 0; edge < details.sackEdges; edge += 2) {
      const left = details.sacks[edge] as number;
      const right = details.sacks[edge + 1] as number;
      if (seqLe(left, segment.ack)) continue;
      arrivedBytes = Math.max(arrivedBytes, this.#sizes.largestWithin(left, right));
      recovery.sackedUntil(right);
    }
    recovery.holeReported(segment, holeBytes, arrivedBytes);
  }

  /** Without SACK, a receiver reports a hole by duplicate ACKs (RFC 5681, section 2). One is enough if the tap saw the hole too. */
  #duplicateAck(segment: Segment): void {
    if (segment.payloadLength > 0 || (segment.flags & (TcpFlag.syn | TcpFlag.fin)) !== 0) return;
    const bytes = this.#unseen?.seq === segment.ack ? this.#unseen.bytes : 0;
    if (segment.window === this.peer.window) this.#duplicateAcks++;
    if (this.#duplicateAcks < DUPLICATE_ACKS && bytes === 0) return;
    // A duplicate ACK doesn't say which segment arrived.
    this.#recovering().holeReported(segment, bytes, this.#sizes.smallestWithin(segment.ack, this.next));
  }

  #advanced(segment: Segment): void {
    const { ack, packet } = segment;
    const { tap, sums } = this;
    this.#rttSampler.acknowledged(segment, this, tap);
    this.#retransmissions?.acknowledged(segment, this, this.#recovery, tap);
    if (this.#recovery !== null) this.#recovered(packet);
    this.#endRecovery();
    if (sums.watchers?.isEmpty === false) sums.watchers.pathDelivered(this.#sizes.largestWithin(this.#acked, ack));
    if (seqDiff(ack, this.#acked) > 1) this.#isAtFirstByte = false;
    if (this.#unseen !== null && seqGt(ack, this.#unseen.seq)) this.#unseen = null;
    this.#acked = ack;
    this.#duplicateAcks = 0;
    if (seqLt(ack, this.next)) this.#beginWait(packet, 0);
    else if (ack !== this.next) {
      // The ACK covers data that the tap did not record. The data arrived, and only the capture lacks it.
      this.next = ack;
      this.peer.#rttSampler.hasPeerData = true;
    }
  }

  #recovered(packet: PacketPosition): void {
    const stall = this.stall('recovered', packet);
    if (stall !== null) this.connection.stalled(stall, this.sums.sender, this.tap);
  }

  #advertised({ window, packet, payloadLength }: Segment, isSyn: boolean): void {
    const { details, now } = this.tap;
    const { peer } = this;
    this.#isHeard = true;
    this.#heardAt = now;
    this.#tsValue = details.tsValue;
    // On the wire, each part of an offloaded segment gets its own IP ID.
    this.#ipId = details.ipId === 0 ? 0 : details.ipId + this.sums.wireSegments(payloadLength) - 1;
    this.window = window;
    if (isSyn) this.#synchronised();
    else if (window === 0) peer.#block(copyPosition(packet), now);
    else if (peer.#blocked !== null) {
      peer.#recovered(packet);
      peer.#blocked = null;
      peer.#beginWait(packet, 0);
    }
  }

  /** Reads the options of this endpoint's SYN or SYN-ACK. */
  #synchronised(): void {
    const { windowScale, mss, permitsSack } = this.tap.details;
    const { peer, sums } = this;
    this.#windowScale = windowScale;
    if (peer.#recovery !== null) peer.#recovery.synAcks++;
    // A SYN-ACK permits SACK only if the SYN did.
    if (permitsSack && sums.sender === 'server') {
      sums.hasSack = true;
      peer.sums.hasSack = true;
    }
    if (mss < MIN_MSS) return;
    peer.sums.mss = mss;
    peer.sums.isMssKnown = true;
  }

  /** A server that responds is reading, though its window may stay closed while it works off a backlog. So the stall begins anew. */
  #restartZeroWindowWait(packet: PacketPosition): void {
    const at = copyPosition(packet);
    const { now } = this.tap;
    this.#recovered(at);
    this.#blocked = { first: at, since: now, last: at, lastAt: now };
  }

  #block(at: PacketPosition, now: number): void {
    if (this.#blocked === null) this.sums.zeroWindows++;
    this.#blocked ??= { first: at, since: now, last: at, lastAt: now };
    this.#blocked.last = at;
    this.#blocked.lastAt = now;
    // Segments that a full receiver drops don't count as loss in the network.
    this.#endRecovery();
    this.#retransmissions = null;
  }
}
