// Finds the periods between capture files in which traffic went uncaptured. The files are then separate captures, or rotated files of
// which some are missing. Complete rotated files are apart too if the traffic paused, but their connections go on without a gap.

import { sumOf } from '../../base/collections.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import { RECOVERY_MILLIS } from '../../request/timings.ts';
import { tcpConnections } from '../entities/connections.ts';
import type { Model } from '../model/model.ts';
import { wouldShowClosing } from './coverage.ts';
import { type Interval, interval } from './intervals.ts';

export interface FileBreaks {
  readonly periods: readonly Interval[];
  /** Whether the breaks account for all TCP gaps. */
  readonly explainsGaps: boolean;
}

/** `gaps` is the number of TCP gaps in all files. Null if there is no break. */
export function fileBreaks(model: Model, gaps: number): FileBreaks | null {
  const pauses = model.connections.watched.pausesBetweenCaptures();
  if (pauses.length === 0) return null;

  const holes = [...model.connections.holes.connections()].flatMap((each) => each.holes).map(({ from, to }) => interval(from, to));
  const hidesData = (pause: Interval) => {
    if (gaps === 0) return false;
    // Only decoded connections have the times of their gaps.
    if (holes.length === 0) return isLong(pause) && countOpen(model, pause) > 0;
    return holes.some((hole) => overlaps(hole, pause));
  };
  const periods = pauses.filter((pause) => hidesData(pause) || (isLong(pause) && cutsConnections(model, pause)));
  if (periods.length === 0) return null;

  // A break leaves at most one gap in each direction of a connection.
  const mostGaps = 2 * sumOf(periods, (period) => countOpen(model, period));
  return { periods, explainsGaps: gaps <= mostGaps && holes.every((hole) => periods.some((period) => overlaps(hole, period))) };
}

function overlaps([start, end]: Interval, [from, to]: Interval): boolean {
  return start < to && end > from;
}

/** Active clients don't all pause for this long. */
function isLong([from, to]: Interval): boolean {
  return (to - from) * 1000 >= RECOVERY_MILLIS;
}

function countOpen(model: Model, pause: Interval): number {
  return tcpConnections(model).filter(({ first, ended }) => overlaps(interval(first, ended), pause)).length;
}

/** Whether a connection vanishes without a close or appears without a handshake at the pause, while no other one goes on. */
function cutsConnections(model: Model, pause: Interval): boolean {
  const all = tcpConnections(model);
  if (!wouldShowClosing(model) || all.some(({ first, last }) => overlaps(interval(first, last), pause))) return false;

  const [from, to] = pause;
  const isNear = (at: PacketTime, seconds: number) => Math.abs(interval(at, at)[0] - seconds) * 1000 < RECOVERY_MILLIS;
  return all.some(({ attempts, first, last, ended }) => (ended === null && isNear(last, from)) || (attempts === 0 && isNear(first, to)));
}
