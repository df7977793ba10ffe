import { byTime, type Point } from '../model/series.ts';

/** A shorter rise is a burst. */
export const MIN_RISE_SECONDS = 10;
/** Within this part of its height, a series is at the foot or at the top of a rise. */
const MARGIN = 0.1;
/** Keeps the search linear. */
const MAX_JUMPS = 3;

/** A lasting rise of a series. */
export interface Rise {
  readonly from: Point;
  readonly peak: Point;
  /** Where it was back at the foot; null if it never was. */
  readonly end: Point | null;
  readonly latest: Point;
}

/** The rise to the highest point, if it was gradual. A jump, as after a pause or a burst, is no trend, and a later rise is looked for. */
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
  const [lower = peak, upper = peak] = [slope[0], slope.at(-1)];
  const seconds = peak.time - from.time;
  if (seconds >= MIN_RISE_SECONDS && upper.time - lower.time >= seconds / 5 && upper.value - lower.value >= 2 * margin)
    return { from, peak, end: after.find(({ value }) => value <= low + margin) ?? null, latest };
  const trough = after.reduce((lowest, point) => (point.value <= lowest.value ? point : lowest), peak);
  return trough === peak || jumpsLeft === 0 ? null : riseOf(after.slice(after.indexOf(trough)), jumpsLeft - 1);
}

/** The sum of series, at each of their points. Before its first point a series counts with its first value. */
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
