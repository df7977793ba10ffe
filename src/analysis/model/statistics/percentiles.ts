// These histograms count durations in buckets, called "steps", which widen with the duration. The counts are stored in "pages" of steps.

import type { Percentiles } from '../../../contract/rows.ts';
import { indexInPage, pageOf, STEPS_PER_PAGE, startNanosOf, stepOf } from './histogram-steps.ts';

const BUFFER_SIZE = 512;
/** A histogram with fewer values spends no memory on a buffer. */
const MIN_VALUES_FOR_BUFFER = BUFFER_SIZE;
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

    const isBuffered = count === 1 && this.#total >= MIN_VALUES_FOR_BUFFER;
    if (isBuffered) this.#buffer[this.#bufferLength++] = stepOf(nanos);
    else this.#count(stepOf(nanos), count);
    if (this.#bufferLength === BUFFER_SIZE) this.#flushBuffer();

    this.#total += count;
    if (nanos > this.#maxNanos) this.#maxNanos = nanos;
  }

  /** Passes on the exact maximum of values that were rounded to steps before they were recorded. */
  raiseMaximum(nanos: number): void {
    this.#maxNanos = Math.max(this.#maxNanos, nanos);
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
    const page = this.#pages[pageOf(step)] ?? this.#addPage(pageOf(step));
    (page[indexInPage(step)] as number) += count;
  }

  #addPage(index: number): Uint32Array {
    this.#pages[index] = new Uint32Array(STEPS_PER_PAGE);
    return this.#pages[index];
  }

  /** Null where nothing was recorded. */
  percentiles(): Percentiles | null {
    if (this.#total === 0) return null;
    this.#flushBuffer();

    const percentile = (share: number) => {
      const rank = Math.round(share * this.#total);
      return millis(Math.min(this.#upperBoundNanos(rank), this.#maxNanos));
    };
    return { p50: percentile(0.5), p95: percentile(0.95), p99: percentile(0.99), max: millis(this.#maxNanos) };
  }

  /** The last nanosecond of the step that holds the `rank`-th smallest value. */
  #upperBoundNanos(rank: number): number {
    let nextStep = 0;
    let valuesSoFar = 0;
    while (valuesSoFar < rank) {
      const page = this.#pages[pageOf(nextStep)];
      if (page === undefined) {
        nextStep += STEPS_PER_PAGE;
      } else {
        valuesSoFar += page[indexInPage(nextStep)] as number;
        nextStep++;
      }
    }
    return startNanosOf(nextStep) - 1;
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
    if (other.#dense === null) {
      for (const step of other.#steps) this.record(startNanosOf(step));
    } else {
      const ownDense = this.#dense ?? this.#makeDense();
      other.#addTo(ownDense);
    }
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
    for (const step of this.#steps) sum.record(startNanosOf(step));
    sum.raiseMaximum(this.#maxNanos);
    if (this.#dense !== null) sum.include(this.#dense);
  }
}

function millis(nanos: number): number {
  return Math.round(nanos / NANOS_PER_MICRO) / 1e3;
}
