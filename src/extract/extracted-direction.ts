import { MAX_HELD_BYTES } from '../limits.ts';

/** Bytes `[start, end)` of one direction of a connection, counted from its first one in the capture; and how many of earlier ranges come before. */
interface Range {
  readonly start: number;
  end: number;
  before: number;
}

/** What is extracted of one direction of a connection. */
export class ExtractedDirection {
  /** Sequence number of its first byte in the capture; null while not known. */
  first: number | null = null;
  #ranges: Range[] = [];
  #isSorted = true;
  /** The farthest offset met: sequence numbers come again after 4 GiB. */
  #farthest = 0;

  /** Adds a frame that begins at that offset, with that sequence number. */
  add(start: number, length: number, seq: number): void {
    this.first = (seq - start) | 0;
    const last = this.#ranges.at(-1);
    if (last !== undefined && last.end === start) last.end += length;
    else this.#ranges.push({ start, end: start + length, before: 0 });
    this.#isSorted = false;
  }

  /** Whether a sequence number can be one of this direction's, by the same measure as in reassembly. */
  isNear(seq: number): boolean {
    if (this.first === null) return false;
    const ahead = (seq - this.first - this.#farthest) | 0;
    return ahead <= MAX_HELD_BYTES && this.#farthest + ahead >= -MAX_HELD_BYTES;
  }

  /** Offset of the byte with that sequence number. */
  offsetOf(seq: number): number {
    const offset = this.#farthest + ((seq - (this.first ?? seq) - this.#farthest) | 0);
    if (offset > this.#farthest) this.#farthest = offset;
    return offset;
  }

  /** The extracted ranges that begin before `end` and end behind `start`, cut to that. */
  within(start: number, end: number): { start: number; end: number }[] {
    const found: { start: number; end: number }[] = [];
    for (let index = this.#indexBefore(end); index >= 0; index--) {
      const range = this.#ranges[index] as Range;
      if (range.end <= start) break;
      found.unshift({ start: Math.max(start, range.start), end: Math.min(end, range.end) });
    }
    return found;
  }

  /** How many bytes before an offset aren't extracted. */
  leftOutBefore(offset: number): number {
    const range = this.#ranges[this.#indexBefore(offset)];
    return Math.max(0, offset) - (range === undefined ? 0 : range.before + Math.min(offset, range.end) - range.start);
  }

  /** Index of the last range that begins before an offset; -1 where none does. */
  #indexBefore(offset: number): number {
    if (!this.#isSorted) this.#sort();
    let low = 0;
    let high = this.#ranges.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#ranges[middle] as Range).start < offset) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** Frames are added as their exchanges ended, and a response that ends early may seem to reach into the next. */
  #sort(): void {
    const sorted: Range[] = [];
    let before = 0;
    for (const range of this.#ranges.sort((a, b) => a.start - b.start)) {
      const last = sorted.at(-1);
      if (last !== undefined && range.start <= last.end) {
        before += Math.max(0, range.end - last.end);
        last.end = Math.max(last.end, range.end);
      } else {
        sorted.push({ ...range, before });
        before += range.end - range.start;
      }
    }
    this.#ranges = sorted;
    this.#isSorted = true;
  }
}
