import { copyPosition, type PacketPosition } from '../capture/packet.ts';
import { type Segment, TcpFlag } from '../net/segment.ts';
import { seqAdd, seqDiff, seqLe } from './seq.ts';

/** `data` may have a FIN. `damaged` has a wrong checksum, so its flags and acknowledgment mean nothing. `reset` was accepted. */
export type HeldKind = 'data' | 'damaged' | 'reset';

/** A segment that can't be delivered yet: the only bytes that this stage copies. FIN and RST are held like a byte of their own. */
export class HeldSegment {
  readonly seq: number;
  /** Sequence number behind its last byte on the wire; more than was captured where the snapshot length cut it. */
  readonly end: number;
  /** Acknowledgment number it carries: what it answers lies before that. Null where it acknowledges nothing. */
  readonly ack: number | null;
  readonly bytes: Uint8Array;
  readonly fin: boolean;
  readonly rst: boolean;
  /** Its checksum is wrong where the direction's others are right: used only where no other copy comes. */
  readonly damaged: boolean;
  /** Bytes of it were delivered although it is damaged. */
  isUsed = false;
  readonly position: PacketPosition;
  /** Packets of its connection before it. */
  readonly arrival: number;

  constructor(segment: Segment, seq: number, kind: HeldKind, arrival: number) {
    const damaged = kind === 'damaged';
    this.seq = seq;
    this.end = seqAdd(seq, segment.payloadLength);
    this.ack = (segment.flags & TcpFlag.ack) === 0 || damaged ? null : segment.ack;
    this.bytes = new Uint8Array(segment.bytes.subarray(segment.start, segment.end));
    this.fin = !damaged && (segment.flags & TcpFlag.fin) !== 0;
    this.rst = kind === 'reset';
    this.damaged = damaged;
    this.position = copyPosition(segment.packet);
    this.arrival = arrival;
  }

  /** Its end marks the end of the stream. */
  get isLast(): boolean {
    return this.fin || this.rst;
  }

  /** It has the byte with that sequence number. */
  holds(seq: number): boolean {
    const at = seqDiff(seq, this.seq);
    return at >= 0 && at < this.bytes.length;
  }

  /** All that the other one could bring is in this one. */
  covers(other: HeldSegment): boolean {
    const from = seqDiff(other.seq, this.seq);
    return from >= 0 && from + other.bytes.length <= this.bytes.length && seqLe(other.end, this.end) && !other.isLast;
  }

  /** The two have different bytes where they overlap. */
  differs(other: HeldSegment): boolean {
    const shift = seqDiff(other.seq, this.seq);
    const until = Math.min(this.bytes.length, shift + other.bytes.length);
    for (let i = Math.max(0, shift); i < until; i++) if (this.bytes[i] !== other.bytes[i - shift]) return true;
    return false;
  }
}
