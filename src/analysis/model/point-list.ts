import { MAX_COPIED_LENGTH, NO_POINTS } from './resolution.ts';
import type { GaugeInterval, Point } from './thinning.ts';

/** Points in order of time, stored in one flat array to save memory. */
export abstract class PointList {
  /** The points in order of time, as `[time, value, time, value, …]`. */
  #data = NO_POINTS;

  points(): Point[] {
    const points: Point[] = [];
    for (let index = 0; index < this.pointCount; index++) points.push(this.point(index));
    return points;
  }

  protected get pointCount(): number {
    return this.#data.length / 2;
  }

  protected point(index: number): Point {
    return { time: this.timeAt(index), value: this.valueAt(index) };
  }

  protected timeAt(index: number): number {
    return this.#data[2 * index] as number;
  }

  protected valueAt(index: number): number {
    return this.#data[2 * index + 1] as number;
  }

  /** The index of the first point after a time; the number of points if there is none. */
  protected indexAfter(time: number): number {
    let low = 0;
    let high = this.pointCount;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.timeAt(middle) <= time) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  protected overwritePoint(index: number, time: number, value: number): void {
    this.#data[2 * index] = time;
    this.#data[2 * index + 1] = value;
  }

  protected appendPoint(time: number, value: number): void {
    // A short array is copied, because `push` reserves spare room that most lists never use.
    const data = this.#data;
    if (data.length < MAX_COPIED_LENGTH) this.#data = data.toSpliced(data.length, 0, time, value);
    else data.push(time, value);
  }

  protected truncatePoints(count: number): void {
    this.#data.length = 2 * count;
  }

  /** Keeps the first point, and replaces the others with the ends of `intervals`. */
  protected replaceLaterPoints(intervals: readonly GaugeInterval[]): void {
    const data = this.#data.slice(0, 2);
    for (const { to } of intervals) data.push(to.time, to.value);
    // The copy frees the spare room that `push` has reserved.
    this.#data = data.slice();
  }
}
