// What the two kinds of time series, Counter and Gauge, have in common: they lower their resolution to limit memory.

import { MAX_SERIES_POINTS } from '../../limits.ts';

/** The initial width of a time bucket. Widths are powers of two, so the buckets of all series line up. */
const FINEST_SECONDS = 1 / 256;
/**
 * Rules need times to this precision. So instead of widening its buckets further, a gauge drops its least important points. A counter does
 * widen them, but then stores its pauses separately.
 */
export const PRECISION_SECONDS = 1;
/** A series with more points than this widens its buckets. */
const MOST_POINTS = 512;
/** A series with up to this many points never widens its buckets. One with fewer doesn't count against the shared budget. */
const FEWEST_POINTS = 4;
/** The range of {@link Resolution.capacity}. The least has room for the first and the last point, one pause, and new points. */
const MIN_CAPACITY = 6;
const MAX_CAPACITY = 1024;
/** A series may store one pause for this many points of its capacity. */
const POINTS_PER_PAUSE = 64;
/** A shorter array is copied to grow. `push` would make V8 reserve room for 16 more elements, which most series never use. */
export const MAX_COPIED_LENGTH = 16;
/** Shared by all empty series, and never written. */
export const NO_POINTS: number[] = [];

/**
 * A bucket width. A resolution and the wider ones derived from it share a budget of {@link MAX_SERIES_POINTS} among all their series that
 * have more than a few points.
 */
export class Resolution {
  readonly seconds: number;
  /** The number of series that share the budget. */
  readonly #shared: { series: number };
  #wider: Resolution | null = null;

  constructor(seconds = FINEST_SECONDS, shared = { series: 0 }) {
    this.seconds = seconds;
    this.#shared = shared;
  }

  get isFinest(): boolean {
    return this.seconds === FINEST_SECONDS;
  }

  get wider(): Resolution {
    this.#wider ??= new Resolution(2 * this.seconds, this.#shared);
    return this.#wider;
  }

  /** The number of points beyond which a gauge is thinned. */
  get capacity(): number {
    return Math.max(MIN_CAPACITY, Math.min(MAX_CAPACITY, Math.floor(MAX_SERIES_POINTS / this.#shared.series)));
  }

  /** How many pauses may be stored beside a series. */
  get maxPauses(): number {
    return Math.ceil(this.capacity / POINTS_PER_PAUSE);
  }

  /** The start of the bucket of a time. */
  bucketOf(time: number): number {
    return Math.floor(time / this.seconds) * this.seconds;
  }

  /** Call this when a series has grown to this many points. Returns whether it must widen its buckets. */
  isExceeded(points: number): boolean {
    const joinsBudget = points === FEWEST_POINTS && this.isFinest;
    if (joinsBudget) this.#shared.series++;

    if (points <= FEWEST_POINTS) return false;
    return points > MOST_POINTS || points * this.#shared.series > MAX_SERIES_POINTS;
  }
}
