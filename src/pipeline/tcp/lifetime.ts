import { copyPosition, nanosBetween, type PacketPosition } from '../capture/packet.ts';
import { MAX_WINDOW_BYTES, type Segment, TcpFlag, UNSCALED_WINDOW_BYTES } from '../net/segment.ts';
import type { HalfStream } from './half-stream.ts';
import { seqAdd, seqDiff, seqGt, seqLt, seqMax } from './seq.ts';
import { type ConnectionEnd, type Direction, type LifetimeFacts, opposite } from './stream-sink.ts';

/** A reset further than this from its sender's next byte is outside the window: Linux receive buffers grow to 6 MiB (`tcp_rmem`). */
const MAX_RESET_DISTANCE = 16 << 20;
/** A segment that arrives this long after a reset was not already in flight at the reset: the connection is alive. */
const IN_FLIGHT_NANOS = 4e9;

/**
 * What a receiver does with a reset. It accepts a reset at exactly the next sequence number that it expects, and ignores one outside its
 * window (RFC 9293, section 3.10.7.4). In between, the outcome is unknown: the capture may lack segments, and TCP stacks differ (RFC 5961,
 * section 3).
 */
export type ResetVerdict = 'accepted' | 'ignored' | 'unconfirmed';

/** A reset that counts as the connection's end unless later segments contradict it. */
export interface UnconfirmedReset {
  readonly direction: Direction;
  /** The sequence number at which the reset claims that its sender's stream ends. */
  readonly seq: number;
  /** Null without the ACK flag. */
  readonly ack: number | null;
}

interface ResetUnderReview extends UnconfirmedReset {
  readonly end: ConnectionEnd;
  /** The receiver's highest acknowledgment before the current segment. */
  acked: number;
  /** The reset's sender sent more, or its receiver repeated an acknowledgment, as a challenge ACK does. */
  isContradicted: boolean;
  isAssumedEnd: boolean;
}

/**
 * How a connection was opened and how it ended. Only this class judges FINs and resets, also for connections whose bytes are ignored.
 * Exchanges, `trace`, findings and extracts all read {@link end}: the first FIN, or the first reset that the receiver did not ignore.
 *
 * A reset in the capture need not end a connection: a firewall may send one that the receiver ignores. Closing at each would lose all
 * later exchanges. So a reset is judged by its sequence number, as its receiver does:
 *
 * - Accepted, if that is its sender's next one, or the reset refuses a SYN. The connection is closed. This is final even if the network
 *   dropped the reset after the capture point: later bytes are reported as `tcp-dropped`.
 * - Ignored, if that was already acknowledged or is more than 16 MiB away, or the reset answers a half-open earlier connection. It ends
 *   nothing, and proves no missing bytes.
 * - Unconfirmed otherwise. The connection stays open, and the reset is its end unless a challenge ACK or further traffic contradicts it.
 *
 * A FIN or reset that acknowledges one byte more than was sent answers a FIN that the capture lacks, so the other side closed first.
 *
 * In the methods, `sender` is the half stream in which the segment travels, and `receiver` is the other one.
 */
export class Lifetime implements LifetimeFacts {
  /** Who sent the SYN; null if the capture lacks the handshake, or both sides sent one. */
  opener: Direction | null = null;
  opened: PacketPosition | null = null;
  /** The first FIN or accepted reset. */
  #end: ConnectionEnd | null = null;
  /** Who sent the accepted reset, and the capture time of that in seconds. */
  #resetBy: Direction | null = null;
  #resetSeconds = 0;
  /** One bit for each direction that has sent a FIN. */
  #fins = 0;
  #underReview: ResetUnderReview | null = null;

  get end(): ConnectionEnd | null {
    return this.#end ?? (this.#underReview?.isAssumedEnd ? this.#underReview.end : null);
  }

  /** The connection was reset, perhaps after a FIN. */
  get isReset(): boolean {
    return this.#resetBy !== null || this.unconfirmedReset !== null;
  }

