// A time series is a Counter (records and bytes over time) or a Gauge (a value over time, such as an offset). It stores at most one point
// for each time bucket, and limits its memory in two stages:
//
// 1. When it has too many points, it doubles the width of its buckets, which merges neighbouring points.
// 2. At a width of PRECISION_SECONDS, a gauge stops widening, and is "thinned" instead: it drops its least important points. A counter goes
//    on widening. Wide buckets would hide its "pauses", the periods without traffic, so it stores some of those separately.

import { MAX_SERIES_POINTS } from '../../../limits.ts';

/** The initial width of a time bucket. Widths are powers of two, so the buckets of all series line up. */
const FINEST_SECONDS = 1 / 256;
/** The precision to which the rules that diagnose problems need times. */
export const PRECISION_SECONDS = 1;
/** In stage 1, a series with more points than this always widens its buckets. */
const MAX_POINTS_BEFORE_WIDENING = 512;
/** A series gets a share of the budget, MAX_SERIES_POINTS, when it reaches this many points. It may always keep that many. */
const GUARANTEED_POINTS = 4;
/** The range of {@link Resolution.capacity}. Six points are a gauge's first and last point, both ends of one pause, and two new points. */
const MIN_CAPACITY = 6;
const MAX_CAPACITY = 1024;
/** A series may store one pause for this many points of its capacity. */
const POINTS_PER_PAUSE = 64;
/**
 * A series whose array is shorter than this grows by copying the array. `push` would make V8 reserve room for 16 more elements, which most
 * series never use.
 */
export const MAX_COPIED_LENGTH = 16;
/** Shared by all empty series, and never written. */
export const NO_POINTS: number[] = [];

/**
 * A bucket width. A resolution and the wider ones derived from it share a budget of {@link MAX_SERIES_POINTS} among all their series that
 * have more than a few points.
 */
export class Resolution {
  readonly bucketSeconds: number;
  /** The number of series that share the budget. */
  readonly #shared: { seriesCount: number };
  #wider: Resolution | null = null;

  constructor(seconds = FINEST_SECONDS, shared = { seriesCount: 0 }) {
    this.bucketSeconds = seconds;
    this.#shared = shared;
  }

  get isFinest(): boolean {
    return this.bucketSeconds === FINEST_SECONDS;
  }

  get wider(): Resolution {
    this.#wider ??= new Resolution(2 * this.bucketSeconds, this.#shared);
    return this.#wider;
  }

  /** The number of points beyond which a gauge is thinned: an equal share of the budget, such as 524 points for each of 1000 series. */
  get capacity(): number {
    const equalShare = Math.floor(MAX_SERIES_POINTS / this.#shared.seriesCount);
    return Math.max(MIN_CAPACITY, Math.min(MAX_CAPACITY, equalShare));
  }

  /** How many pauses may be stored beside a series. */
  get maxPauses(): number {
    return Math.ceil(this.capacity / POINTS_PER_PAUSE);
  }

  /** The start of the bucket of a time. */
  bucketStartOf(time: number): number {
    return Math.floor(time / this.bucketSeconds) * this.bucketSeconds;
  }

  /**
   * Records that a series has grown to this many points, and returns whether it must widen its buckets. Call this once for each new point,
   * and again after each widening.
   */
  recordSizeAndCheckLimit(points: number): boolean {
    if (points < GUARANTEED_POINTS) return false;
    if (points === GUARANTEED_POINTS) {
      // A series with wider buckets was already counted, when it first grew to this size.
      if (this.isFinest) this.#shared.seriesCount++;
      return false;
    }

    const exceedsEqualShare = points * this.#shared.seriesCount > MAX_SERIES_POINTS;
    return points > MAX_POINTS_BEFORE_WIDENING || exceedsEqualShare;
  }
}
