// A lag rises with each write and falls at each commit, often several times within one interval of the time axis. If it is 0, 151 and 77 in
// turn, the chart must show 151, and not the value at the interval's end. Times are seconds since 1970.

import type { Values } from '../../../wording/report.ts';
import { type CommittedOffset, lagOverTime } from '../../entities/consumers/offsets.ts';
import type { PartitionWithoutCommit } from '../../inference/consumers/group-partitions.ts';
import type { Point } from '../../model/statistics/gauge-intervals.ts';
import { lagsAt } from '../shared/consumers/lag-window.ts';
import type { Axis } from './axis.ts';
import type { ReportContext } from './context.ts';

/** A monitoring tool asks for the log ends and for the committed offsets within this time. */
const POLL_SECONDS = 1;

/** The highest total lag in each interval of the axis; null where it is unknown. */
export function peakLags(
  context: ReportContext,
  offsets: readonly CommittedOffset[],
  withoutCommit: readonly PartitionWithoutCommit[],
): Values {
  const { model, axis } = context;
  const ends = axis.edges.slice(1);
  const atEnds = lagsAt(model, offsets, withoutCommit, ends);
  const currentAtEnds = context.withoutStaleValues(atEnds);

  // The points only say where to look. `lagsAt` leaves out the part of a lag that a missed commit may have cleared, up to its last time.
  const peaks = highestPerInterval(axis, measuredLags(offsets));
  const peakTimes = ends.map((end, index) => peaks[index]?.time ?? end);
  const atPeaks = lagsAt(model, offsets, withoutCommit, [...peakTimes, ...ends.slice(-1)]);

  return atEnds.map((atEnd, index) => {
    if (atEnd === null) return null;

    const atPeak = atPeaks[index] ?? 0;
    const isStale = currentAtEnds[index] === null && atPeak <= atEnd;
    return isStale ? null : Math.max(currentAtEnds[index - 1] ?? 0, atPeak, atEnd);
  });
}

/**
 * The total lag at each change. If only a monitoring tool shows the committed offsets, a new log end meets the committed offset of the
 * previous poll for a moment. The group never had that lag.
 */
function measuredLags(offsets: readonly CommittedOffset[]): Point[] {
  const points = lagOverTime(offsets);
  const isPolled = offsets.some(({ lastCommit, committed }) => lastCommit === null && committed.changes > 0);
  if (!isPolled) return points;

  return points.filter(({ time }, index) => (points[index + 1]?.time ?? Number.POSITIVE_INFINITY) - time >= POLL_SECONDS);
}

/** `points` are in order of time. Of those before the axis, only the last counts, since its value holds at the start. */
function highestPerInterval(axis: Axis, points: readonly Point[]): (Point | null)[] {
  const start = axis.edges[0] ?? 0;
  const end = axis.edges.at(-1) ?? 0;
  const peaks = axis.map((): Point | null => null);

  const atStart = points.findLast(({ time }) => time < start);
  if (atStart !== undefined) peaks[0] = { time: start, value: atStart.value };

  for (const point of points.filter(({ time }) => time >= start && time <= end)) {
    const index = axis.indexOf(point.time);
    if (point.value >= (peaks[index]?.value ?? 0)) peaks[index] = point;
  }
  return peaks;
}
