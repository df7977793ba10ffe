const BUCKETS_PER_DOUBLING = 8;
/** Durations below this share one bucket, so that durations of up to a year need fewer than 400 buckets. */
const SHORTEST_MILLIS = 0.01;

/** Estimates the median of durations as the mean of the bucket that contains it, so a steady interval of 5 s comes out as exactly 5 s. */
export class Median {
  count = 0;
  /** The index, count and sum of each bucket that isn't empty, sorted by index. One flat array saves memory in long traces. */
  readonly #data: number[] = [];

  get bucketCount(): number {
    return this.#data.length / 3;
  }

  /** Ignores NaN and negative durations. */
  add(millis: number): void {
    if (!(millis >= 0)) return;
    const data = this.#data;
    const index = Math.round(Math.log2(Math.max(millis, SHORTEST_MILLIS)) * BUCKETS_PER_DOUBLING);
    let low = 0;
    for (let high = this.bucketCount; low < high; ) {
      const middle = (low + high) >> 1;
      if ((data[3 * middle] as number) < index) low = middle + 1;
      else high = middle;
    }
    const at = 3 * low;
    if (at === data.length || data[at] !== index) data.splice(at, 0, index, 0, 0);
    (data[at + 1] as number)++;
    (data[at + 2] as number) += millis;
    this.count++;
  }

  /** NaN if nothing was added. */
  get millis(): number {
    const data = this.#data;
    for (let at = 0, below = 0; at < data.length; at += 3) {
      below += data[at + 1] as number;
      if (2 * below >= this.count) return (data[at + 2] as number) / (data[at + 1] as number);
    }
    return Number.NaN;
  }
}
