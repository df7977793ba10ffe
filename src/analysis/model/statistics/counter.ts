import { ActivePeriods } from './active-periods.ts';
import { MAX_COPIED_LENGTH, NO_POINTS, PRECISION_SECONDS, type Resolution } from './resolution.ts';
import { byTime } from './series.ts';

// A counter stores its buckets in one flat array: `[start, records, bytes, start, records, bytes, …]`. In this file, `at` is the index of a
// bucket's start.
const RECORDS = 1;
const BYTES = 2;
const BUCKET_LENGTH = 3;

export interface Bucket {
  /** The start of the bucket. */
  readonly time: number;
  readonly seconds: number;
  readonly records: number;
  readonly bytes: number;
}

/**
 * Records and bytes, summed in time buckets that widen as the capture goes on. Times are in seconds since 1970.
 *
 * Methods use `private`, because a #method adds a word of memory to each of several 100,000 instances.
 */
export class Counter {
  /** The buckets that aren't empty, in order of time. */
  #data = NO_POINTS;
  /**
   * The periods in which `add` was called, in whole seconds. Null while the buckets are at most {@link PRECISION_SECONDS} (1 s) wide,
   * because until then the buckets themselves show those periods.
   */
  #periods: ActivePeriods | null = null;
  #resolution: Resolution;

  constructor(resolution: Resolution) {
    this.#resolution = resolution;
  }

  add(time: number, records: number, bytes: number): void {
    const second = Math.floor(time);
    this.#periods?.add(second, second, this.#resolution.maxPauses);
    const isNewBucket = this.addToBucket(time, records, bytes);
    if (isNewBucket) this.widenToFit();
  }

  get resolution(): Resolution {
    return this.#resolution;
  }

  /** In order of time, without empty ones. */
  buckets(): Bucket[] {
    const data = this.#data;
    const { bucketSeconds } = this.#resolution;
    const buckets: Bucket[] = [];
    for (let at = 0; at < data.length; at += BUCKET_LENGTH)
      buckets.push({
        time: data[at] as number,
        seconds: bucketSeconds,
        records: data[at + RECORDS] as number,
        bytes: data[at + BYTES] as number,
      });
    return buckets;
  }

  /**
   * Adds the bytes to `parts`, which divide the time from `start` to `end` equally. A bucket is spread evenly over the parts that it
   * overlaps. For example, with parts of 10 s from time 0, a bucket of 800 bytes from 8 s to 16 s lies at the positions 0.8 to 1.6. It adds
   * 200 bytes to part 0, and 600 to part 1.
   */
  addBytesTo(parts: Float64Array, start: number, end: number): void {
    const data = this.#data;
    const { bucketSeconds } = this.#resolution;
    for (let at = 0; at < data.length; at += BUCKET_LENGTH) {
      const time = data[at] as number;
      const bytes = data[at + BYTES] as number;
      const from = positionAmong(parts.length, time, start, end);
      const to = positionAmong(parts.length, time + bucketSeconds, start, end);
      for (let part = Math.floor(from); part < to; part++) {
        const overlap = Math.min(to, part + 1) - Math.max(from, part);
        (parts[part] as number) += (bytes * overlap) / (to - from);
      }
    }
  }

