import { groupBy } from '../../base/collections.ts';
import { byTime } from '../model/series.ts';
import type { Point } from '../model/thinning.ts';

/** A shorter rise is a burst. */
export const MIN_RISE_SECONDS = 10;
/**
 * Values within this fraction of a rise's height from its lowest or highest value count as its bottom or top. In a rise from 0 to 100, the
 * bottom is up to 10, the top is from 90 on, and the points in between are the slope. All fractions in this file are heuristics.
 */
const MARGIN = 0.1;
/** How many sudden jumps are skipped at most. The limit keeps the search linear. */
const MAX_JUMPS = 3;
/** A longer series is also searched in windows of this length, which overlap by half. */
const WINDOW_SECONDS = 1200;

/** A sustained rise of a time series. */
export interface Rise {
  readonly from: Point;
  readonly peak: Point;
  /** The first point at which the series was back at the bottom; null if it never was. */
  readonly end: Point | null;
  /** The last point of the whole series. */
  readonly latest: Point;
}

export function heightOf({ from, peak }: Rise): number {
  return peak.value - from.value;
}

/** Whether a rise is more than the effect of interpolation, by which each of its ends can be off by `error`. */
export function exceedsInterpolationError(rise: Rise, error: number): boolean {
  return heightOf(rise) > 2 * error;
}

/**
 * The rises that `findRise` sees in a whole series and in its windows. Windows are needed because, over hours, the lowest and the highest point
 * often have nothing to do with a rise of a few minutes. Rises that have not ended come first, and higher ones before lower ones.
 */
export function risesIn(points: readonly Point[], findRise: (points: readonly Point[]) => Rise | null = riseOf): Rise[] {
  const overallRise = findRise(points);
  const rises = overallRise === null ? [] : [overallRise];

  const first = points[0];
  const latest = points.at(-1);
  if (first === undefined || latest === undefined || latest.time - first.time <= WINDOW_SECONDS) return rises;

  for (const window of overlappingWindows(points, latest)) {
    const rise = findRise(window);
    if (rise !== null) rises.push({ ...rise, end: rise.end ?? endAfterWindow(rise, points), latest });
  }

  rises.sort((one, other) => heightOf(other) - heightOf(one));
  return [...rises.filter(({ end }) => end === null), ...rises.filter(({ end }) => end !== null)];
}

/** Cuts a series into half windows, which are numbered back from its latest point, and joins each with the one before it. */
function overlappingWindows(points: readonly Point[], latest: Point): Point[][] {
  const halves = groupBy(points, ({ time }) => Math.floor((latest.time - time) / (WINDOW_SECONDS / 2)));
  return Array.from(halves, ([age, half]) => [...(halves.get(age + 1) ?? []), ...half]);
}

/** A rise that has not ended within its window may end later in the whole series. */
function endAfterWindow(rise: Rise, points: readonly Point[]): Point | null {
  const bottom = rise.from.value + MARGIN * heightOf(rise);
  return points.find(({ time, value }) => time > rise.peak.time && value <= bottom) ?? null;
}

/**
 * The rise to the series' highest point, if that rise was gradual. A sudden jump, as after a pause or a burst, is not a trend; in that case
 * the search continues after the jump.
 */
export function riseOf(points: readonly Point[], jumpsLeft = MAX_JUMPS): Rise | null {
  const latest = points.at(-1);
  if (latest === undefined) return null;

  const peak = points.reduce((highest, point) => (point.value > highest.value ? point : highest));
  const beforePeak = points.slice(0, points.indexOf(peak));
  const afterPeak = points.slice(beforePeak.length + 1);
  const lowestValue = beforePeak.reduce((lowest, { value }) => Math.min(lowest, value), peak.value);
  const margin = (peak.value - lowestValue) * MARGIN;
  const bottom = lowestValue + margin;
  const top = peak.value - margin;

  // The rise starts at the last point within a quarter of the margin from the lowest value, so that a flat stretch before the rise doesn't
  // count. If the peak is the first point, there is no such point, and the rise lasts 0 s.
  const startIndex = beforePeak.findLastIndex(({ value }) => value <= lowestValue + margin / 4);
  const from = beforePeak[startIndex] ?? peak;
  const riseSeconds = peak.time - from.time;
  const slope = beforePeak.slice(startIndex).filter(({ value }) => value > bottom && value < top);
  if (riseSeconds >= MIN_RISE_SECONDS && isGradual(slope, riseSeconds, margin)) {
    return { from, peak, end: afterPeak.find(({ value }) => value <= bottom) ?? null, latest };
  }

  // The peak was a jump, so search again from the lowest point after it.
  const trough = afterPeak.reduce((lowest, point) => (point.value <= lowest.value ? point : lowest), peak);
  if (trough === peak || jumpsLeft === 0) return null;
  return riseOf(afterPeak.slice(afterPeak.indexOf(trough)), jumpsLeft - 1);
}

/**
 * `slope` has the points between the bottom and the top of a rise. A jump has hardly any such points. In a gradual rise, they cover at
 * least a fifth of the duration and a fifth of the height (two margins).
 */
function isGradual(slope: readonly Point[], riseSeconds: number, margin: number): boolean {
  const first = slope[0];
  const last = slope.at(-1);
  if (first === undefined || last === undefined) return false;
  return last.time - first.time >= riseSeconds / 5 && last.value - first.value >= 2 * margin;
}

/**
 * Adds up several series, with a point at every time at which any of them has one. Before its first point, a series counts with its first
 * value.
 */
export function sumOfSeries(series: readonly (readonly Point[])[]): Point[] {
  const deltas: Point[] = [];
  for (const points of series) {
    let previousValue = points[0]?.value ?? 0;
    for (const { time, value } of points) {
      deltas.push({ time, value: value - previousValue });
      previousValue = value;
    }
  }

  let sum = series.reduce((total, points) => total + (points[0]?.value ?? 0), 0);
  const sums: Point[] = [];
  for (const { time, value } of deltas.sort(byTime)) {
    sum += value;
    if (sums.at(-1)?.time === time) sums.pop();
    sums.push({ time, value: sum });
  }
  return sums;
}