  /** The unconfirmed reset that counts as the end for now. */
  get unconfirmedReset(): UnconfirmedReset | null {
    return this.#underReview?.isAssumedEnd ? this.#underReview : null;
  }

  /** There is an unconfirmed reset, so the caller must pass every further segment to {@link review}. */
  get isUndecided(): boolean {
    return this.#underReview !== null;
  }

  /** Whether a segment was on its way to the side that reset the connection, and so was never read. A side sends nothing after its reset. */
  wasInFlightAtReset({ packet }: Segment, direction: Direction): boolean {
    return this.#resetBy === opposite(direction) && (packet.seconds - this.#resetSeconds) * 1e9 <= IN_FLIGHT_NANOS;
  }

  /** Records a SYN or SYN-ACK. */
  syn({ flags, packet }: Segment, direction: Direction): void {
    const isSynAck = (flags & TcpFlag.ack) !== 0;
    // A simultaneous open (RFC 9293, section 3.5).
    const isSimultaneous = !isSynAck && this.opener === opposite(direction);
    if (isSimultaneous) this.opener = null;
    else this.opener = isSynAck ? opposite(direction) : direction;
    this.opened ??= copyPosition(packet);
  }

  /** Judges a FIN. Call it before recording the FIN's numbers in the half streams. Returns false for an old or stray FIN. */
  fin(segment: Segment, direction: Direction, sender: HalfStream, receiver: HalfStream): boolean {
    const seq = seqAdd(segment.seq, segment.payloadLength);
    const isStray = sender.isKnown && seqDiff(seq, sender.sendNext) > MAX_WINDOW_BYTES;
    if (isStray || isOld(seq, sender)) return false;

    this.#fins |= 1 << direction;
    this.#end ??= endOf(segment, direction, receiver);
    return true;
  }

  /** Judges a reset. Call it before recording the reset's numbers in the half streams. */
  reset(segment: Segment, direction: Direction, sender: HalfStream, receiver: HalfStream): ResetVerdict {
    const hasSentFin = (this.#fins & (1 << direction)) !== 0;
    const verdict = judgeReset(segment, sender, receiver, hasSentFin);
    // A stray reset is no sign that the connection went on.
    if (verdict !== 'ignored') this.#dismissResetIfOutlived(segment.packet);
    if (verdict === 'accepted') {
      this.#end = this.end ?? endByReset(segment, direction, sender, receiver);
      this.#resetBy = direction;
      this.#resetSeconds = segment.packet.seconds;
      this.#underReview = null;
    } else if (verdict === 'unconfirmed' && !this.isReset) {
      this.#underReview = {
        direction,
        seq: seqAdd(segment.seq, segment.payloadLength),
        ack: (segment.flags & TcpFlag.ack) === 0 ? null : segment.ack,
        end: endByReset(segment, direction, sender, receiver),
        acked: sender.acked,
        isContradicted: false,
        isAssumedEnd: true,
      };
    }
    return verdict;
  }

  /** Checks whether another segment contradicts the unconfirmed reset. Call it after recording that segment's numbers. */
  review({ packet }: Segment, direction: Direction, sender: HalfStream, receiver: HalfStream): void {
    this.#dismissResetIfOutlived(packet);
    const reset = this.#underReview;
    if (reset === null) return;

    const isFromResetSender = direction === reset.direction;
    // This is the direction in which the reset travelled. If its bytes have gone beyond the reset, the connection has outlived it.
    const half = isFromResetSender ? sender : receiver;
    const expected = half.ackSeen ? half.acked : half.highestSeen;
    if (half.isKnown && seqGt(expected, reset.seq)) {
      this.#underReview = null;
      return;
    }

    const repeatsAck = half.acked === reset.acked;
    reset.isContradicted ||= isFromResetSender || repeatsAck;
    reset.acked = half.acked;
    // A capture may record a reset before the last segments that preceded it. If those end exactly at the reset, it is the end after all.
    reset.isAssumedEnd = !reset.isContradicted || reset.seq === expected || reset.seq === half.sendNext;
  }

