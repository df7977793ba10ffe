import { getOrCreate, groupBy } from '../../base/collections.ts';
import type { Instant } from '../../contract/time.ts';
import type { Unread } from '../../contract/unread.ts';
import type { PacketPosition, PacketTime } from '../../pipeline/capture/packet.ts';
import { elapsed, isKnownBefore, spanOf } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { message } from '../../wording/message.ts';
import { pathFacts, withCorrectSides } from '../entities/connection-sides.ts';
import { type CapturedConnection, peerHost, tcpConnections, unreadData } from '../entities/connections.ts';
import { carriesKafka } from '../entities/kafka-servers.ts';
import type { Hole } from '../model/holes.ts';
import { type Model, memoized } from '../model/model.ts';
import { type ResponseSilence, SILENCE_MILLIS } from '../model/servers.ts';
import { type EpochInterval, epochSeconds, IntervalIndex, interval, middleOf } from './intervals.ts';

// Says what the capture would have shown, and what it may have missed. These terms are used below:
//
// - A hole is a period in which bytes of one connection are missing from the capture.
// - A silence is a period in which the capture has no response from a server.
// - A path is the traffic between one client host and one server.
// - An extract is a capture that kafka-dissect wrote itself. It has selected messages, without the original TCP headers.
//
// The input may consist of several captures: rotated files that follow each other, or simultaneous captures from several hosts.

/** A server or, if `endpoint` is set, one client connection to that server. A {@link RequestInfo} can be passed as its connection. */
export interface ServerOrConnection {
  readonly server: Server;
  readonly endpoint?: string;
}

/** Shrinks a span at both ends, so that intervals that only touch it don't count as overlapping. */
const TOUCH_MILLIS = 0.001;

/**
 * Whether the capture would have shown traffic between two times; a null `to` means the end of the capture. A rule must check this before
 * it claims that something did not happen.
 *
 * - For a server: it was captured throughout, including its responses. Single packets may still be missing, so use this only for events
 *   that would have happened repeatedly.
 * - For a connection: in addition, no byte is missing in either direction.
 */
export function wouldShowTraffic(model: Model, { server, endpoint }: ServerOrConnection, from: PacketTime, to: PacketTime | null): boolean {
  const span = interval(from, to ?? model.capture.end, -TOUCH_MILLIS, -TOUCH_MILLIS);
  const uncaptured = uncapturedPeriods(model).get(server);
  // A server has no entry if none of its responses was captured. `findLast` looks for a period that overlaps the span.
  if (uncaptured === undefined || uncaptured.findLast(span) !== undefined) return false;
  return endpoint === undefined || !hasHole(model, endpoint, server, span);
}

/**
 * Whether the capture would have shown the response to a request. Holes matter only if whole packets were lost: a packet that was truncated
 * by a short snapshot length still has the size prefix, which shows that a response came.
 */
export function wouldShowResponse(model: Model, { server, endpoint, sentAt }: RequestInfo, to: PacketTime | null): boolean {
  return !lacksPackets(model) || !hasHole(model, endpoint, server, interval(sentAt, to));
}

/**
 * Whether the capture would show connections being closed. A Wireshark export of only the packets displayed as Kafka has no FIN or RST, so
 * every connection in it seems to stay open. Any segment without data (a bare segment) shows that the capture is no such export.
 */
export const wouldShowClosing = memoized((model) => tcpConnections(model).some(({ hasBareSegment }) => hasBareSegment));

/**
 * Whether the capture lacks the ACKs without data, as after an export with a display filter. Without them, a response looks like
 * the end of a long round trip, and a needless retransmission like a loss. False for an extract, which already states that it omits packets.
 */
export const lacksPureAcks = memoized((model) => {
  const connections = tcpConnections(model);
  if (!hasTcpHeaders(model) || connections.some(({ hasPureAck }) => hasPureAck)) return false;
  if (!wouldShowClosing(model)) return true;

  // A completed handshake ends with a pure ACK, but a capture of failed attempts rightly has none.
  const hasCompletedHandshake = ({ synCount, clientBytes, isOneWay }: CapturedConnection) => synCount > 0 && clientBytes > 0 && !isOneWay;
  return connections.some(hasCompletedHandshake);
});

/** False for an extract. A direction of a path `isSeen` if the capture has original TCP headers of that direction. */
function hasTcpHeaders(model: Model): boolean {
  return pathFacts(model).some(({ toServer, toClient }) => toServer.isSeen || toClient.isSeen);
}

const pathsByServer = memoized((model) => groupBy(pathFacts(model), ({ server }) => server));

const oneWayPaths = memoized((model) => {
  if (!hasTcpHeaders(model)) return new Set<string>();
  const oneWay = pathFacts(model).filter(({ toServer, toClient }) => !toServer.isSeen || !toClient.isSeen);
  return new Set(oneWay.map((path) => withCorrectSides(model, path)).map((path) => `${peerHost(path)} ${path.server}`));
});

/**
 * Whether the capture may have only one direction of an established connection. It then can't show that a side sent nothing, or closed
 * first. Where a connection has too few packets to tell, its path decides.
 */
