import { maxOf } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { type Dropped, droppedIn, errorIn, type GaugeInterval, interpolate, type Point, secondsIn } from './gauge-intervals.ts';
import { MAX_COPIED_LENGTH, NO_POINTS, PRECISION_SECONDS, type Resolution } from './resolution.ts';
import { byTime, secondsAt, secondsOf } from './series.ts';
import { thin } from './thinning.ts';

/** The most points that {@link Gauge.samples} returns for one interval. */
const MAX_SAMPLES = 16;
/** How many numbers {@link Thinning.dropped} has for each interval. */
const NUMBERS_PER_INTERVAL = 3;

/** What a gauge stores about the points that it has dropped. */
interface Thinning {
  /**
   * The "grid" is the multiples of this time. The last point before each of them was kept, so the value is exact at those times. The width
   * is a power of two, so the times of a wider grid are also on every finer one.
   */
  readonly gridSeconds: number;
  readonly droppedPoints: number;
  /**
   * A {@link Dropped} for each interval, flattened to three numbers to save memory: `longestSeconds` (the longest time between two
   * changes), `pausedSeconds` and `deviation`. They are 0 if nothing was dropped. Intervals added since the last thinning have no entry.
   */
  readonly dropped: readonly number[];
}

/**
 * A value over time, such as an offset. Times are in seconds since 1970, and an interval is the time between two neighbouring points.
 *
 * A gauge stores a point for its first value, and for the last change in each time bucket. When it has too many points, it first widens its
 * buckets, up to {@link PRECISION_SECONDS}. After that it is thinned: it drops its least important points (thinning.ts), and interpolates.
 *
 * Methods use `private`, because a #method adds a word of memory to each of several 100,000 instances.
 */
export class Gauge {
  /** When the value was last seen; null if it never was. */
  lastSeenAt: PacketPosition | null = null;
  #value: number | null = null;
  /** The points in order of time, as `[time, value, time, value, …]`. */
  #data = NO_POINTS;
  #thinning: Thinning | null = null;
  #resolution: Resolution;

  constructor(resolution: Resolution) {
    this.#resolution = resolution;
  }

  get value(): number | null {
    return this.#value;
  }

  get first(): Point | null {
    return this.value === null ? null : this.point(0);
  }

  /** The latest change. */
  get last(): Point | null {
    return this.value === null ? null : this.point(this.pointCount - 1);
  }

