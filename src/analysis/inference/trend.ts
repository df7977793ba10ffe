import { groupBy } from '../../base/collections.ts';
import { byTime, type Point } from '../model/series.ts';

/** A shorter rise is a burst. */
export const MIN_RISE_SECONDS = 10;
/** Points within this fraction of the rise's height from its lowest or highest value count as its bottom or top. */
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
  readonly latest: Point;
}

export function heightOf({ from, peak }: Rise): number {
  return peak.value - from.value;
}

/** Whether a rise is more than the effect of interpolation, by which each of its ends can be off by `error`. */
export function exceedsError(rise: Rise, error: number): boolean {
  return heightOf(rise) > 2 * error;
}

/**
 * The rises that `find` sees in a whole series and in its windows: first those that have not ended, and of those the highest. Over hours,
 * the lowest and the highest point often have nothing to do with a rise of a few minutes.
 */
export function risesIn(points: readonly Point[], find: (points: readonly Point[]) => Rise | null = riseOf): Rise[] {
  const whole = find(points);
  const rises = whole === null ? [] : [whole];
  const latest = points.at(-1);
  if (latest === undefined || latest.time - (points[0] ?? latest).time <= WINDOW_SECONDS) return rises;
  const halves = groupBy(points, ({ time }) => Math.floor((latest.time - time) / (WINDOW_SECONDS / 2)));
  for (const [age, half] of halves) {
    const rise = find([...(halves.get(age + 1) ?? []), ...half]);
    if (rise === null) continue;
    const bottom = rise.from.value + MARGIN * heightOf(rise);
    rises.push({ ...rise, end: rise.end ?? points.find(({ time, value }) => time > rise.peak.time && value <= bottom) ?? null, latest });
  }
  return rises.sort((one, other) => Number(one.end !== null) - Number(other.end !== null) || heightOf(other) - heightOf(one));
}

/**
 * The rise to the series' highest point, if that rise was gradual. A sudden jump, as after a pause or a burst, is not a trend; in that case
 * the search continues after the jump.
 */
export function riseOf(points: readonly Point[], jumpsLeft = MAX_JUMPS): Rise | null {
  const latest = points.at(-1);
  if (latest === undefined) return null;
  const peak = points.reduce((highest, point) => (point.value > highest.value ? point : highest));
  const before = points.slice(0, points.indexOf(peak));
  const after = points.slice(before.length + 1);
  const low = before.reduce((lowest, { value }) => Math.min(lowest, value), peak.value);
  const margin = (peak.value - low) * MARGIN;
  const start = before.findLastIndex(({ value }) => value <= low + margin / 4);
  const from = before[start] ?? peak;
  const slope = before.slice(start).filter(({ value }) => value > low + margin && value < peak.value - margin);
  const lower = slope[0] ?? peak;
  const upper = slope.at(-1) ?? peak;
  const seconds = peak.time - from.time;
  if (seconds >= MIN_RISE_SECONDS && upper.time - lower.time >= seconds / 5 && upper.value - lower.value >= 2 * margin)
    return { from, peak, end: after.find(({ value }) => value <= low + margin) ?? null, latest };
  const trough = after.reduce((lowest, point) => (point.value <= lowest.value ? point : lowest), peak);
  return trough === peak || jumpsLeft === 0 ? null : riseOf(after.slice(after.indexOf(trough)), jumpsLeft - 1);
}

/**
 * Adds up several series, with a point at every time at which any of them has one. Before its first point, a series counts with its first
 * value.
 */
export function summed(series: readonly (readonly Point[])[]): Point[] {
  let sum = series.reduce((total, points) => total + (points[0]?.value ?? 0), 0);
  const steps: Point[] = [];
  for (const points of series) {
    let before = points[0]?.value ?? 0;
    for (const { time, value } of points) {
      steps.push({ time, value: value - before });
      before = value;
    }
  }
  const sums: Point[] = [];
  for (const { time, value } of steps.sort(byTime)) {
    sum += value;
    if (sums.at(-1)?.time === time) sums.pop();
    sums.push({ time, value: sum });
  }
  return sums;
}
