import { groupBy } from '../../../base/collections.ts';
import type { Period } from '../../../base/period.ts';
import type { Instant } from '../../../contract/time.ts';
import { type PacketPosition, type PacketTime, sourceOf } from '../../../pipeline/capture/packet.ts';
import { elapsed, isKnownBefore, spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { tcpConnections } from '../../entities/connections/connections.ts';
import { SILENCE_MILLIS } from '../../model/brokers/servers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { epochSeconds } from '../statistics/intervals.ts';

// Says from when until when each server was captured. The input may consist of several captures: rotated files that follow each other, or
// simultaneous captures from several hosts.

/** Where a server's capture is shorter than the input. Both are null for a single file, and for rotated files, which don't overlap. */
interface ServerCapture {
  /** The start of the first file with the server's traffic, if another capture was already running. */
  readonly lateStart: PacketPosition | null;
  /** The end of the last file with the server's traffic, if another capture was still running. */
  readonly earlyEnd: PacketPosition | null;
}

/** When the capture of this server began. That is after the overall start if the captures of other hosts began earlier. */
export function capturedSince(model: Model, server: Server): Instant | null {
  return serverCaptures(model).get(server)?.lateStart ?? model.capture.start;
}

/** When the capture of this server ended. That is before the overall end if the captures of other hosts continue. */
export function capturedUntil(model: Model, server: Server): Instant | null {
  return serverCaptures(model).get(server)?.earlyEnd ?? model.capture.end;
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

/** Given the start or end of one capture: whether another capture began before that time and ended after it. */
export function isDuringAnotherCapture({ connections }: Model, at: PacketPosition): boolean {
  return connections.captureSpans.some(({ first, last }) => isKnownBefore(first, at) && isKnownBefore(at, last));
}

/**
 * The open-ended periods before a server's late start and after its early end. The capture may have run for a moment without traffic, so a
 * margin of SILENCE_MILLIS (4 s) is allowed: traffic from 100 to 200 s gives "until 96 s" and "from 204 s".
 */
export function periodsOutsideCapture(model: Model, server: Server): Period[] {
  const capture = serverCaptures(model).get(server);
  const periods: Period[] = [];
  const marginSeconds = SILENCE_MILLIS / 1000;
  if (capture?.lateStart) periods.push({ from: Number.NEGATIVE_INFINITY, to: epochSeconds(capture.lateStart) - marginSeconds });
  if (capture?.earlyEnd) periods.push({ from: epochSeconds(capture.earlyEnd) + marginSeconds, to: Number.POSITIVE_INFINITY });
  return periods;
}

const serverCaptures = memoized((model) => {
  const { captureSpans } = model.connections;
  const captures = new Map<Server, ServerCapture>();
  for (const [server, connections] of groupBy(tcpConnections(model), (each) => each.server)) {
    const traffic = spanOf(connections);
    const firstFile = captureSpans[sourceOf(traffic.first)] ?? traffic;
    const lastFile = captureSpans[sourceOf(traffic.last)] ?? traffic;
    // A file's span covers only its requests, so the server's TCP traffic may reach beyond it.
    const { first, last } = spanOf([traffic, firstFile, lastFile]);
    captures.set(server, {
      lateStart: isDuringAnotherCapture(model, first) ? first : null,
      earlyEnd: isDuringAnotherCapture(model, last) ? last : null,
    });
  }
  return captures;
});
