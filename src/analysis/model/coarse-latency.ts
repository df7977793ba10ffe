import type { Percentiles } from '../../contract/rows.ts';

/** So that a percentile is at most 4.4 % too high. */
const STEPS_PER_DOUBLING = 16;
/** Shorter arrays are copied to grow, because V8 would reserve room that most flows never use. */
const EXACT_LENGTH = 64;
/** Shared by all histograms without a value, and by those whose only value is their maximum. In a wide cluster, that is many flows. */
const NO_VALUE: number[] = [];
const ONE_VALUE: number[] = [];

/** A histogram of latencies small enough for each of 100,000 flows: an HdrHistogram takes tens of kilobytes. */
export class CoarseLatency {
  /** Pairs of a step and its count, sorted by step. */
  #data = NO_VALUE;
  #maxMicros = 0;

  get isEmpty(): boolean {
    return this.#data === NO_VALUE;
  }

  /** Ignores NaN, and responses recorded before their requests. */
  add(nanos: number): void {
    if (!(nanos >= 0)) return;
    const micros = Math.round(nanos / 1000);
    if (this.#data === NO_VALUE) this.#data = ONE_VALUE;
    else this.count(stepOf(micros), 1);
    if (micros > this.#maxMicros) this.#maxMicros = micros;
  }

  static sum(histograms: readonly CoarseLatency[]): CoarseLatency {
    const sum = new CoarseLatency();
    for (const each of histograms) {
      const data = each.pairs();
      sum.#maxMicros = Math.max(sum.#maxMicros, each.#maxMicros);
      for (let at = 0; at < data.length; at += 2) sum.count(data[at] as number, data[at + 1] as number);
    }
    return sum;
  }

  joined(other: CoarseLatency): CoarseLatency {
    return CoarseLatency.sum([this, other]);
  }

  percentiles(): Percentiles | null {
    const data = this.pairs();
    const total = data.reduce((sum, count, at) => (at % 2 === 1 ? sum + count : sum), 0);
    const millis = (share: number) => {
      let at = 0;
      for (let below = data[1] as number; below < share * total; below += data[at + 1] as number) at += 2;
      return Math.min(this.#maxMicros, Math.round(2 ** ((data[at] as number) / STEPS_PER_DOUBLING))) / 1000;
    };
    return total === 0 ? null : { p50: millis(0.5), p95: millis(0.95), p99: millis(0.99), max: this.#maxMicros / 1000 };
  }

  private pairs(): number[] {
    return this.#data === ONE_VALUE ? [stepOf(this.#maxMicros), 1] : this.#data;
  }

  private count(step: number, count: number): void {
    if (this.#data === ONE_VALUE) this.#data = this.pairs();
    const data = this.#data;
    let at = 0;
    for (let end = data.length; at < end; ) {
      const middle = 2 * ((at + end) >> 2);
      if ((data[middle] as number) < step) at = middle + 2;
      else end = middle;
    }
    if (at < data.length && data[at] === step) (data[at + 1] as number) += count;
    else if (data.length < EXACT_LENGTH) this.#data = data.toSpliced(at, 0, step, count);
    else data.splice(at, 0, step, count);
  }
}

function stepOf(micros: number): number {
  return Math.ceil(Math.log2(micros || 1) * STEPS_PER_DOUBLING) | 0;
}
