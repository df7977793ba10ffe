import type { Percentiles } from '../../contract/rows.ts';

/** Latencies are rounded up to steps on a logarithmic scale. With 16 steps for each doubling, a percentile is at most 4.4 % too high. */
const STEPS_PER_DOUBLING = 16;
/** A shorter array grows by being copied. Growing it in place would make V8 reserve spare room that most histograms never use. */
const MAX_COPIED_LENGTH = 64;
/** Marks an empty histogram. It is compared by identity, and never written. */
const NO_VALUE: number[] = [];
/** Likewise marks a histogram whose only value is `#maxMicros`. In a large cluster, this saves an array for many histograms. */
const ONE_VALUE: number[] = [];

/**
 * A latency histogram that is small enough to keep for each of 100,000 pairs of client and topic. An HdrHistogram takes tens of kilobytes.
 */
export class CoarseLatency {
  /** `[step, count, step, count, …]`, sorted by step. */
  #data = NO_VALUE;
  #maxMicros = 0;

  get isEmpty(): boolean {
    return this.#data === NO_VALUE;
  }

  /** Ignores NaN, and responses recorded before their requests. */
  add(nanos: number): void {
    if (Number.isNaN(nanos) || nanos < 0) return;

    const micros = Math.round(nanos / 1000);
    if (this.#data === NO_VALUE) this.#data = ONE_VALUE;
    else this.addToStep(stepOf(micros), 1);
    // This must come last: in the state ONE_VALUE, `addToStep` reads the earlier value from `#maxMicros`.
    if (micros > this.#maxMicros) this.#maxMicros = micros;
  }

  static sum(histograms: readonly CoarseLatency[]): CoarseLatency {
    const sum = new CoarseLatency();
    for (const each of histograms) {
      const data = each.pairs();
      sum.#maxMicros = Math.max(sum.#maxMicros, each.#maxMicros);
      for (let at = 0; at < data.length; at += 2) sum.addToStep(data[at] as number, data[at + 1] as number);
    }
    return sum;
  }

  joined(other: CoarseLatency): CoarseLatency {
    return CoarseLatency.sum([this, other]);
  }

  percentiles(): Percentiles | null {
    const data = this.pairs();
    let total = 0;
    for (let at = 0; at < data.length; at += 2) total += data[at + 1] as number;
    if (total === 0) return null;

    const millisAt = (share: number) => {
      const step = stepAtRank(data, share * total);
      // A step is rounded up, but no percentile can exceed the maximum, which is exact.
      return Math.min(this.#maxMicros, microsOf(step)) / 1000;
    };
    return { p50: millisAt(0.5), p95: millisAt(0.95), p99: millisAt(0.99), max: this.#maxMicros / 1000 };
  }

  private pairs(): number[] {
    return this.#data === ONE_VALUE ? [stepOf(this.#maxMicros), 1] : this.#data;
  }

  private addToStep(step: number, count: number): void {
    if (this.#data === ONE_VALUE) this.#data = this.pairs();
    const data = this.#data;
    const at = indexOfStep(data, step);

    if (at < data.length && data[at] === step) (data[at + 1] as number) += count;
    else if (data.length < MAX_COPIED_LENGTH) this.#data = data.toSpliced(at, 0, step, count);
    else data.splice(at, 0, step, count);
  }
}

/** The step of the value with this rank, counted from the shortest latency. */
function stepAtRank(pairs: readonly number[], rank: number): number {
  let at = 0;
  let valuesSoFar = pairs[1] as number;
  while (valuesSoFar < rank) {
    at += 2;
    valuesSoFar += pairs[at + 1] as number;
  }
  return pairs[at] as number;
}

/** A binary search for the index at which a step is, or would have to be inserted. */
function indexOfStep(pairs: readonly number[], step: number): number {
  let low = 0;
  let high = pairs.length >> 1;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((pairs[2 * middle] as number) < step) low = middle + 1;
    else high = middle;
  }
  return 2 * low;
}

/** For example, 1,000 µs is in step 160, which reaches up to 2^(160/16) = 1,024 µs. `| 0` lets V8 store the step as an integer. */
function stepOf(micros: number): number {
  return Math.ceil(Math.log2(Math.max(1, micros)) * STEPS_PER_DOUBLING) | 0;
}

/** The longest latency of a step. */
function microsOf(step: number): number {
  return Math.round(2 ** (step / STEPS_PER_DOUBLING));
}