export function lacksOneDirection(model: Model, connection: CapturedConnection): boolean {
  const { isOneWay, outcome, server } = connection;
  if (isOneWay) return true;

  const wasEstablished = outcome !== 'refused' && outcome !== 'unanswered';
  return wasEstablished && oneWayPaths(model).has(`${peerHost(connection)} ${server.address}`);
}

/** What is left of the exchanges if the whole capture lacks one direction; otherwise null. Encrypted connections count too. */
export function onlyCapturedSide(model: Model): 'requests' | 'responses' | null {
  const { requests = 0, responses = 0 } = model.capture.record?.frames ?? {};
  const hasRequests = requests > 0;
  const hasResponses = responses > 0;
  if (hasRequests === hasResponses) return null;

  const connections = tcpConnections(model).filter((each) => each.clientBytes + each.serverBytes > 0 && carriesKafka(model, each.server));
  const isOneWayCapture = connections.some(({ isOneWay }) => isOneWay) && connections.every((each) => lacksOneDirection(model, each));
  if (!isOneWayCapture) return null;
  return hasRequests ? 'requests' : 'responses';
}

/** A sentence for the findings about a server that {@link lacksTcpEvidence}. */
export const NO_TCP_EVIDENCE = message`the capture lacks the TCP evidence to tell the broker from the network`;

/**
 * Whether the TCP headers or the ACKs of a server's traffic are missing, as in an extract or an export. Without ACKs, retransmissions and
 * TTLs, we can't tell whether the broker or the network caused a wait, or who sent a reset.
 */
export function lacksTcpEvidence(model: Model, server: Server): boolean {
  if (lacksPureAcks(model)) return true;
  const paths = pathsByServer(model).get(server.address);
  return paths?.every(({ toServer, toClient }) => !toServer.isSeen && !toClient.isSeen) === true;
}

/** When the capture of this server began. That is after the overall start if the captures of other hosts began earlier. */
export function capturedSince(model: Model, server: Server): Instant | null {
  return capturedSpans(model).get(server)?.first ?? model.capture.start;
}

/** When the capture of this server ended. That is before the overall end if the captures of other hosts continue. */
export function capturedUntil(model: Model, server: Server): Instant | null {
  return capturedSpans(model).get(server)?.last ?? model.capture.end;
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

/** Given the first or last packet of a capture, returns it if another capture was running at that time, and otherwise null. */
export function ifDuringAnotherCapture({ connections }: Model, at: PacketPosition): PacketPosition | null {
  return connections.captureSpans.some(({ first, last }) => isKnownBefore(first, at) && isKnownBefore(at, last)) ? at : null;
}

const PACKET_LOSS_CODES: ReadonlySet<Unread['diagnostic']> = new Set(['tcp-gap', 'packets-dropped', 'responses-not-captured']);

/**
 * Whether the capture lost any packets. A gap is only revealed by a later packet, so in such a capture the last packets of a connection may
 * be missing unnoticed. A connection that lacks all its requests doesn't count: nothing was read from it, and the others are complete.
 */
export const lacksPackets = memoized((model) =>
  unreadData(model).some(({ reason, diagnostic }) => reason === 'not-captured' && PACKET_LOSS_CODES.has(diagnostic)),
);

const indexedHoles = memoized(() => new Map<readonly Hole[], IntervalIndex<Hole>>());

function hasHole(model: Model, endpoint: string, server: Server, span: EpochInterval): boolean {
  const holes = model.connections.holes.of(endpoint, server);
  if (holes.length === 0) return false;

  const index = getOrCreate(indexedHoles(model), holes, () => indexHoles(holes));
  return index.findLast(span) !== undefined;
}

function indexHoles(holes: readonly Hole[]): IntervalIndex<Hole> {
  return new IntervalIndex(holes, ({ from, to }) => interval(from, to));
}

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
  return isLong && holes.findLast(middle) !== undefined && waits.findLast(middle) === undefined;
}

/**
 * The open-ended periods before and after the capture of a server. A capture may have run for a moment before its first packet and after
 * its last, so a margin of SILENCE_MILLIS (4 s) is allowed: packets from 100 to 200 s give "until 96 s" and "from 204 s".
 */
function periodsOutsideCapture(model: Model, server: Server): EpochInterval[] {
  const span = capturedSpans(model).get(server);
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
const capturedSpans = memoized((model) => {
  const { captureSpans } = model.connections;
  const spans = new Map<Server, Record<'first' | 'last', PacketPosition | null>>();
  for (const [server, connections] of groupBy(tcpConnections(model), (each) => each.server)) {
    const traffic = spanOf(connections);
    const firstFile = captureSpans[traffic.first.capture] ?? traffic;
    const lastFile = captureSpans[traffic.last.capture] ?? traffic;
    const { first, last } = spanOf([traffic, firstFile, lastFile]);
    spans.set(server, { first: ifDuringAnotherCapture(model, first), last: ifDuringAnotherCapture(model, last) });
  }
  return spans;
});