  /** When something was added. The times are rounded down by up to {@link PRECISION_SECONDS}. */
  activePeriods(): ActivePeriods {
    if (this.#periods !== null) return this.#periods;
    const periods = new ActivePeriods();
    for (const { time } of this.buckets()) periods.add(time, time, this.#resolution.maxPauses);
    return periods;
  }

  /** Whether something was certainly added between two times. */
  hasAddedWithin(from: number, to: number): boolean {
    // The times in `#periods` are rounded down: an event stored as 9 may have been at 9.9. So it is certainly before `to` only if its
    // stored time is a whole second earlier.
    if (this.#periods?.hasEventWithin(from, to - PRECISION_SECONDS)) return true;

    // No stored bucket is empty, so a bucket that lies wholly between the two times is proof too.
    return this.hasWholeBucketWithin(from, to);
  }

  private hasWholeBucketWithin(from: number, to: number): boolean {
    const data = this.#data;
    let at = 0;
    while (at < data.length && (data[at] as number) < from) at += BUCKET_LENGTH;
    return at < data.length && (data[at] as number) + this.#resolution.bucketSeconds <= to;
  }

  /** The sum has the widest buckets of any of the counters. There must be at least one. */
  static sum(counters: readonly Counter[]): Counter {
    const widest = counters.reduce((one, other) => (one.#resolution.bucketSeconds > other.#resolution.bucketSeconds ? one : other));
    const sum = new Counter(widest.#resolution);

    const buckets = counters.flatMap((counter) => counter.buckets()).sort(byTime);
    for (const { time, records, bytes } of buckets) sum.addToBucket(time, records, bytes);
    if (widest.#periods !== null) sum.#periods = ActivePeriods.union(counters.map((each) => each.activePeriods()));
    return sum;
  }

  private widenToFit(): void {
    while (this.#resolution.recordSizeAndCheckLimit(this.bucketCount)) {
      // Wider buckets would hide the gaps in the traffic, so from here on the active periods are stored separately.
      if (this.#resolution.bucketSeconds === PRECISION_SECONDS) this.#periods = this.activePeriods();
      this.#resolution = this.#resolution.wider;
      this.mergeBuckets();
    }
  }

  private get bucketCount(): number {
    return this.#data.length / BUCKET_LENGTH;
  }

  /** Merges, in place, the buckets that have the same start at the current resolution. */
  private mergeBuckets(): void {
    const data = this.#data;
    // The merged buckets overwrite the front of the array, which has already been read.
    let mergedLength = 0;
    for (let at = 0; at < data.length; at += BUCKET_LENGTH) {
      const start = this.#resolution.bucketStartOf(data[at] as number);
      const records = data[at + RECORDS] as number;
      const bytes = data[at + BYTES] as number;

      const beginsNewBucket = mergedLength === 0 || data[mergedLength - BUCKET_LENGTH] !== start;
      if (beginsNewBucket) {
        data[mergedLength] = start;
        data[mergedLength + RECORDS] = 0;
        data[mergedLength + BYTES] = 0;
        mergedLength += BUCKET_LENGTH;
      }
      this.increase(mergedLength - BUCKET_LENGTH, records, bytes);
    }
    data.length = mergedLength;
  }

  /** Returns whether a new bucket was needed. */
  private addToBucket(time: number, records: number, bytes: number): boolean {
    const data = this.#data;
    const start = this.#resolution.bucketStartOf(time);
    const next = this.indexAfter(start);
    if (next > 0 && data[next - BUCKET_LENGTH] === start) {
      this.increase(next - BUCKET_LENGTH, records, bytes);
      return false;
    }

    // A short array is copied, because growing it in place makes V8 reserve spare room. This also leaves the shared NO_POINTS empty.
    if (data.length < MAX_COPIED_LENGTH) this.#data = data.toSpliced(next, 0, start, records, bytes);
    else if (next < data.length) data.splice(next, 0, start, records, bytes);
    else data.push(start, records, bytes);
    return true;
  }

  private increase(at: number, records: number, bytes: number): void {
    (this.#data[at + RECORDS] as number) += records;
    (this.#data[at + BYTES] as number) += bytes;
  }

  /** The index of the first bucket that starts after a time; the length of the array if there is none. */
  private indexAfter(time: number): number {
    const data = this.#data;
    // Usually there is none. But a Produce counts at the time of its request, which may be long before its response.
    const hasLaterBucket = data.length > 0 && (data[data.length - BUCKET_LENGTH] as number) > time;
    if (!hasLaterBucket) return data.length;

    let low = 0;
    let high = this.bucketCount;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((data[middle * BUCKET_LENGTH] as number) > time) high = middle;
      else low = middle + 1;
    }
    return low * BUCKET_LENGTH;
  }
}

/** Where a time lies among the equal parts of a span: from 0 at its start or earlier, to `parts` at its end or later. */
function positionAmong(parts: number, time: number, start: number, end: number): number {
  return Math.max(0, Math.min(parts, ((time - start) / (end - start)) * parts));
}
