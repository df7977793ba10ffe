import { seqLt } from './seq.ts';

/** Segments remembered. */
const REMEMBERED = 16;

/** The range and Internet sum of the last delivered segments, to notice a retransmission with other bytes. */
export class RecentSums {
  /** A ring of (seq, length, sum), which grows as segments come: most connections of `npm run bench -- --only many` have few. */
  readonly #ring: number[] = [];
  #count = 0;

  remember(seq: number, length: number, sum: number): void {
    const at = 3 * (this.#count++ % REMEMBERED);
    this.#ring[at] = seq;
    this.#ring[at + 1] = length;
    this.#ring[at + 2] = sum;
  }

  /** Gives the older segments a length that no segment has. */
  forgetBefore(seq: number): void {
    const ring = this.#ring;
    for (let at = 0; at < ring.length; at += 3) if (seqLt(ring[at] as number, seq)) ring[at + 1] = -1;
  }

  /** Whether a segment of the others is one of these. */
  hasOneOf(others: RecentSums | null): boolean {
    const ring = others === null ? [] : others.#ring;
    for (let at = 0; at < ring.length; at += 3) if (this.recall(ring[at] as number, ring[at + 1] as number) === ring[at + 2]) return true;
    return false;
  }

  /** Whether the first of these has the content of one of the others, whatever their sequence numbers. */
  beginsLikeOneOf(others: RecentSums | null): boolean {
    const ring = others === null ? [] : others.#ring;
    for (let at = 0; at < ring.length; at += 3) if (ring[at + 1] === this.#ring[1] && ring[at + 2] === this.#ring[2]) return true;
    return false;
  }

  /** The sum of the delivered segment with this range; -1 where none is remembered. */
  recall(seq: number, length: number): number {
    const ring = this.#ring;
    for (let at = 0; at < ring.length; at += 3) if (ring[at] === seq && ring[at + 1] === length) return ring[at + 2] as number;
    return -1;
  }
}
