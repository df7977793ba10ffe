import { MAX_HELD_BYTES } from '../../limits.ts';
import { type Segment, TcpFlag } from '../net/segment.ts';
import type { Connection } from './connection.ts';
import type { HalfStream } from './half-stream.ts';
import { DUPLICATE_SECONDS } from './identity.ts';
import type { RecentGaps } from './recent-gaps.ts';
import { seqAdd, seqDiff, seqGe, seqLe, seqMin } from './seq.ts';
import { type Direction, opposite } from './stream-sink.ts';

/** The sequence numbers of one direction of an ended connection. */
interface SentRange {
  /** The lowest number that a segment or an acknowledgment showed. */
  readonly from: number;
  /** The number after the last byte that was sent. */
  readonly until: number;
  /** The first byte that was delivered. */
  readonly deliveredFrom: number;
  readonly gaps: RecentGaps | null;
}

/** `repeated`: the segment adds nothing to the ended connection. `late`: it has bytes that the capture lacked when that ended. */
export type PredecessorSegment = 'repeated' | 'late';

/**
 * What is kept of an ended connection once its ports are reused. The network, or a second capture point, may still deliver its packets, and
 * those must not be taken for a third connection. Say the old connection ended at sequence number 5000, and its successor is at 900,000.
 * A segment at 4900 is then the old one's, and doesn't mean that the ports were reused once more.
 */
export class Predecessor {
  readonly stream: number;
  /** By direction of the successor; null if the capture showed nothing of it. */
  readonly #ranges: readonly [SentRange | null, SentRange | null];
  readonly #lastDataSeconds: number;

  /** `first` is the direction of `ended` that has the same sender as direction 0 of its successor. */
  constructor(stream: number, ended: Connection, first: Direction) {
    this.stream = stream;
    this.#ranges = [sentRangeOf(ended.half(first)), sentRangeOf(ended.half(opposite(first)))];
    this.#lastDataSeconds = ended.lastDataSeconds;
  }

  /** Whether the successor, which sent this segment, uses the same sequence numbers again, as some programs do. */
  sharesNumbersWith({ seq }: Segment, direction: Direction): boolean {
    const range = this.#ranges[direction];
    return range !== null && seqGe(seqAdd(seq, 1), range.from) && seqLe(seq, range.until);
  }

  /** What a segment is to the ended connection; null if it belongs to the successor, or to neither. Bytes of a gap are `late` only once. */
  recognise(segment: Segment, direction: Direction, successor: Connection): PredecessorSegment | null {
    const { seq, ack, flags, payloadLength, packet } = segment;
    const own = this.#ranges[direction];
    if (own === null || packet.seconds - this.#lastDataSeconds > DUPLICATE_SECONDS) return null;

    const isSyn = (flags & TcpFlag.syn) !== 0;
    const fitsBySeq = isSyn ? seqAdd(seq, 1) === own.from : fits(seq, own, successor.half(direction));
    if (!fitsBySeq) return null;

    const other = this.#ranges[opposite(direction)];
    if ((flags & TcpFlag.ack) !== 0 && other !== null && !fits(ack, other, successor.half(opposite(direction)))) return null;
    if (isSyn || payloadLength === 0) return 'repeated';

    const end = seqAdd(seq, payloadLength);
    const isInDeliveredRange = seqGe(seq, own.deliveredFrom) && seqLe(end, own.until);
    if (!isInDeliveredRange) return 'late';

    const bytesInGaps = own.gaps?.take(seq, end) ?? 0;
    return bytesInGaps > 0 ? 'late' : 'repeated';
  }
}

function sentRangeOf(half: HalfStream): SentRange | null {
  if (!half.isKnown) return null;

  const until = half.sendNext;
  const from = seqMin(half.seen ? half.lowestSeen : until, half.ackSeen ? half.lowestAck : until);
  return { from, until, deliveredFrom: half.hasNextSeq ? half.base : until, gaps: half.gaps };
}

/** Whether a number lies in the range or shortly after it, and is nearer to its end than to the successor's current number. */
function fits(seq: number, { from, until }: SentRange, successor: HalfStream): boolean {
  const afterEnd = seqDiff(seq, until);
  if (!seqGe(seq, from) || afterEnd > MAX_HELD_BYTES) return false;

  const toSuccessor = successor.distanceTo(seq);
  return toSuccessor < 0 || Math.abs(afterEnd) < toSuccessor;
}
