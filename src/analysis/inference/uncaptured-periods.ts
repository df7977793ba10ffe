import { groupBy } from '../../base/collections.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import type { Hole } from '../model/holes.ts';
import { type Model, memoized } from '../model/model.ts';
import { type ResponseSilence, SILENCE_MILLIS } from '../model/servers.ts';
import { periodsOutsideCapture } from './captured-spans.ts';
import { type EpochInterval, IntervalIndex, interval, middleOf } from './intervals.ts';

// Tells a server that was not captured from one that sent nothing.
//
// - A silence is a period in which the capture has no response from a server.
// - A hole is a period in which bytes of one connection are missing from the capture.

/** For each server that ever responded, the periods in which its traffic was not captured. */
export const uncapturedPeriods = memoized((model) => {
  const { connections, servers } = model;
  const connectionsWithHoles = groupBy(connections.holes.connections(), ({ server }) => server);
  const lateRequests = Array.from(connections.late.values(), ({ request }) => request);
  const lateRequestsByServer = groupBy(lateRequests, ({ server }) => server);

  const uncaptured = new Map<Server, IntervalIndex<EpochInterval>>();
  for (const [server, silences] of groupBy(servers.silences(), (silence) => silence.server)) {
    if (servers.of(server).lastResponse === null) continue;

    const holes = indexHoles(connectionsWithHoles.get(server)?.flatMap((connection) => connection.holes) ?? []);
    const waits = new IntervalIndex(lateRequestsByServer.get(server) ?? [], ({ sentAt, answeredAt }) => interval(sentAt, answeredAt));
    const missedPeriods = silences
      .filter((silence) => wasMissedByCapture(model, silence, holes, waits))
      .map(({ from, to }) => interval(from, to));
    uncaptured.set(server, new IntervalIndex([...missedPeriods, ...periodsOutsideCapture(model, server)], (period) => period));
  }
  return uncaptured;
});

/**
 * Whether a long silence is due to the capture, as when a rotated file is missing. A hole shows that there was traffic meanwhile. But a
 * request that waited through the silence for a late response proves that the server really was silent. Both are looked for at the middle
 * of the silence, so that holes and waits that only touch its ends don't count.
 */
function wasMissedByCapture(
  { capture }: Model,
  { from, to }: ResponseSilence,
  holes: IntervalIndex<Hole>,
  waits: IntervalIndex<RequestInfo>,
): boolean {
  const [start, end] = interval(from ?? capture.start, to ?? capture.end);
  const isLong = (end - start) * 1000 >= SILENCE_MILLIS;
  const middle = middleOf([start, end]);
  return isLong && holes.hasOverlap(middle) && !waits.hasOverlap(middle);
}

export function indexHoles(holes: readonly Hole[]): IntervalIndex<Hole> {
  return new IntervalIndex(holes, ({ from, to }) => interval(from, to));
}
