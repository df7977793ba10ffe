import { seqLt } from './seq.ts';

/** The number of segments that are remembered. */
const REMEMBERED = 16;

/** The sequence range and Internet checksum of the last delivered segments, to detect a retransmission with different bytes. */
export class RecentSums {
  /**
   * A ring buffer of (seq, length, sum). It grows on demand, since most connections of `npm run bench -- --only many` have few segments.
   */
  readonly #ring: number[];
  #count = 1;

  /** Takes the first segment. An empty array would reserve 16 more slots for it. */
  constructor(seq: number, length: number, sum: number) {
    this.#ring = [seq, length, sum];
  }

  remember(seq: number, length: number, sum: number): void {
    const at = 3 * (this.#count++ % REMEMBERED);
    this.#ring[at] = seq;
    this.#ring[at + 1] = length;
    this.#ring[at + 2] = sum;
  }

  /** Invalidates the segments before `seq`, by setting their length to -1. */
  forgetBefore(seq: number): void {
    const ring = this.#ring;
    for (let at = 0; at < ring.length; at += 3) if (seqLt(ring[at] as number, seq)) ring[at + 1] = -1;
  }

  /** Whether both have a segment with the same sequence number, length and sum. */
  hasOneOf(others: RecentSums | null): boolean {
    const ring = others === null ? [] : others.#ring;
    for (let at = 0; at < ring.length; at += 3) if (this.recall(ring[at] as number, ring[at + 1] as number) === ring[at + 2]) return true;
    return false;
  }

  /** Whether the first segment of this ring has the length and sum of a segment of `others`, whatever their sequence numbers. */
  beginsLikeOneOf(others: RecentSums | null): boolean {
    const ring = others === null ? [] : others.#ring;
    for (let at = 0; at < ring.length; at += 3) if (ring[at + 1] === this.#ring[1] && ring[at + 2] === this.#ring[2]) return true;
    return false;
  }

  /** The sum of the delivered segment with this range; -1 if none is remembered. */
  recall(seq: number, length: number): number {
    const ring = this.#ring;
    for (let at = 0; at < ring.length; at += 3) if (ring[at] === seq && ring[at + 1] === length) return ring[at + 2] as number;
    return -1;
  }
}
