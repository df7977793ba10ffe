import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { PointList } from './point-list.ts';
import { PRECISION_SECONDS, type Resolution } from './resolution.ts';
import { secondsOf } from './series.ts';
import { type Dropped, type GaugeInterval, thin } from './thinning.ts';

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
 * Stores a value over time, such as an offset. Times are in seconds since 1970. An interval lies between two neighbouring points.
 *
 * A gauge stores a point for its first value, and for the last change in each time bucket. When it has too many points, it first widens its
 * buckets, up to {@link PRECISION_SECONDS}. After that it is thinned: it drops its least important points (thinning.ts).
 *
 * Methods use `private`, because a #method adds a word of memory to each of several 100,000 instances.
 */
export abstract class StoredGauge extends PointList {
  /** When the value was last seen; null if it never was. */
  lastSeenAt: PacketPosition | null = null;
  #value: number | null = null;
  #thinning: Thinning | null = null;
  #resolution: Resolution;

  constructor(resolution: Resolution) {
    super();
    this.#resolution = resolution;
  }

  get value(): number | null {
    return this.#value;
  }

  protected get resolution(): Resolution {
    return this.#resolution;
  }

  protected get isThinned(): boolean {
    return this.#thinning !== null;
  }

  protected get gridSeconds(): number {
    return this.#thinning?.gridSeconds ?? PRECISION_SECONDS;
  }

  /** How often the value changed, counting once for each bucket. */
  get changes(): number {
    return Math.max(0, this.pointCount - 1) + (this.#thinning?.droppedPoints ?? 0);
  }

  set(at: PacketPosition, value: number): void {
    this.lastSeenAt = at;
    if (value === this.value) return;

    const isNewPoint = this.storeChange(secondsOf(at), value);
    if (!isNewPoint) return;
    this.widenToFit();
    if (this.#resolution.seconds === PRECISION_SECONDS) this.thinToFit();
  }

  /** Adds a point, or replaces the last change if that is in the same bucket. Returns whether a point was added. */
  protected storeChange(time: number, value: number): boolean {
    this.#value = value;
    const lastIndex = this.pointCount - 1;
    const lastTime = this.pointCount === 0 ? time : this.timeAt(lastIndex);
    // The points must stay in order even if a change is reported late.
    const pointTime = Math.max(time, lastTime);

    const hasEarlierChange = lastIndex > 0;
    const bucketStart = this.#resolution.bucketOf(pointTime);
    const replacesLastChange = hasEarlierChange && lastTime >= bucketStart;
    if (replacesLastChange) {
      this.overwritePoint(lastIndex, pointTime, value);
      return false;
    }

    this.appendPoint(pointTime, value);
    return true;
  }

  private widenToFit(): void {
    while (this.#resolution.seconds < PRECISION_SECONDS && this.#resolution.recordSizeAndCheckLimit(this.pointCount)) {
      this.#resolution = this.#resolution.wider;
      this.keepLastChangeOfEachBucket();
    }
  }

  /** Compacts the points in place. Point 0 is the first value and not a change, so it always stays. */
  private keepLastChangeOfEachBucket(): void {
    let lastKept = 1;
    for (let index = 2; index < this.pointCount; index++) {
      const bucketStart = this.#resolution.bucketOf(this.timeAt(index));
      const isInNewBucket = bucketStart > this.timeAt(lastKept);
      if (isInNewBucket) lastKept++;
      this.overwritePoint(lastKept, this.timeAt(index), this.valueAt(index));
    }
    this.truncatePoints(lastKept + 1);
  }

  private thinToFit(): void {
    const { capacity } = this.#resolution;
    if (this.pointCount <= capacity) return;
    const { intervals, gridSeconds } = thin(this.intervals(), capacity, this.gridSeconds);
    this.replaceIntervals(intervals, gridSeconds, this.changes);
  }

  /** Replaces all points but the first with the ends of `intervals`. `changes` is the number of all changes, kept or dropped. */
  protected replaceIntervals(intervals: readonly GaugeInterval[], gridSeconds: number, changes: number): void {
    this.replaceLaterPoints(intervals);

    const droppedNumbers: number[] = [];
    for (const { dropped } of intervals) {
      droppedNumbers.push(dropped?.longestSeconds ?? 0, dropped?.pausedSeconds ?? 0, dropped?.deviation ?? 0);
    }

    // The array is copied to free the spare room that `push` has reserved.
    this.#thinning = { gridSeconds, droppedPoints: changes - intervals.length, dropped: droppedNumbers.slice() };
  }

  /** All intervals, or those that overlap a period. */
  intervals(fromTime = Number.NEGATIVE_INFINITY, toTime = Number.POSITIVE_INFINITY): GaugeInterval[] {
    const intervals: GaugeInterval[] = [];
    const firstIndex = Math.max(1, this.indexAfter(fromTime));
    for (let index = firstIndex; index < this.pointCount && this.timeAt(index - 1) < toTime; index++)
      intervals.push(this.intervalEndingAt(index));
    return intervals;
  }

  protected intervalEndingAt(index: number): GaugeInterval {
    return { from: this.point(index - 1), to: this.point(index), dropped: this.droppedBefore(index) };
  }

  /** What was dropped between a point and the previous one; null if nothing was. */
  private droppedBefore(index: number): Dropped | null {
    if (this.#thinning === null) return null;

    const { dropped } = this.#thinning;
    const at = 3 * (index - 1);
    if (at >= dropped.length || dropped[at] === 0) return null;
    return { longestSeconds: dropped[at] as number, pausedSeconds: dropped[at + 1] as number, deviation: dropped[at + 2] as number };
  }
}
