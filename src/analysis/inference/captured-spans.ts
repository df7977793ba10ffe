import { groupBy } from '../../base/collections.ts';
import type { Instant } from '../../contract/time.ts';
import type { PacketPosition, PacketTime } from '../../pipeline/capture/packet.ts';
import { elapsed, isKnownBefore, spanOf } from '../../request/instants.ts';
import type { Server } from '../../request/server.ts';
import { tcpConnections } from '../entities/connections.ts';
import { type Model, memoized } from '../model/model.ts';
import { SILENCE_MILLIS } from '../model/servers.ts';
import { type EpochInterval, epochSeconds } from './intervals.ts';

// Says from when until when each server was captured. The input may consist of several captures: rotated files that follow each other, or
// simultaneous captures from several hosts.

/** When the capture of this server began. That is after the overall start if the captures of other hosts began earlier. */
export function capturedSince(model: Model, server: Server): Instant | null {
  return boundsByServer(model).get(server)?.first ?? model.capture.start;
}

/** When the capture of this server ended. That is before the overall end if the captures of other hosts continue. */
export function capturedUntil(model: Model, server: Server): Instant | null {
  return boundsByServer(model).get(server)?.last ?? model.capture.end;
}

/**
 * How long a server had been captured before a time; NaN without timestamps. A rule asks this before it concludes that something was new,
 * since whatever appears right at the start of the capture may have begun earlier.
 */
export function millisCapturedBefore(model: Model, server: Server, at: PacketTime): number {
  return elapsed(capturedSince(model, server), at);
}

/** How long a server was captured after a time; NaN without timestamps. A rule asks this before it concludes that something had ended. */
export function millisCapturedAfter(model: Model, server: Server, at: PacketTime): number {
  return elapsed(at, capturedUntil(model, server));
}

/** Whether another capture was running at the time of one capture's first or last packet. */
export function isDuringAnotherCapture({ connections }: Model, at: PacketPosition): boolean {
  return connections.captureSpans.some(({ first, last }) => isKnownBefore(first, at) && isKnownBefore(at, last));
}

/**
 * The open-ended periods before and after the capture of a server. A capture may have run for a moment before its first packet and after
 * its last, so a margin of SILENCE_MILLIS (4 s) is allowed: packets from 100 to 200 s give "until 96 s" and "from 204 s".
 *
 * A period is returned only if another capture was running when this server's began or ended. So a single capture gives none.
 */
export function periodsOutsideCapture(model: Model, server: Server): EpochInterval[] {
  const span = boundsByServer(model).get(server);
  const periods: EpochInterval[] = [];
  const marginSeconds = SILENCE_MILLIS / 1000;
  if (span?.first) periods.push([Number.NEGATIVE_INFINITY, epochSeconds(span.first) - marginSeconds]);
  if (span?.last) periods.push([epochSeconds(span.last) + marginSeconds, Number.POSITIVE_INFINITY]);
  return periods;
}

/**
 * For each server, the start and end of the files that have its traffic. Each time is set only if a capture from another host was running
 * then. Otherwise it is null, and the start or end of the whole input applies: a rotated file without the server's traffic still covers
 * that server.
 */
const boundsByServer = memoized((model) => {
  const { captureSpans } = model.connections;
  const spans = new Map<Server, Record<'first' | 'last', PacketPosition | null>>();
  for (const [server, connections] of groupBy(tcpConnections(model), (each) => each.server)) {
    const traffic = spanOf(connections);
    const firstFile = captureSpans[traffic.first.capture] ?? traffic;
    const lastFile = captureSpans[traffic.last.capture] ?? traffic;
    const { first, last } = spanOf([traffic, firstFile, lastFile]);
    spans.set(server, {
      first: isDuringAnotherCapture(model, first) ? first : null,
      last: isDuringAnotherCapture(model, last) ? last : null,
    });
  }
  return spans;
});
