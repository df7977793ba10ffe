// Finds interruptions: the periods in which capturing stopped and later resumed. An unanswered request is known to have waited only until
// the next interruption, since its response may have been sent while nothing was captured.
//
// A pause is a period without any packet, which may also mean that there was no traffic. An interruption is proven if a TCP gap shows that
// traffic was missed. It is likely if connections appear or vanish at a pause.

import { getOrCreate } from '../../base/collections.ts';
import type { Instant } from '../../contract/time.ts';
import type { PacketTime } from '../../pipeline/capture/packet.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { connectionOf } from '../entities/connections.ts';
import { type Model, memoized } from '../model/model.ts';
import { instantAt } from '../model/series.ts';
import { capturedUntil, isDuringAnotherCapture } from './captured-spans.ts';
import { ALL_TIME, type EpochInterval, IntervalIndex, middleOf } from './intervals.ts';
import { firstEndingAfter, likelyInterruptions, respondsAfter } from './likely-interruptions.ts';
import { uncapturedPeriods } from './uncaptured-periods.ts';

/**
 * Until when a request is known to have had no response: the first interruption after the last packet of its connection, or else the end of
 * the capture. With captures from several hosts, whose clocks may differ, that is the end of the capture that contains the request.
 */
export function pendingUntil(model: Model, request: RequestInfo): Instant | null {
  const { server, sentAt } = request;
  const lastSeen = connectionOf(model, request)?.last ?? sentAt;

  const endsByCapture = getOrCreate(cachedEndsByLastPacket(model), lastSeen, () => new Map<number, Instant | null>());
  return getOrCreate(endsByCapture, sentAt.capture, () => endOfWait(model, server, lastSeen, sentAt.capture));
}

/** The results of {@link endOfWait} are cached, since a connection may have thousands of pending requests. */
const cachedEndsByLastPacket = memoized(() => new Map<PacketTime, Map<number, Instant | null>>());

function endOfWait(model: Model, server: Server, lastSeen: PacketTime, capture: number): Instant | null {
  const proven = nextProvenInterruptions(model, server, lastSeen);
  const likely = firstEndingAfter(likelyInterruptions(model), lastSeen);
  // A likely interruption counts only if the server responds afterwards. Otherwise a frozen server may have caused the pause.
  if (likely && respondsAfter(model, server, likely)) return earliestStart([...proven, likely]);
  if (proven.length > 0) return earliestStart(proven);

  // The end of the request's own file counts only among simultaneous captures. A rotated file is continued by the next one.
  const fileEnd = model.connections.captureSpans[capture]?.last;
  if (fileEnd && isDuringAnotherCapture(model, fileEnd)) return fileEnd;
  return capturedUntil(model, server);
}

/** When the capture of a server was next interrupted and later resumed, as by a missing rotated file; null if no TCP gap shows that. */
export function interruptionAfter(model: Model, server: Server, time: PacketTime): Instant | null {
  return earliestStart(nextProvenInterruptions(model, server, time));
}

/** The periods in which nothing at all was captured, although there was traffic or probably was. */
export function interruptionsOfCapture(model: Model): EpochInterval[] {
  return [...provenInterruptions(model).ofAllServers, ...likelyInterruptions(model)];
}

/** The next interruption for this server, and the next one for all servers. */
function nextProvenInterruptions(model: Model, server: Server, time: PacketTime): EpochInterval[] {
  const { byServer, ofAllServers } = provenInterruptions(model);
  return [firstEndingAfter(byServer.get(server) ?? [], time), firstEndingAfter(ofAllServers, time)].filter((period) => period !== null);
}

function earliestStart(periods: readonly EpochInterval[]): Instant | null {
  return periods.length === 0 ? null : instantAt(Math.min(...periods.map(([from]) => from)));
}

/** All lists are in order of time. */
const provenInterruptions = memoized((model) => {
  const byServer = new Map<Server, EpochInterval[]>();
  for (const [server, periods] of uncapturedPeriods(model)) {
    // A period with an infinite end lies before or after the capture, and doesn't interrupt it.
    const innerPeriods = periods.overlapping(ALL_TIME).filter((period) => period.every(Number.isFinite));
    byServer.set(server, innerPeriods);
  }

  // A pause in which some server's traffic was missed shows that capturing itself had stopped, which affects all servers.
  const missedTraffic = new IntervalIndex([...byServer.values()].flat(), (period) => period);
  const pauses = model.connections.watched.pauses();
  const ofAllServers = pauses.filter((pause) => missedTraffic.hasOverlap(middleOf(pause)));
  return { byServer, ofAllServers };
});
