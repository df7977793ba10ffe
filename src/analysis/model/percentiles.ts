import type { Percentiles } from '../../contract/rows.ts';

/** Histogram steps for each doubling of the time, as a power of two. This gives a precision of 0.1 %. */
const STEP_BITS = 10;
const STEPS = 1 << STEP_BITS;
const FINEST_NANOS = 512;
const HIGHEST_NANOS = 24 * 3600 * 1e9;
const BUFFERED_STEPS = 512;
/** A list of this many steps takes about as much memory as a histogram's pages. */
const MAX_SPARSE_VALUES = 4096;
const NANOS_PER_MICRO = 1e3;

/**
 * Percentiles of durations in at most 120 kB, with the steps and ranks of HdrHistogram (`hdr_histogram.c`). Node's own histogram isn't
 * available in browsers, and takes several times as long to record a value.
 */
export class TimeHistogram {
  /** The counts of the steps, in one array for each doubling. Most doublings are never used, and have none. */
  readonly #pages: (Uint32Array | undefined)[] = [];
  /** Steps that are yet to be counted. Counting them together lets the processor overlap their cache misses. */
  readonly #buffer: number[] = [];
  #bufferLength = 0;
  #total = 0;
  #max = 0;

  /** Ignores NaN (a packet without a time) and negative durations (captures in the wrong order). */
  record(nanos: number, count = 1): void {
    if (Number.isNaN(nanos) || nanos < 0) return;

    const isBuffered = count === 1 && this.#total >= BUFFERED_STEPS;
    if (isBuffered) this.#buffer[this.#bufferLength++] = stepOf(nanos);
    else this.#count(stepOf(nanos), count);
    if (this.#bufferLength === BUFFERED_STEPS) this.#flushBuffer();

    this.#total += count;
    if (nanos > this.#max) this.#max = nanos;
  }

  include(other: TimeHistogram): void {
    other.#flushBuffer();
    for (const [index, page] of other.#pages.entries()) {
      if (page === undefined) continue;
      for (let at = 0; at < STEPS; at++) this.#count(index * STEPS + at, page[at] as number);
    }
    this.#total += other.#total;
    this.#max = Math.max(this.#max, other.#max);
  }

  #flushBuffer(): void {
    for (let i = 0; i < this.#bufferLength; i++) this.#count(this.#buffer[i] as number, 1);
    this.#bufferLength = 0;
  }

  #count(step: number, count: number): void {
    const page = this.#pages[step >> STEP_BITS] ?? this.#addPage(step >> STEP_BITS);
    (page[step & (STEPS - 1)] as number) += count;
  }

  #addPage(index: number): Uint32Array {
    this.#pages[index] = new Uint32Array(STEPS);
    return this.#pages[index];
  }

  /** Null where nothing was recorded. */
  percentiles(): Percentiles | null {
    if (this.#total === 0) return null;
    this.#flushBuffer();

    const at = (share: number) => {
      const rank = Math.round(share * this.#total);
      const endOfStepNanos = startOf(this.#stepAfter(rank)) - 1;
      return millis(Math.min(endOfStepNanos, this.#max));
    };
    return { p50: at(0.5), p95: at(0.95), p99: at(0.99), max: millis(this.#max) };
  }

  /** The step that follows the one with the value of this rank. */
  #stepAfter(rank: number): number {
    let step = 0;
    let valuesSoFar = 0;
    while (valuesSoFar < rank) {
      const page = this.#pages[step >> STEP_BITS];
      if (page === undefined) {
        step += STEPS;
      } else {
        valuesSoFar += page[step % STEPS] as number;
        step++;
      }
    }
    return step;
  }
}

/** A {@link TimeHistogram} that takes little memory while it has few values, for where there are many histograms. */
export class SparseTimeHistogram {
  /** The step of each value, until there are too many. */
  #steps: number[] = [];
  #dense: TimeHistogram | null = null;
  #max = 0;

  record(nanos: number): void {
    if (Number.isNaN(nanos) || nanos < 0) return;
    if (nanos > this.#max) this.#max = nanos;

    if (this.#dense !== null) {
      this.#dense.record(nanos);
    } else {
      this.#steps.push(stepOf(nanos));
      if (this.#steps.length > MAX_SPARSE_VALUES) this.#makeDense();
    }
  }

  include(other: SparseTimeHistogram): void {
    if (other.#dense !== null) other.#addTo(this.#dense ?? this.#makeDense());
    for (const step of other.#steps) this.record(startOf(step));
    this.#max = Math.max(this.#max, other.#max);
  }

  /** The percentiles that one {@link TimeHistogram} of all their values has. */
  static percentilesOf(histograms: readonly SparseTimeHistogram[]): Percentiles | null {
    const sum = new TimeHistogram();
    for (const each of histograms) each.#addTo(sum);
    return sum.percentiles();
  }

  #makeDense(): TimeHistogram {
    const dense = new TimeHistogram();
    this.#addTo(dense);
    this.#steps = [];
    this.#dense = dense;
    return dense;
  }

  #addTo(sum: TimeHistogram): void {
    for (const step of this.#steps) sum.record(startOf(step));
    // A count of 0 passes on the exact maximum without adding a value.
    sum.record(this.#max, 0);
    if (this.#dense !== null) sum.include(this.#dense);
  }
}

/** The step of a duration. The first `2 * STEPS` steps are `FINEST_NANOS` wide. After them, the width doubles every `STEPS` steps. */
function stepOf(nanos: number): number {
  const units = Math.min(nanos, HIGHEST_NANOS) / FINEST_NANOS;
  const doublings = 32 - Math.clz32(units / (2 * STEPS));
  return doublings * STEPS + ((units / (1 << doublings)) | 0);
}

/** The shortest duration of a step, in nanoseconds. */
function startOf(step: number): number {
  const doublings = Math.max(0, (step >> STEP_BITS) - 1);
  return (step - doublings * STEPS) * (1 << doublings) * FINEST_NANOS;
}

function millis(nanos: number): number {
  return Math.round(nanos / NANOS_PER_MICRO) / 1e3;
}

/** Whether a percentile is at the end of a histogram, whose last step also counts all longer times. */
export function isOffScale(millis: number): boolean {
  return millis * 1e6 >= startOf(stepOf(HIGHEST_NANOS) - 1);
}
