import { maxOf } from '../../base/collections.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { byTime, secondsOf } from './series.ts';
import { StoredGauge } from './stored-gauge.ts';
import { droppedIn, errorIn, type GaugeInterval, interpolate, type Point, secondsIn } from './thinning.ts';

/** The most points that {@link Gauge.samples} returns for one interval. */
const MAX_SAMPLES = 16;

/**
 * A value over time, such as an offset. Times are in seconds since 1970, and an interval is the time between two neighbouring points.
 *
 * Memory is limited, so values between points are interpolated: a gauge keeps one point for each time bucket, and a long one is also
 * "thinned", which drops points. A thinned gauge is still exact on its "grid", the multiples of `gridSeconds`.
 */
export class Gauge extends StoredGauge {
  get first(): Point | null {
    return this.value === null ? null : this.point(0);
  }

  /** The latest change. */
  get last(): Point | null {
    return this.value === null ? null : this.point(this.pointCount - 1);
  }

  /** The points, and interpolated ones in place of those that were dropped. Without them, a steady rise would look like a jump. */
  samples(): Point[] {
    if (!this.isThinned) return this.points();

    const samples = [this.point(0)];
    for (const interval of this.intervals()) {
      const { from, to, dropped } = interval;
      // Steps are about as long as the longest time between two dropped changes: 60 s with changes at most 10 s apart give 6 steps.
      const stepCount = dropped === null ? 1 : Math.min(MAX_SAMPLES, Math.round(secondsIn(interval) / dropped.longestSeconds));
      for (let step = 1; step < stepCount; step++) {
        const time = from.time + (secondsIn(interval) * step) / stepCount;
        samples.push({ time, value: Math.round(interpolate(from, to, time)) });
      }
      samples.push(to);
    }
    return samples;
  }

  /** The value at a time, interpolated within a widened bucket and where points were dropped; null before the first. */
  at(time: number): number | null {
    const next = this.indexAfter(time);
    if (next === 0) return null;
    if (next === this.pointCount) return this.value;

    const { from, to } = this.rampTo(next);
    return Math.floor(interpolate(from, to, time));
  }

  /**
   * Whether the value may have been constant in a period although {@link at}, which interpolates over dropped points, shows a change. That
   * is so if the period lies within one thinned interval, in which the value once stood still for at least the period's length.
   */
  mayBeUnchanged(fromTime: number, toTime: number): boolean {
    const interval = this.intervalOrNull(this.indexAfter(fromTime));
    if (!interval?.dropped) return false;

    const containsPeriod = toTime < interval.to.time;
    const stoodStillLongEnough = interval.dropped.longestSeconds >= toTime - fromTime;
    return containsPeriod && stoodStillLongEnough;
  }

  /** How far {@link at} can be off at a time, or anywhere in a period, because points were dropped. */
  maxInterpolationError(fromTime: number, toTime = fromTime): number {
    return this.isThinned ? maxOf(this.intervals(fromTime, toTime), errorIn) : 0;
  }

  /** This gauge minus another at a time, such as a log end minus a committed offset; null before both are known. */
  minus(other: Gauge, time: number): number | null {
    const value = this.at(time);
    const otherValue = other.at(time);
    if (value === null || otherValue === null) return null;

    const difference = value - otherValue;
    const maxError = this.maxInterpolationError(time) + other.maxInterpolationError(time);
    if (maxError === 0) return difference;

    // Interpolation can invent a difference: if both gauges jumped at once, but the other dropped that point, it seems to trail behind.
    // So the result is capped at the exact difference nearby, unless it exceeds that by more than interpolation can explain.
    const exactDifference = this.largerDifferenceOnGrid(other, time);
    const isRealPeak = difference > exactDifference + maxError;
    return isRealPeak ? difference : Math.min(difference, exactDifference);
  }

