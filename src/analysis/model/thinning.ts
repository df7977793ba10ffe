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

/**
 * Estimates how far an interpolated value can be from the true one. `deviation` covers the dropped points themselves. Between two of them
 * the true value stands still while the line moves on, which adds to the error. For example, a line that rises by 100 in 50 s gains 20
 * during a standstill of 10 s. With a deviation of 5, the error is 25.
 */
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
  // Widen the grid until its points fit into their quarter of the capacity.
  while (intervals.filter((interval) => crossesGrid(interval, cellSeconds)).length >= quarter) cellSeconds *= 2;

  // `isKept` has a flag for each point. Interval `at` leads from point `at` to point `at + 1`, so the last point is added separately.
  const isKept = intervals.map((interval, at) => {
    const isAmongLatest = at > intervals.length - quarter;
    return at === 0 || isAmongLatest || crossesGrid(interval, cellSeconds);
  });
  isKept.push(true);

  // Keep both ends of the longest times without a change. Each takes two points, so `capacity / 16` of them fill their eighth.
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
    if (furthest === start) return 0;

    // A point is rated at least as high as the points on both sides of it. Their ratings were measured from lines that end at this point,
    // and so are valid only if this point is kept too.
    const significance = Math.max(largestDistance, rateBetween(start, furthest), rateBetween(furthest, end));
    ratings[furthest] = significance;
    return significance;
  };

  for (const [start, end] of rangesBetween(isKept)) rateBetween(start, end);
  return ratings;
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
    // Points that were dropped earlier are within the part's deviation of the part's own line, and that line is within `distance` of the
    // new line.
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
 * Estimates what was dropped in `part`, an interval of a gauge that was merged from several gauges of the same offset. `sources` has, for
 * each original gauge, the interval that contains `part`. The source with the lowest `longestSeconds` observed the offset most closely, and
 * is scaled down to `part`.
 *
 * For example, if `part` covers 20 s of a source's 100 s and rises by 50, it gets a fifth of the paused time. It can't have stood still for
 * more than 20 s, and an offset that only rises can't have been more than 50 from the line.
 */
export function droppedIn(part: GaugeInterval, sources: readonly (GaugeInterval | null)[]): Dropped | null {
  let best: Dropped | null = null;
  for (const source of sources) {
    // A source without dropped changes doesn't prove that the offset stood still: perhaps no request asked for the offset in that time.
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
