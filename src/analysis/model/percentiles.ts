// These histograms count durations in buckets, called "steps". Steps widen with the duration, and are stored in "pages" of 1024:
//
//   page 0   steps    0-1023   512 ns wide   from 0
//   page 1   steps 1024-2047   512 ns wide   from 0.52 ms
//   page 2   steps 2048-3071  1024 ns wide   from 1.05 ms
//   page 3   steps 3072-4095  2048 ns wide   from 2.10 ms, and so on
//
// So `step >> STEP_BITS` is the page of a step, and the low bits are its index in that page.

import type { Percentiles } from '../../contract/rows.ts';

/** With 2^10 steps for each doubling of the duration, the precision is 0.1 %. */
const STEP_BITS = 10;
const STEPS_PER_PAGE = 1 << STEP_BITS;
const FINEST_NANOS = 512;
const HIGHEST_NANOS = 24 * 3600 * 1e9;
const BUFFER_SIZE = 512;
/** A list of this many steps takes about as much memory as a histogram's pages. */
const MAX_SPARSE_VALUES = 4096;
const NANOS_PER_MICRO = 1e3;

/**
 * Percentiles of durations in at most 120 kB, with the steps and ranks of HdrHistogram (`hdr_histogram.c`). Node's own histogram isn't
 * available in browsers, and takes several times as long to record a value.
 */
export class TimeHistogram {
  /** The count of each step, by page. A page is allocated when it is first used, which most never are. */
  readonly #pages: (Uint32Array | undefined)[] = [];
  /** Steps that are yet to be counted. Counting them together lets the processor overlap their cache misses. */
  readonly #buffer: number[] = [];
  #bufferLength = 0;
  #total = 0;
  #maxNanos = 0;

  /** Ignores NaN (a packet without a time) and negative durations (captures in the wrong order). */
  record(nanos: number, count = 1): void {
    if (Number.isNaN(nanos) || nanos < 0) return;

    // A slot of the buffer stands for exactly one value. The first values bypass the buffer, so a histogram with few values spends no
    // memory on it.
    const isBuffered = count === 1 && this.#total >= BUFFER_SIZE;
    if (isBuffered) this.#buffer[this.#bufferLength++] = stepOf(nanos);
    else this.#count(stepOf(nanos), count);
    if (this.#bufferLength === BUFFER_SIZE) this.#flushBuffer();

    this.#total += count;
    if (nanos > this.#maxNanos) this.#maxNanos = nanos;
  }

  include(other: TimeHistogram): void {
    other.#flushBuffer();
    for (const [index, page] of other.#pages.entries()) {
      if (page === undefined) continue;
      for (let at = 0; at < STEPS_PER_PAGE; at++) this.#count(index * STEPS_PER_PAGE + at, page[at] as number);
    }
    this.#total += other.#total;
    this.#maxNanos = Math.max(this.#maxNanos, other.#maxNanos);
  }

  #flushBuffer(): void {
    for (let i = 0; i < this.#bufferLength; i++) this.#count(this.#buffer[i] as number, 1);
    this.#bufferLength = 0;
  }

  #count(step: number, count: number): void {
    const page = this.#pages[step >> STEP_BITS] ?? this.#addPage(step >> STEP_BITS);
    (page[step & (STEPS_PER_PAGE - 1)] as number) += count;
  }

  #addPage(index: number): Uint32Array {
    this.#pages[index] = new Uint32Array(STEPS_PER_PAGE);
    return this.#pages[index];
  }

  /** Null where nothing was recorded. */
  percentiles(): Percentiles | null {
    if (this.#total === 0) return null;
    this.#flushBuffer();

    // A percentile is the last nanosecond of the step that holds its value, but no more than the longest recorded duration.
    const percentile = (share: number) => {
      const rank = Math.round(share * this.#total);
      const endOfStepNanos = startOf(this.#stepAfter(rank)) - 1;
      return millis(Math.min(endOfStepNanos, this.#maxNanos));
    };
    return { p50: percentile(0.5), p95: percentile(0.95), p99: percentile(0.99), max: millis(this.#maxNanos) };
  }

  /** Finds the step that holds the `rank`-th smallest value, and returns the next step. */
  #stepAfter(rank: number): number {
    let step = 0;
    let valuesSoFar = 0;
    while (valuesSoFar < rank) {
      const page = this.#pages[step >> STEP_BITS];
      if (page === undefined) {
        step += STEPS_PER_PAGE;
      } else {
        valuesSoFar += page[step % STEPS_PER_PAGE] as number;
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
  #maxNanos = 0;

  record(nanos: number): void {
    if (Number.isNaN(nanos) || nanos < 0) return;
    if (nanos > this.#maxNanos) this.#maxNanos = nanos;

    if (this.#dense !== null) {
      this.#dense.record(nanos);
    } else {
      this.#steps.push(stepOf(nanos));
      if (this.#steps.length > MAX_SPARSE_VALUES) this.#makeDense();
    }
  }

  include(other: SparseTimeHistogram): void {
    // The values of `other` are either all in `#dense` or all in `#steps`, so only one of the next two lines adds any.
    if (other.#dense !== null) other.#addTo(this.#dense ?? this.#makeDense());
    for (const step of other.#steps) this.record(startOf(step));
    this.#maxNanos = Math.max(this.#maxNanos, other.#maxNanos);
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
    sum.record(this.#maxNanos, 0);
    if (this.#dense !== null) sum.include(this.#dense);
  }
}

/**
 * The step of a duration. For example, 2.56 ms are 5000 units of 512 ns. Two halvings bring that below 2048, to 1250. So the step width has
 * doubled twice, and the step is 2 * 1024 + 1250 = 3298.
 */
function stepOf(nanos: number): number {
  const units = Math.min(nanos, HIGHEST_NANOS) / FINEST_NANOS;
  // `32 - clz32(x)` is the number of bits in the integer part of x, and `| 0` rounds down.
  const doublings = 32 - Math.clz32(units / (2 * STEPS_PER_PAGE));
  return doublings * STEPS_PER_PAGE + ((units / (1 << doublings)) | 0);
}

/** The shortest duration of a step, in nanoseconds: the inverse of {@link stepOf}. The width first doubles on page 2, hence the `- 1`. */
function startOf(step: number): number {
  const doublings = Math.max(0, (step >> STEP_BITS) - 1);
  return (step - doublings * STEPS_PER_PAGE) * (1 << doublings) * FINEST_NANOS;
}

function millis(nanos: number): number {
  return Math.round(nanos / NANOS_PER_MICRO) / 1e3;
}

/**
 * Whether a percentile is in the last two steps, at about 24 hours. Longer durations count as 24 hours, so the true value may be higher.
 */
export function isOffScale(millis: number): boolean {
  return millis * 1e6 >= startOf(stepOf(HIGHEST_NANOS) - 1);
}
