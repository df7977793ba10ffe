const BUCKETS_PER_DOUBLING = 8;
/** All shorter durations share one bucket, so that durations of up to a year need fewer than 400 buckets. */
const SHORTEST_MILLIS = 0.01;

/** Estimates the median of durations as the mean of the bucket that contains it, so a steady interval of 5 s comes out as exactly 5 s. */
export class Median {
  readonly buckets = new Map<number, { count: number; sum: number }>();
  count = 0;

  /** Ignores NaN and negative durations. */
  add(millis: number): void {
    if (!(millis >= 0)) return;
    const index = Math.round(Math.log2(Math.max(millis, SHORTEST_MILLIS)) * BUCKETS_PER_DOUBLING) | 0;
    const bucket = this.buckets.get(index);
    this.count++;
    if (bucket === undefined) this.buckets.set(index, { count: 1, sum: millis });
    else {
      bucket.count++;
      bucket.sum += millis;
    }
  }

  /** NaN if nothing was added. */
  get millis(): number {
    let below = 0;
    for (const [, { count, sum }] of [...this.buckets].sort(([one], [other]) => one - other)) {
      below += count;
      if (2 * below >= this.count) return sum / count;
    }
    return Number.NaN;
  }
}