  #dismissResetIfOutlived(now: PacketPosition): void {
    if (this.#underReview !== null && nanosBetween(this.#underReview.end.at, now) > IN_FLIGHT_NANOS) this.#underReview = null;
  }
}

function judgeReset({ seq, ack, flags }: Segment, sender: HalfStream, receiver: HalfStream, hasSentFin: boolean): ResetVerdict {
  // If the reset is the first that the capture shows of its sender, only its acknowledgment number can be checked.
  if (!sender.isKnown) {
    const refusesSyn = receiver.synSeen && (flags & TcpFlag.ack) !== 0 && (ack === receiver.synNext || ack === receiver.highestSeen);
    return refusesSyn ? 'accepted' : 'unconfirmed';
  }

  if (isSynSent(sender, receiver) && seq !== sender.highestSeen) {
    // The reset answers the ACK of a server that still has an earlier connection open (RFC 9293, section 3.5.1), unless the capture lacks
    // everything since the SYN.
    const couldBeSent = seqGt(seq, sender.synNext) && seqDiff(seq, sender.synNext) <= UNSCALED_WINDOW_BYTES;
    return couldBeSent && !sender.ackSeen ? 'unconfirmed' : 'ignored';
  }

  const bytesAhead = seqDiff(seq, sender.sendNext);
  if (Math.abs(bytesAhead) > MAX_RESET_DISTANCE || isOld(seq, sender)) return 'ignored';

  // A closed socket answers each segment with a reset at that segment's acknowledgment number, which may be before its FIN or just after.
  return bytesAhead === 0 || (hasSentFin && bytesAhead <= 1) ? 'accepted' : 'unconfirmed';
}

/** TCP's SYN-SENT state: the sender has sent nothing but SYNs, and has received neither a SYN-ACK nor data. */
function isSynSent(sender: HalfStream, receiver: HalfStream): boolean {
  return sender.synSeen && !receiver.synSeen && !receiver.ackSeen && receiver.lowestSeen === receiver.highestSeen;
}

/** Whether the receiver has acknowledged bytes beyond `seq`, other than one for a FIN. */
function isOld(seq: number, sender: HalfStream): boolean {
  return sender.ackSeen && seqLt(seqAdd(seq, 1), sender.acked);
}

function endOf(segment: Segment, direction: Direction, receiver: HalfStream): ConnectionEnd {
  const at = copyPosition(segment.packet);
  if (acknowledgesMissingFin(segment, receiver)) return { at, by: opposite(direction), isReset: false };
  return { at, by: direction, isReset: (segment.flags & TcpFlag.rst) !== 0 };
}

/** A closed socket's reset has no ACK flag, and its sequence number is what the peer acknowledged (RFC 9293, section 3.10.7.1). */
function endByReset(segment: Segment, direction: Direction, sender: HalfStream, receiver: HalfStream): ConnectionEnd {
  const end = endOf(segment, direction, receiver);
  const followsFin = (segment.flags & TcpFlag.ack) === 0 && sender.seen && seqDiff(segment.seq, sender.dataEnd) === 1;
  return followsFin ? { ...end, followsMissingFin: true } : end;
}

/**
 * A FIN consumes a sequence number (RFC 9293, section 3.4). So an ACK of one byte more than was sent shows a FIN that the capture lacks.
 */
function acknowledgesMissingFin({ flags, ack }: Segment, peer: HalfStream): boolean {
  if ((flags & TcpFlag.ack) === 0 || !peer.seen) return false;
  // A keep-alive lies one byte before the next sequence number (RFC 9293, section 3.8.4), and may be all that was captured of the peer.
  if (peer.lowestSeen === peer.dataEnd && peer.ackSeen && peer.lowestAck === ack) return false;
  // If the capture lacks the last data too, the previous acknowledgment shows where the data ended.
  const previousAck = ack === peer.acked ? peer.ackedBefore : peer.acked;
  return seqDiff(ack, peer.dataEnd) === 1 || (peer.ackSeen && seqDiff(ack, seqMax(peer.dataEnd, previousAck)) === 1);
}