  /** The larger of the differences at the grid times before and after `time`. Both gauges are exact on the wider of their grids. */
  private largerDifferenceOnGrid(other: Gauge, time: number): number {
    const gridSeconds = Math.max(this.gridSeconds, other.gridSeconds);
    const before = Math.floor(time / gridSeconds) * gridSeconds;
    const after = before + gridSeconds;
    return maxOf([before, after], (gridTime) => this.keptValueAt(gridTime) - other.keptValueAt(gridTime));
  }

  /** The interval that contains {@link roseAboveAt}. */
  intervalOfRiseAbove(value: number): GaugeInterval | null {
    return this.intervalOrNull(this.indexOfLastRiseAbove(value));
  }

  /** The time at which the gauge last rose above a value; null if it isn't above that value now, or always was. */
  roseAboveAt(value: number): number | null {
    const index = this.indexOfLastRiseAbove(value);
    if (index === 0 || index === this.pointCount) return null;

    // Values are integers, so "above" means reaching `value + 1`. A gauge that went from 100 to 200 in 10 s rose above 149 after 5 s.
    const { from, to } = this.rampTo(index);
    return from.time + ((to.time - from.time) * (value + 1 - from.value)) / (to.value - from.value);
  }

  /** Merges two gauges that track the same offset, as seen by different sources. */
  joined(other: Gauge): Gauge {
    if (this.lastSeenAt === null) return other;
    if (other.lastSeenAt === null) return this;

    const [older, newer] = secondsOf(this.lastSeenAt) > secondsOf(other.lastSeenAt) ? [other, this] : [this, other];
    const points = [...older.points(), ...newer.points()].sort(byTime);
    // The result must end with the value that was seen last, even if the other gauge changed more recently.
    points.push({ time: secondsOf(newer.lastSeenAt as PacketPosition), value: newer.value as number });

    const finerResolution = this.resolution.seconds < other.resolution.seconds ? this.resolution : other.resolution;
    const merged = new Gauge(finerResolution);
    for (const { time, value } of points) {
      if (value !== merged.value) merged.storeChange(time, value);
    }
    merged.lastSeenAt = newer.lastSeenAt;

    if (this.isThinned || other.isThinned) merged.inheritThinning(this, other);
    return merged;
  }

  /** Takes over what the two sources of a merged gauge know about their dropped points. */
  private inheritThinning(one: Gauge, other: Gauge): void {
    const intervals = this.intervals().map((interval) => {
      // The merged gauge has the points of both sources, so this interval lies within one interval of each. Its middle finds that one.
      const middle = interval.from.time + secondsIn(interval) / 2;
      const sourceIntervals = [one, other].map((source) => source.intervalOrNull(source.indexAfter(middle)));
      return { ...interval, dropped: droppedIn(interval, sourceIntervals) };
    });
    this.replaceIntervals(intervals, Math.max(one.gridSeconds, other.gridSeconds), one.changes + other.changes);
  }

  /** The value of the last point up to a time, or else of the first. It is exact at the times of the grid. */
  private keptValueAt(time: number): number {
    return this.valueAt(Math.max(0, this.indexAfter(time) - 1));
  }

  /** The index from which all points are above a value. */
  private indexOfLastRiseAbove(value: number): number {
    let index = this.pointCount;
    while (index > 0 && this.valueAt(index - 1) > value) index--;
    return index;
  }

  /** The start and the end of the line along which the value is assumed to have moved from point `index - 1` to point `index`. */
  private rampTo(index: number): Pick<GaugeInterval, 'from' | 'to'> {
    const { from, to, dropped } = this.intervalEndingAt(index);
    if (dropped !== null) return { from, to };

    // No point was dropped, so the value stood still until the bucket of `to` began. With buckets of 1 s and points at 3.2 s and 9.7 s, it
    // moved between 9.0 s and 9.7 s. The finest buckets are so short that the change counts as instant.
    const startTime = this.resolution.isFinest ? to.time : Math.max(from.time, this.resolution.bucketOf(to.time));
    return { from: { time: startTime, value: from.value }, to };
  }

  private intervalOrNull(endIndex: number): GaugeInterval | null {
    return endIndex === 0 || endIndex === this.pointCount ? null : this.intervalEndingAt(endIndex);
  }
}
