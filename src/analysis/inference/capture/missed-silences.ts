import { groupBy } from '../../../base/collections.ts';
import { lengthOf, type Period } from '../../../base/period.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { type ResponseSilence, SILENCE_MILLIS } from '../../model/brokers/servers.ts';
import type { Hole } from '../../model/holes.ts';
import { type Model, memoized } from '../../model/model.ts';
import { atMiddleOf, IntervalIndex, interval } from '../statistics/intervals.ts';

// Tells a server whose responses the capture missed from one that sent none.
//
// - A silence is a period in which the capture has no response from a server.
// - A hole is a period in which bytes of one connection are missing from the capture.

/** For each server that ever responded, the silences in which it had traffic that the capture lacks. They are in order of time. */
export const missedSilences = memoized((model) => {
  const { connections, servers } = model;
  const connectionsWithHoles = groupBy(connections.holes.connections(), ({ server }) => server);
  const lateRequests = Array.from(connections.late.values(), ({ request }) => request);
  const lateRequestsByServer = groupBy(lateRequests, ({ server }) => server);

  const missedByServer = new Map<Server, Period[]>();
  for (const [server, silences] of groupBy(servers.silences(), (silence) => silence.server)) {
    if (servers.of(server).lastResponse === null) continue;

    const holes = indexHoles(connectionsWithHoles.get(server)?.flatMap((connection) => connection.holes) ?? []);
    const waits = new IntervalIndex(lateRequestsByServer.get(server) ?? [], ({ sentAt, answeredAt }) => interval(sentAt, answeredAt));
    const missed = silences.filter((silence) => wasMissedByCapture(model, silence, holes, waits));
    missedByServer.set(
      server,
      missed.map(({ from, to }) => interval(from, to)),
    );
  }
  return missedByServer;
});

/** The {@link missedSilences} between two responses. A silence with an infinite end lies before or after a server's traffic. */
export const innerSilences = memoized((model) => {
  const isInner = ({ from, to }: Period) => Number.isFinite(from) && Number.isFinite(to);
  return new Map(Array.from(missedSilences(model), ([server, silences]) => [server, silences.filter(isInner)]));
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
  const silence = interval(from ?? capture.start, to ?? capture.end);
  const isLong = lengthOf(silence) * 1000 >= SILENCE_MILLIS;
  const middle = atMiddleOf(silence);
  return isLong && holes.hasOverlap(middle) && !waits.hasOverlap(middle);
}

export function indexHoles(holes: readonly Hole[]): IntervalIndex<Hole> {
  return new IntervalIndex(holes, ({ from, to }) => interval(from, to));
}
