// A gauge (gauge.ts) stores a value over time, such as an offset, as one point for each change. When it has too many points, it drops
// some. The interval between two remaining points then summarises what was dropped in it.

/** A standstill (a time without a change) is a pause if it is at least this long: longer than a rebalance or a quick restart takes. */
export const MIN_PAUSE_SECONDS = 15;

export interface Point {
  readonly time: number;
  readonly value: number;
}

/** What is known of the changes that were dropped between two points. */
export interface Dropped {
  /** The longest standstill. */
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

  const changeInLongestStandstill = (Math.abs(to.value - from.value) * dropped.longestSeconds) / secondsIn(interval);
  return dropped.deviation + changeInLongestStandstill;
}

export function distanceFromLine(from: Point, to: Point, { time, value }: Point): number {
  return Math.abs(value - interpolate(from, to, time));
}

/** Joins the intervals at the indexes `[start, end)` into one, with a summary of the points in between. */
export function joinIntervals(intervals: readonly GaugeInterval[], start: number, end: number): GaugeInterval {
  if (end === start + 1) return intervals[start] as GaugeInterval;
  const { from } = intervals[start] as GaugeInterval;
  const { to } = intervals[end - 1] as GaugeInterval;

  let longestSeconds = 0;
  let pausedSeconds = 0;
  let deviation = 0;
  for (let at = start; at < end; at++) {
    const part = intervals[at] as GaugeInterval;
    longestSeconds = Math.max(longestSeconds, longestUnchangedSeconds(part));
    pausedSeconds += pausedSecondsIn(part);
    deviation = Math.max(deviation, maxDistanceFromLine(from, to, part));
  }
  return { from, to, dropped: { longestSeconds, pausedSeconds, deviation } };
}

/** How far any point of `part`, even a dropped one, can be from the line between `from` and `to`. */
function maxDistanceFromLine(from: Point, to: Point, part: GaugeInterval): number {
  const distanceOfEnds = Math.max(distanceFromLine(from, to, part.from), distanceFromLine(from, to, part.to));
  return distanceOfEnds + (part.dropped?.deviation ?? 0);
}

function pausedSecondsIn(interval: GaugeInterval): number {
  if (interval.dropped !== null) return interval.dropped.pausedSeconds;
  const seconds = secondsIn(interval);
  return seconds >= MIN_PAUSE_SECONDS ? seconds : 0;
}

/**
 * Estimates what was dropped in an interval after gauges of the same offset were merged. The merged gauge has the points of all originals,
 * so its interval `part` lies within one interval of each original. Those intervals are the `sources`.
 *
 * Sources with shorter standstills are preferred. The result is null if no source dropped anything.
 */
export function droppedIn(part: GaugeInterval, sources: readonly (GaugeInterval | null)[]): Dropped | null {
  let estimate: Dropped | null = null;
  for (const source of sources) {
    // A source without dropped changes doesn't prove that the offset stood still: perhaps no request asked for the offset in that time.
    if (!source?.dropped) continue;
    if (estimate !== null && source.dropped.longestSeconds > estimate.longestSeconds) continue;

    estimate = scaleToPart(source.dropped, secondsIn(source), part);
  }
  return estimate;
}

/**
 * Narrows the summary of a whole interval down to a part of it.
 *
 * For example, if `part` covers 20 s of the whole 100 s and rises by 50, it gets a fifth of the paused time. It can't have stood still for
 * more than 20 s, and an offset that only rises can't have been more than 50 from the line.
 */
function scaleToPart(whole: Dropped, wholeSeconds: number, part: GaugeInterval): Dropped {
  return {
    longestSeconds: Math.min(whole.longestSeconds, secondsIn(part)),
    pausedSeconds: (whole.pausedSeconds * secondsIn(part)) / wholeSeconds,
    deviation: Math.min(whole.deviation, Math.abs(part.to.value - part.from.value)),
  };
}
