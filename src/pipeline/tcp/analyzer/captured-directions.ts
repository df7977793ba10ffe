import { type Segment, TcpFlag } from '../../net/segment.ts';
import { seqAdd, seqGt } from '../seq.ts';
import type { Direction } from '../stream-sink.ts';

/** Tells a connection of which the capture has only one direction from one whose other side is silent, such as a dead server. */
export class CapturedDirections {
  #sender: Direction | null = null;
  #hasSyn = false;
  #firstAck: number | null = null;
  /** The sender completed the handshake, or acknowledged new bytes. */
  #wasAnswered = false;
  #next: number | null = null;
  #hasRetransmitted = false;

  /** Whether this segment settles that the capture has both directions. So does any of an extract, which omits packets on purpose. */
  showsBothWith({ packet }: Segment, side: Direction): boolean {
    return side !== (this.#sender ?? side) || packet.extract !== null;
  }

  /** Handles a segment while only one direction has been seen. */
  segment({ flags, seq, ack, payloadLength }: Segment, side: Direction): void {
    this.#sender = side;
    this.#hasSyn ||= (flags & TcpFlag.syn) !== 0;
    if ((flags & (TcpFlag.ack | TcpFlag.rst)) !== TcpFlag.ack) return;
    this.#firstAck ??= ack;
    this.#wasAnswered ||= this.#hasSyn || ack !== this.#firstAck;
    const length = payloadLength + ((flags & TcpFlag.fin) === 0 ? 0 : 1);
    if (length === 0) return;
    const end = seqAdd(seq, length);
    if (this.#next === null || seqGt(end, this.#next)) this.#next = end;
    else this.#hasRetransmitted = true;
  }

  /** False for an unanswered SYN and for a lone reset. A sender that gets no reply retransmits, so one that doesn't was getting replies. */
  get isOneWay(): boolean {
    return this.#firstAck !== null && (this.#wasAnswered || !this.#hasRetransmitted);
  }
}
