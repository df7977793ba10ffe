// Finds the breaks between capture files.
//
// - A pause is the time from the last packet of one file to the first packet of the next.
// - A TCP gap, which the model calls a hole, is a range of a connection's bytes that the capture lacks.
// - A break is a pause in which traffic went uncaptured, because the files are separate captures or some rotated files are missing. If the
//   traffic itself paused, connections go on without a TCP gap, and the pause is no break.

import { sumOf } from '../../base/collections.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import { RECOVERY_MILLIS } from '../../request/timings.ts';
import { tcpConnections } from '../entities/connections.ts';
import { type Model, memoized } from '../model/model.ts';
import { type EpochInterval, epochSeconds, interval } from './intervals.ts';
import { wouldShowClosing } from './tcp-coverage.ts';

/** Active clients send something within this time, even if they have to reconnect first. */
const MAX_QUIET_MILLIS = RECOVERY_MILLIS;

export interface FileBreaks {
  readonly periods: readonly EpochInterval[];
  /** Whether the breaks account for all TCP gaps. */
  readonly explainsGaps: boolean;
}

/** `gapCount` is the number of TCP gaps in all files. Null if there is no break. */
export function fileBreaks(model: Model, gapCount: number): FileBreaks | null {
  const pauses = model.connections.watched.pausesBetweenCaptures();
  if (pauses.length === 0) return null;

  const gapPeriods = [...model.connections.holes.connections()].flatMap((each) => each.holes).map(({ from, to }) => interval(from, to));
  const breaks = pauses.filter((pause) => (gapCount > 0 && mayContainGap(model, pause, gapPeriods)) || cutsConnections(model, pause));
  if (breaks.length === 0) return null;

  // A break leaves at most one gap in each direction of a connection.
  const maxGapsFromBreaks = 2 * sumOf(breaks, (each) => countOpen(model, each));
  const isAtBreak = (gap: EpochInterval) => breaks.some((each) => overlaps(gap, each));
  return { periods: breaks, explainsGaps: gapCount <= maxGapsFromBreaks && gapPeriods.every(isAtBreak) };
}

function mayContainGap(model: Model, pause: EpochInterval, gapPeriods: readonly EpochInterval[]): boolean {
  // Only the gaps of decoded connections have known times.
  const areGapTimesKnown = gapPeriods.length > 0;
  if (areGapTimesKnown) return gapPeriods.some((gap) => overlaps(gap, pause));
  return isLong(pause) && countOpen(model, pause) > 0;
}

function overlaps([start, end]: EpochInterval, [from, to]: EpochInterval): boolean {
  return start < to && end > from;
}

function isLong([from, to]: EpochInterval): boolean {
  return (to - from) * 1000 >= MAX_QUIET_MILLIS;
}

/** Leaves out the SYNs that were refused or got no reply. They have no close, but were never open. */
const establishedConnections = memoized((model) =>
  tcpConnections(model).filter(({ synCount, answer, clientBytes }) => synCount === 0 || answer === 'accepted' || clientBytes > 0),
);

function countOpen(model: Model, pause: EpochInterval): number {
  return establishedConnections(model).filter(({ first, ended }) => overlaps(interval(first, ended), pause)).length;
}

/** Whether a pause is long, no connection continues across it, and one vanishes without a close or appears without a handshake. */
function cutsConnections(model: Model, pause: EpochInterval): boolean {
  if (!isLong(pause) || !wouldShowClosing(model)) return false;

  const doesAnyContinue = tcpConnections(model).some(({ first, last }) => overlaps(interval(first, last), pause));
  if (doesAnyContinue) return false;

  const [pauseStart, pauseEnd] = pause;
  return establishedConnections(model).some(({ synCount, first, last, ended }) => {
    const vanishes = ended === null && isNear(last, pauseStart);
    const appears = synCount === 0 && isNear(first, pauseEnd);
    return vanishes || appears;
  });
}

function isNear(at: PacketTime, seconds: number): boolean {
  return Math.abs(epochSeconds(at) - seconds) * 1000 < MAX_QUIET_MILLIS;
}