  /** How often the value changed, counting once for each bucket. */
  get changes(): number {
    return Math.max(0, this.pointCount - 1) + (this.#thinning?.droppedPoints ?? 0);
  }

  set(at: PacketPosition, value: number): void {
    this.lastSeenAt = at;
    if (value !== this.value) this.addPoint(secondsOf(at), value);
  }

  /**
   * Like {@link set}, for a value that also changes between its measurements, such as a lag. If the previous value was measured repeatedly,
   * its last measurement gets a point too, since a rise begins only there.
   */
  setMeasurement(at: PacketPosition, value: number): void {
    const previous = this.value;
    if (previous !== null && previous !== value) {
      const lastSeenTime = secondsAt(this.lastSeenAt);
      if (lastSeenTime - this.timeAt(this.pointCount - 1) >= PRECISION_SECONDS) this.addPoint(lastSeenTime, previous);
    }
    this.set(at, value);
  }

  private addPoint(time: number, value: number): void {
    const isNewPoint = this.storeChange(time, value);
    if (!isNewPoint) return;
    this.widenToFit();
    const hasWidestBuckets = this.#resolution.bucketSeconds === PRECISION_SECONDS;
    if (hasWidestBuckets) this.thinToFit();
  }

  points(): Point[] {
    const points: Point[] = [];
    for (let index = 0; index < this.pointCount; index++) points.push(this.point(index));
    return points;
  }

  /** All intervals, or those that overlap a period. */
  intervals(fromTime = Number.NEGATIVE_INFINITY, toTime = Number.POSITIVE_INFINITY): GaugeInterval[] {
    const intervals: GaugeInterval[] = [];
    const firstIndex = Math.max(1, this.indexAfter(fromTime));
    for (let index = firstIndex; index < this.pointCount && this.timeAt(index - 1) < toTime; index++)
      intervals.push(this.intervalEndingAt(index));
    return intervals;
  }

  /** The points, and interpolated ones in place of those that were dropped. Without them, a steady rise would look like a jump. */
  samples(): Point[] {
    if (this.#thinning === null) return this.points();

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

    const { from, to } = this.changeLeadingTo(next);
    return Math.floor(interpolate(from, to, time));
  }

  /**
   * Whether the value may have been constant in a period although {@link at}, which interpolates over dropped points, shows a change. That
   * is so if the period lies within one thinned interval, in which the value once stood still for at least the period's length.
   */
  mayBeUnchanged(fromTime: number, toTime: number): boolean {
    const interval = this.intervalOrNull(this.indexAfter(fromTime));
    if (!interval?.dropped) return false;
    return interval.to.time > toTime && interval.dropped.longestSeconds >= toTime - fromTime;
  }

  /** How far {@link at} can be off at a time, or anywhere in a period, because points were dropped. */
  maxInterpolationError(fromTime: number, toTime = fromTime): number {
    return this.#thinning === null ? 0 : maxOf(this.intervals(fromTime, toTime), errorIn);
  }

  /** This gauge minus another at a time, such as a log end minus a committed offset; null before both are known. */
  minus(other: Gauge, time: number): number | null {
    const value = this.at(time);
    const otherValue = other.at(time);
    if (value === null || otherValue === null) return null;

    const difference = value - otherValue;
    const maxError = this.maxInterpolationError(time) + other.maxInterpolationError(time);
    if (maxError === 0) return difference;

    // Interpolation can invent a difference: if both gauges jumped at once, but the other gauge dropped that point, it seems to lag.
    // So the exact difference nearby caps the result, unless the excess is too large to be an interpolation error.
    const cap = this.exactDifferenceNear(other, time);
    const isRealPeak = difference > cap + maxError;
    return isRealPeak ? difference : Math.min(difference, cap);
  }

  /** The larger of the differences at the grid times before and after `time`, where both gauges are exact. At least 0. */
  private exactDifferenceNear(other: Gauge, time: number): number {
    const gridSeconds = Math.max(this.gridSeconds, other.gridSeconds);
    const before = Math.floor(time / gridSeconds) * gridSeconds;
    const after = before + gridSeconds;
    return maxOf([before, after], (gridTime) => this.keptValueAt(gridTime) - other.keptValueAt(gridTime));
  }

  /** The interval that contains {@link roseAboveAt}. */
  intervalOfRiseAbove(value: number): GaugeInterval | null {
    return this.intervalOrNull(this.indexAbove(value));
  }

  /** The time at which the gauge last rose above a value; null if it isn't above that value now, or always was. */
  roseAboveAt(value: number): number | null {
    const index = this.indexAbove(value);
    if (index === 0 || index === this.pointCount) return null;

    // Values are integers, so "above" means reaching `value + 1`. A gauge that went from 100 to 200 in 10 s rose above 149 after 5 s.
    const { from, to } = this.changeLeadingTo(index);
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
    return this.merged(other, points, newer.lastSeenAt);
  }

  /** This gauge with some of the points of another one that tracks the same offset. `points` are in order of time. */
  withPointsOf(other: Gauge, points: readonly Point[]): Gauge {
    const lastAdded = points.at(-1);
    if (lastAdded === undefined) return this;
    if (this.value === null && points.length === other.pointCount) return other;

    const endsWithOther = lastAdded.time === other.last?.time && lastAdded.time > secondsAt(this.lastSeenAt);
    const lastSeenAt = endsWithOther ? other.lastSeenAt : (this.lastSeenAt ?? other.lastSeenAt);
    return this.merged(other, [...this.points(), ...points].sort(byTime), lastSeenAt);
  }

  private merged(other: Gauge, points: readonly Point[], lastSeenAt: PacketPosition | null): Gauge {
    const finerResolution = this.#resolution.bucketSeconds < other.#resolution.bucketSeconds ? this.#resolution : other.#resolution;
    const merged = new Gauge(finerResolution);
    for (const { time, value } of points) {
      if (value !== merged.value) merged.storeChange(time, value);
    }
    merged.lastSeenAt = lastSeenAt;

    if (this.#thinning !== null || other.#thinning !== null) merged.inheritThinning(this, other);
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

  private get gridSeconds(): number {
    return this.#thinning?.gridSeconds ?? PRECISION_SECONDS;
  }

  /** The value of the last point up to a time, or else of the first. It is exact at the times of the grid. */
  private keptValueAt(time: number): number {
    return this.valueAt(Math.max(0, this.indexAfter(time) - 1));
  }

  private thinToFit(): void {
    const { capacity } = this.#resolution;
    if (this.pointCount <= capacity) return;
    const { intervals, gridSeconds } = thin(this.intervals(), capacity, this.gridSeconds);
    this.replaceIntervals(intervals, gridSeconds, this.changes);
  }

  /** Replaces all points but the first with the ends of `intervals`. `changes` is the number of all changes, kept or dropped. */
  private replaceIntervals(intervals: readonly GaugeInterval[], gridSeconds: number, changes: number): void {
    const data = this.#data.slice(0, 2);
    const droppedNumbers: number[] = [];
    for (const { to, dropped } of intervals) {
      data.push(to.time, to.value);
      droppedNumbers.push(dropped?.longestSeconds ?? 0, dropped?.pausedSeconds ?? 0, dropped?.deviation ?? 0);
    }

    // The arrays are copied to free the spare room that `push` has reserved.
    this.#data = data.slice();
    this.#thinning = { gridSeconds, droppedPoints: changes - intervals.length, dropped: droppedNumbers.slice() };
  }

  /** Reports the gauge's size to the budget of points that the series share, and doubles the bucket width while it has too many. */
  private widenToFit(): void {
    while (this.#resolution.bucketSeconds < PRECISION_SECONDS) {
      const hasTooManyPoints = this.#resolution.recordSizeAndCheckLimit(this.pointCount);
      if (!hasTooManyPoints) return;

      this.#resolution = this.#resolution.wider;
      this.keepLastChangeOfEachBucket();
    }
  }

  /** Compacts the points in place. Point 0 is the first value and not a change, so it always stays. */
  private keepLastChangeOfEachBucket(): void {
    let lastKept = 1;
    for (let index = 2; index < this.pointCount; index++) {
      const isInNewBucket = this.#resolution.bucketStartOf(this.timeAt(index)) > this.timeAt(lastKept);
      if (isInNewBucket) lastKept++;
      this.overwritePoint(lastKept, this.timeAt(index), this.valueAt(index));
    }
    this.#data.length = 2 * (lastKept + 1);
  }

  /** Adds a point, or replaces the last change if that is in the same bucket. Returns whether a point was added. */
  private storeChange(time: number, value: number): boolean {
    this.#value = value;
    const lastIndex = this.pointCount - 1;
    const lastTime = lastIndex < 0 ? time : this.timeAt(lastIndex);
    // The points must stay in order even if a change is reported late.
    const pointTime = Math.max(time, lastTime);

    const hasEarlierChange = lastIndex > 0;
    const replacesLastChange = hasEarlierChange && lastTime >= this.#resolution.bucketStartOf(pointTime);
    if (replacesLastChange) {
      this.overwritePoint(lastIndex, pointTime, value);
      return false;
    }

    // A short array is copied, because `push` would reserve spare room that most gauges never use.
    const data = this.#data;
    if (data.length < MAX_COPIED_LENGTH) this.#data = data.toSpliced(data.length, 0, pointTime, value);
    else data.push(pointTime, value);
    return true;
  }

  /** The index of the first point after a time; the number of points if there is none. */
  private indexAfter(time: number): number {
    let low = 0;
    let high = this.pointCount;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.timeAt(middle) <= time) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The index from which all points are above a value. */
  private indexAbove(value: number): number {
    let index = this.pointCount;
    while (index > 0 && this.valueAt(index - 1) > value) index--;
    return index;
  }

  /** The start and the end of the line along which the value is assumed to have moved from point `index - 1` to point `index`. */
  private changeLeadingTo(index: number): Pick<GaugeInterval, 'from' | 'to'> {
    const { from, to, dropped } = this.intervalEndingAt(index);
    if (dropped !== null) return { from, to };

    // No point was dropped, so the value stood still until the bucket of `to` began. With buckets of 1 s and points at 3.2 s and 9.7 s, it
    // moved between 9.0 s and 9.7 s. The finest buckets are so short that the change counts as instant.
    const startTime = this.#resolution.isFinest ? to.time : Math.max(from.time, this.#resolution.bucketStartOf(to.time));
    return { from: { time: startTime, value: from.value }, to };
  }

  private intervalOrNull(endIndex: number): GaugeInterval | null {
    return endIndex === 0 || endIndex === this.pointCount ? null : this.intervalEndingAt(endIndex);
  }

  private intervalEndingAt(index: number): GaugeInterval {
    return { from: this.point(index - 1), to: this.point(index), dropped: this.droppedBefore(index) };
  }

  /** What was dropped between a point and the previous one; null if nothing was. */
  private droppedBefore(index: number): Dropped | null {
    if (this.#thinning === null) return null;

    const { dropped } = this.#thinning;
    const at = NUMBERS_PER_INTERVAL * (index - 1);
    if (at >= dropped.length || dropped[at] === 0) return null;
    return { longestSeconds: dropped[at] as number, pausedSeconds: dropped[at + 1] as number, deviation: dropped[at + 2] as number };
  }

  private get pointCount(): number {
    return this.#data.length / 2;
  }

  private point(index: number): Point {
    return { time: this.timeAt(index), value: this.valueAt(index) };
  }

  private timeAt(index: number): number {
    return this.#data[2 * index] as number;
  }

  private valueAt(index: number): number {
    return this.#data[2 * index + 1] as number;
  }

  private overwritePoint(index: number, time: number, value: number): void {
    this.#data[2 * index] = time;
    this.#data[2 * index + 1] = value;
  }
}
