import { type Segment, TcpFlag } from '../../net/segment.ts';
import { seqAdd, seqGt } from '../seq.ts';
import type { Direction } from '../stream-sink.ts';

/** Tells a connection of which the capture has only one direction from one whose other side is silent, such as a dead server. */
export class CapturedDirections {
  #sender: Direction | null = null;
  #hasBoth = false;
  #hasSyn = false;
  #firstAck: number | null = null;
  /** The sender completed the handshake, or acknowledged new bytes. */
  #wasAnswered = false;
  #next: number | null = null;
  #hasRetransmitted = false;

  segment({ flags, seq, ack, payloadLength, packet }: Segment, side: Direction): void {
    if (this.#hasBoth) return;
    this.#sender ??= side;
    // An extract omits packets on purpose.
    this.#hasBoth = side !== this.#sender || packet.extract !== null;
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
    return !this.#hasBoth && this.#firstAck !== null && (this.#wasAnswered || !this.#hasRetransmitted);
  }
}
