// A kernel that can't keep up drops all packets for a while. Only a later packet of a connection shows that it lost bytes, so a connection
// that has been silent since such a drop may have lost anything, including its close.

import { overlaps, type Period } from '../../../base/period.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import type { Hole } from '../../model/holes.ts';
import { type Model, memoized } from '../../model/model.ts';
import { atMiddleOf, epochSeconds, firstEndingAfter, IntervalIndex, interval } from '../statistics/intervals.ts';
import { cutsAllConnections, gapPeriods } from './interruption-signs.ts';
import { interruptions } from './interruptions.ts';

/** The periods in which traffic flowed but nothing was captured, in order of time. */
export const drops = memoized((model) => {
  const gaps = new IntervalIndex(gapPeriods(model), (period) => period);
  const interrupted = new Set(interruptions(model).map(({ period }) => period));
  const isDrop = (pause: Period) => interrupted.has(pause) || gaps.hasOverlap(atMiddleOf(pause)) || cutsAllConnections(model, pause);
  return model.connections.watched.pauses().filter(isDrop);
});

/** The drop before which a request's connection was in use, and after which it was never seen; null if there is none. */
export function dropThatHides(model: Model, request: RequestInfo): Period | null {
  const connection = connectionOf(model, request);
  if (connection === undefined || connection.ended !== null) return null;

  const drop = firstEndingAfter(drops(model), connection.last);
  if (drop === null) return null;

  const wasInUse = (drop.from - epochSeconds(connection.last)) * 1000 < RECOVERY_MILLIS;
  return wasInUse ? drop : null;
}

/** The drop that ended so shortly before a time that a client may not have been seen since; null if there is none. */
export function dropJustBefore(model: Model, seconds: number): Period | null {
  const drop = drops(model).findLast(({ from }) => from < seconds);
  return drop !== undefined && (seconds - drop.to) * 1000 < RECOVERY_MILLIS ? drop : null;
}

/** When the first drop in a hole began; null if it has none. A hole begins earlier than its loss: with its connection's last response. */
export function dropStartIn(model: Model, { from, to }: Hole): number | null {
  const drop = from && firstEndingAfter(drops(model), from);
  return drop !== null && overlaps(drop, interval(from, to)) ? drop.from : null;
}

/** Whether the capture lacks bytes only because capturing had stopped, as between two files. */
export const isOnlyInterrupted = memoized((model) => {
  const certain = interruptions(model).filter(({ isCertain }) => isCertain);
  const periods = new IntervalIndex(certain, ({ period }) => period);
  return gapPeriods(model).every((gap) => periods.hasOverlap(gap));
});
