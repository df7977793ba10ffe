import { percentileRank } from '../model/statistics/percentiles.ts';

const BUCKETS_PER_DOUBLING = 8;
/** Durations below this share one bucket, so that durations of up to a year need fewer than 400 buckets. */
const SHORTEST_MILLIS = 0.01;

/** A bucket takes three consecutive numbers in an array: its index on the logarithmic scale, its count and its sum. */
const BUCKET_SIZE = 3;
const COUNT = 1;
const SUM = 2;

/**
 * Estimates the median of durations with a logarithmic histogram. The estimate is the mean of the bucket that contains the median, so a
 * steady interval of 5 s comes out as exactly 5 s.
 */
export class Median {
  count = 0;
  /** The buckets that aren't empty, sorted by index. One flat array saves memory in long traces. */
  readonly #data: number[] = [];

  get bucketCount(): number {
    return this.#data.length / BUCKET_SIZE;
  }

  /** Ignores NaN and negative durations. */
  add(millis: number): void {
    if (Number.isNaN(millis) || millis < 0) return;

    const data = this.#data;
    const index = Math.round(Math.log2(Math.max(millis, SHORTEST_MILLIS)) * BUCKETS_PER_DOUBLING);
    const position = this.#positionOf(index);
    if (position === data.length || data[position] !== index) {
      // Insert a bucket whose count and sum are 0.
      data.splice(position, 0, index, 0, 0);
    }

    (data[position + COUNT] as number)++;
    (data[position + SUM] as number) += millis;
    this.count++;
  }

  /** Binary search for where a bucket is in the array, or where it must be inserted. */
  #positionOf(index: number): number {
    let low = 0;
    let high = this.bucketCount;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#data[middle * BUCKET_SIZE] as number) < index) low = middle + 1;
      else high = middle;
    }
    return low * BUCKET_SIZE;
  }

  /** NaN if nothing was added. */
  get millis(): number {
    const data = this.#data;
    let cumulativeCount = 0;
    for (let position = 0; position < data.length; position += BUCKET_SIZE) {
      const count = data[position + COUNT] as number;
      cumulativeCount += count;
      if (cumulativeCount >= percentileRank(0.5, this.count)) return (data[position + SUM] as number) / count;
    }
    return Number.NaN;
  }
}
