import { seqAdd, seqDiff, seqMax, seqMin } from '../seq.ts';

/** Older runs are overwritten, and their sizes are then unknown. */
const MAX_RUNS = 16;
/** The array holds three numbers for each run: its first sequence number, its end, and the size of its segments. */
const STRIDE = 3;

/** The sizes of a sender's unacknowledged segments, as runs of equal size. Used to find the sizes of those that an ACK or SACK covers. */
export class SegmentSizes {
  /** Has room for one run at first, which is all that a sender of small requests or responses needs. */
  readonly #runs = [0, 0, 0];
  /** Runs since the last `clear()`, overwritten ones included. */
  #count = 0;

  clear(): void {
    this.#count = 0;
  }

  add(seq: number, bytes: number): void {
    const runs = this.#runs;
    const latest = ((this.#count - 1) % MAX_RUNS) * STRIDE;
    if (this.#count > 0 && runs[latest + 1] === seq && runs[latest + 2] === bytes) runs[latest + 1] = seqAdd(seq, bytes);
    else {
      const at = (this.#count++ % MAX_RUNS) * STRIDE;
      runs[at] = seq;
      runs[at + 1] = seqAdd(seq, bytes);
      runs[at + 2] = bytes;
    }
  }

  /** Caps all sizes, because the sender retransmits its data in segments of at most this size. */
  limitTo(bytes: number): void {
    for (let at = 2; at < this.#end(); at += STRIDE) this.#runs[at] = Math.min(this.#runs[at] as number, bytes);
  }

  /** The size of the segment with this byte; 0 if unknown. */
  sizeAt(seq: number): number {
    for (let at = 0; at < this.#end(); at += STRIDE) if (this.#overlap(at, seq, seqAdd(seq, 1)) > 0) return this.#runs[at + 2] as number;
    return 0;
  }

  /** The largest segment in `[from, to)`; 0 if none is known. Of an offloaded segment, only the part within the range counts. */
  largestWithin(from: number, to: number): number {
    let largest = 0;
    for (let at = 0; at < this.#end(); at += STRIDE)
      largest = Math.max(largest, Math.min(this.#overlap(at, from, to), this.#runs[at + 2] as number));
    return largest;
  }

  /** The smallest segment that overlaps `[from, to)`; 0 if none is known. */
  smallestWithin(from: number, to: number): number {
    let smallest = 0;
    for (let at = 0; at < this.#end(); at += STRIDE) {
      const bytes = this.#runs[at + 2] as number;
      if (this.#overlap(at, from, to) > 0 && (smallest === 0 || bytes < smallest)) smallest = bytes;
    }
    return smallest;
  }

  #end(): number {
    return Math.min(this.#count, MAX_RUNS) * STRIDE;
  }

  #overlap(at: number, from: number, to: number): number {
    return seqDiff(seqMin(this.#runs[at + 1] as number, to), seqMax(this.#runs[at] as number, from));
  }
}
