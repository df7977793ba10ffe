// A gauge (gauge.ts) stores a value over time, such as an offset, as one point for each change. This file chooses the points that it keeps
// when it has too many. It divides the gauge's capacity like this:
//
//   1/4  the latest points, so that the end of a long capture is as exact as a short capture
//   1/4  the last point in each cell of a time grid that all gauges share, so that two gauges can be subtracted
//   1/8  both ends of the longest times without a change
//   1/8  the points that interpolation would miss by most, such as the start and the peak of a backlog
//   1/4  free, for new points
//
// A point that is kept is exact, and summarises those that were dropped before it. So a reader always knows what it may have missed.
//
// The points are given as the intervals between them: interval `i` leads from point `i` to point `i + 1`.

import { distanceFromLine, type GaugeInterval, joinIntervals, secondsIn } from './gauge-intervals.ts';

/** Joins intervals until about a quarter of the capacity is free. The grid is `gridSeconds` wide, or doubled as often as needed. */
export function thin(
  intervals: readonly GaugeInterval[],
  capacity: number,
  gridSeconds: number,
): { intervals: GaugeInterval[]; gridSeconds: number } {
  const quarter = Math.floor(capacity / 4);
  let cellSeconds = gridSeconds;
  // Widen the grid until its points fit into their quarter of the capacity.
  while (intervals.filter((interval) => crossesGrid(interval, cellSeconds)).length >= quarter) cellSeconds *= 2;

  // One flag for each point: first the start of each interval, and then the end of the last one.
  const isKept = intervals.map((interval, point) => {
    const isAmongLatest = point > intervals.length - quarter;
    return point === 0 || isAmongLatest || crossesGrid(interval, cellSeconds);
  });
  isKept.push(true);

  const eighth = Math.floor(capacity / 8);
  keepLongestStandstills(isKept, intervals, eighth);
  const ratings = ratePoints(intervals, isKept);
  for (const point of indexesOfLargest(ratings, eighth)) isKept[point] = true;

  return { intervals: rangesBetween(isKept).map(([start, end]) => joinIntervals(intervals, start, end)), gridSeconds: cellSeconds };
}

/** Whether an interval begins with the last point of a cell of the time grid. */
function crossesGrid({ from, to }: GaugeInterval, cellSeconds: number): boolean {
  return Math.floor(from.time / cellSeconds) < Math.floor(to.time / cellSeconds);
}

/** Keeps both ends of the longest times without a change: as many as fit into `pointCount`, but at least one. */
function keepLongestStandstills(isKept: boolean[], intervals: readonly GaugeInterval[], pointCount: number): void {
  const standstillSeconds = intervals.map((interval) => {
    const hasDroppedChanges = interval.dropped !== null;
    return hasDroppedChanges ? 0 : secondsIn(interval);
  });
  const standstillCount = Math.max(1, Math.floor(pointCount / 2));
  for (const at of indexesOfLargest(standstillSeconds, standstillCount)) {
    isKept[at] = true;
    isKept[at + 1] = true;
  }
}

/** The indexes of the `count` largest values. Only values above 0 count. */
function indexesOfLargest(values: readonly number[], count: number): number[] {
  const indexes: number[] = [];
  for (let at = 0; at < values.length; at++) if ((values[at] as number) > 0) indexes.push(at);
  return indexes.sort((one, other) => (values[other] as number) - (values[one] as number)).slice(0, count);
}

/** The pairs of neighbouring kept points. If 0, 3 and 4 are kept, those are `[0, 3]` and `[3, 4]`. */
function rangesBetween(isKept: readonly boolean[]): [start: number, end: number][] {
  const ranges: [number, number][] = [];
  for (let start = 0, end = 1; end < isKept.length; end++) {
    if (!isKept[end]) continue;
    ranges.push([start, end]);
    start = end;
  }
  return ranges;
}

/**
 * Rates the points that aren't kept yet, with the Ramer-Douglas-Peucker algorithm. It draws a line between two kept points, rates the point
 * furthest from that line by its distance, and repeats this on both sides of that point.
 */
function ratePoints(intervals: readonly GaugeInterval[], isKept: readonly boolean[]): number[] {
  const ratings = intervals.map(() => 0);

  /** Rates the points between two indexes, and returns their highest rating. */
  const rateBetween = (start: number, end: number): number => {
    const { from } = intervals[start] as GaugeInterval;
    const { to } = intervals[end - 1] as GaugeInterval;
    let furthest = start;
    let largestDistance = 0;
    for (let at = start + 1; at < end; at++) {
      const distance = distanceFromLine(from, to, (intervals[at] as GaugeInterval).from);
      if (distance <= largestDistance) continue;
      furthest = at;
      largestDistance = distance;
    }
    const areAllOnLine = furthest === start;
    if (areAllOnLine) return 0;

    // `furthest` gets the highest rating in the range, because the other ratings assume that it is kept: their lines end there.
    const rating = Math.max(largestDistance, rateBetween(start, furthest), rateBetween(furthest, end));
    ratings[furthest] = rating;
    return rating;
  };

  for (const [start, end] of rangesBetween(isKept)) rateBetween(start, end);
  return ratings;
}
