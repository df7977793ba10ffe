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

/** A time without a change is a pause if it is at least this long: longer than a rebalance or a quick restart takes. */
export const MIN_PAUSE_SECONDS = 15;

export interface Point {
  readonly time: number;
  readonly value: number;
}

/** What is known of the changes that were dropped between two points. */
export interface Dropped {
  /** The longest time from one change to the next. */
  readonly longestSeconds: number;
  /** The total length of the pauses. */
  readonly pausedSeconds: number;
  /** No dropped value was further than this from the straight line between the two points. */
  readonly deviation: number;
}

/** Two neighbouring points of a gauge. */
export interface GaugeInterval {
  readonly from: Point;
  readonly to: Point;
  /** Null if the value did not change in between. */
  readonly dropped: Dropped | null;
}

/** The value at a time on the straight line between two points, which is level before the first and after the second. */
export function interpolate(from: Point, to: Point, time: number): number {
  if (time >= to.time) return to.value;
  if (time <= from.time) return from.value;
  return from.value + ((to.value - from.value) * (time - from.time)) / (to.time - from.time);
}

export function secondsIn({ from, to }: GaugeInterval): number {
  return to.time - from.time;
}

export function longestUnchangedSeconds(interval: GaugeInterval): number {
  return interval.dropped?.longestSeconds ?? secondsIn(interval);
}

/** How far an interpolated value can be from the true one, which moves in steps. */
export function errorIn(interval: GaugeInterval): number {
  const { from, to, dropped } = interval;
  if (dropped === null) return 0;

  const changeInLongestStep = (Math.abs(to.value - from.value) * dropped.longestSeconds) / secondsIn(interval);
  return dropped.deviation + changeInLongestStep;
}

/** Joins intervals until about a quarter of the capacity is free. The grid is `gridSeconds` wide, or doubled as often as needed. */
export function thin(
  intervals: readonly GaugeInterval[],
  capacity: number,
  gridSeconds: number,
): { intervals: GaugeInterval[]; gridSeconds: number } {
  const quarter = Math.floor(capacity / 4);
  let cellSeconds = gridSeconds;
  while (intervals.filter((interval) => crossesGrid(interval, cellSeconds)).length >= quarter) cellSeconds *= 2;

  // `isKept` has a flag for each point. Interval `at` leads from point `at` to point `at + 1`, so the last point is added separately.
  const isKept = intervals.map((interval, at) => {
    const isAmongLatest = at > intervals.length - quarter;
    return at === 0 || isAmongLatest || crossesGrid(interval, cellSeconds);
  });
  isKept.push(true);

  // Keep both ends of the longest times without a change.
  const unchangedSeconds = intervals.map((interval) => (interval.dropped === null ? secondsIn(interval) : 0));
  const pauseCount = Math.max(1, Math.floor(capacity / 16));
  for (const at of indexesOfLargest(unchangedSeconds, pauseCount)) {
    isKept[at] = true;
    isKept[at + 1] = true;
  }

  // Keep the points that interpolation would miss by most.
  for (const at of indexesOfLargest(significances(intervals, isKept), Math.floor(capacity / 8))) isKept[at] = true;

  return { intervals: rangesBetween(isKept).map(([start, end]) => join(intervals, start, end)), gridSeconds: cellSeconds };
}

/** Whether an interval begins with the last point of a cell of the time grid. */
function crossesGrid({ from, to }: GaugeInterval, cellSeconds: number): boolean {
  return Math.floor(from.time / cellSeconds) < Math.floor(to.time / cellSeconds);
}

/** The indexes of the `count` largest values. Only values above 0 count. */
function indexesOfLargest(values: readonly number[], count: number): number[] {
  const indexes: number[] = [];
  for (let at = 0; at < values.length; at++) if ((values[at] as number) > 0) indexes.push(at);
  return indexes.sort((one, other) => (values[other] as number) - (values[one] as number)).slice(0, count);
}

/** The indexes of each kept point and the next. */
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
function significances(intervals: readonly GaugeInterval[], isKept: readonly boolean[]): number[] {
  const distances = intervals.map(() => 0);

  /** Rates the points between two indexes, and returns their highest rating. */
  const split = (start: number, end: number): number => {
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
    if (furthest === start) return 0;

    // The points on both sides were measured from this one, so it must be kept whenever one of them is.
    const significance = Math.max(largestDistance, split(start, furthest), split(furthest, end));
    distances[furthest] = significance;
    return significance;
  };

  for (const [start, end] of rangesBetween(isKept)) split(start, end);
  return distances;
}

function distanceFromLine(from: Point, to: Point, { time, value }: Point): number {
  return Math.abs(value - interpolate(from, to, time));
}

/** One interval from point `start` to point `end`, with a summary of the points in between. */
function join(intervals: readonly GaugeInterval[], start: number, end: number): GaugeInterval {
  if (end === start + 1) return intervals[start] as GaugeInterval;
  const { from } = intervals[start] as GaugeInterval;
  const { to } = intervals[end - 1] as GaugeInterval;

  let longestSeconds = 0;
  let pausedSeconds = 0;
  let deviation = 0;
  for (let at = start; at < end; at++) {
    const part = intervals[at] as GaugeInterval;
    const distance = Math.max(distanceFromLine(from, to, part.from), distanceFromLine(from, to, part.to));
    longestSeconds = Math.max(longestSeconds, longestUnchangedSeconds(part));
    pausedSeconds += pausedSecondsIn(part);
    deviation = Math.max(deviation, distance + (part.dropped?.deviation ?? 0));
  }
  return { from, to, dropped: { longestSeconds, pausedSeconds, deviation } };
}

function pausedSecondsIn(interval: GaugeInterval): number {
  if (interval.dropped !== null) return interval.dropped.pausedSeconds;
  const seconds = secondsIn(interval);
  return seconds >= MIN_PAUSE_SECONDS ? seconds : 0;
}

/**
 * Estimates what was dropped in an interval of a merged gauge. `sources` are the intervals of the original gauges that contain it. The one
 * with the most frequent changes is scaled down to the interval.
 */
export function droppedIn(part: GaugeInterval, sources: readonly (GaugeInterval | null)[]): Dropped | null {
  let best: Dropped | null = null;
  for (const source of sources) {
    // A source without a change says nothing: its client may just not have asked.
    if (!source?.dropped) continue;
    if (best !== null && best.longestSeconds < source.dropped.longestSeconds) continue;

    best = {
      longestSeconds: Math.min(source.dropped.longestSeconds, secondsIn(part)),
      pausedSeconds: (source.dropped.pausedSeconds * secondsIn(part)) / secondsIn(source),
      deviation: Math.min(source.dropped.deviation, Math.abs(part.to.value - part.from.value)),
    };
  }
  return best;
}
