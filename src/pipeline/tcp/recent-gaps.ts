import { seqDiff, seqGt, seqLe, seqMax, seqMin } from './seq.ts';

/** The most ranges that are remembered; beyond it the oldest is forgotten. Late bytes can split a range in two. */
const REMEMBERED = 16;

interface Range {
  readonly from: number;
  readonly to: number;
}

/** The last ranges of sequence numbers that were reported as gaps, to detect bytes that arrive too late. */
export class RecentGaps {
  #ranges: Range[] = [];

  add(from: number, to: number): void {
    this.#ranges.push({ from, to });
    if (this.#ranges.length > REMEMBERED) this.#ranges.shift();
  }

  has(seq: number): boolean {
    return this.#ranges.some(({ from, to }) => seqLe(from, seq) && seqGt(to, seq));
  }

  forgetBefore(seq: number): void {
    this.#ranges = this.#ranges.filter(({ to }) => seqGt(to, seq));
  }

  /** Removes `[from, to)` from the gaps, and returns how many bytes were removed. */
  take(from: number, to: number): number {
    let taken = 0;
    const left: Range[] = [];
    for (const range of this.#ranges) {
      const start = seqMax(from, range.from);
      const end = seqMin(to, range.to);
      if (seqLe(end, start)) {
        left.push(range);
        continue;
      }
      taken += seqDiff(end, start);
      if (start !== range.from) left.push({ from: range.from, to: start });
      if (end !== range.to) left.push({ from: end, to: range.to });
    }
    if (taken > 0) this.#ranges = left.slice(-REMEMBERED);
    return taken;
  }
}
