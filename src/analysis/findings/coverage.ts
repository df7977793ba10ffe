import { indexed } from '../../base/collections.ts';
import { message } from '../../contract/message.ts';
import type { Instant } from '../../contract/time.ts';
import type { PacketPosition, PacketTime } from '../../pipeline/capture/packet.ts';
import { captureLosses, pathFacts, tcpConnections } from '../entities/connections.ts';
import { elapsed, spanOf } from '../instants.ts';
import type { Origin } from '../model/clients.ts';
import { type Cluster, derived } from '../model/cluster.ts';
import type { Server } from '../model/server.ts';
import { SILENCE_MILLIS } from '../model/servers.ts';
import { type Interval, Intervals, interval } from './intervals.ts';

/** A server, or with `endpoint` one connection to it. An {@link Origin} is its connection. */
export interface Place {
  readonly server: Server;
  readonly endpoint?: string;
}

/** Intervals that only touch don't overlap. */
const TOUCH_MILLIS = 0.001;

/**
 * Whether the capture would have shown traffic between two times; `to` is null for its end. Ask before saying that something did not
 * happen.
 *
 * - A server was captured throughout, with its responses. Single packets may be missing, so this suits what would have happened repeatedly.
 * - A connection also lacks no byte in either direction.
 */
export function wouldShow(cluster: Cluster, { server, endpoint }: Place, from: PacketTime, to: PacketTime | null): boolean {
  const span = interval(from, to ?? cluster.capture.end, -TOUCH_MILLIS, -TOUCH_MILLIS);
  const blind = blindTimes(cluster).get(server);
  if (blind === undefined || blind.findLast(span) !== undefined) return false;
  return endpoint === undefined || !hasHole(cluster, endpoint, server, span);
}

/** The same for the response to one request. Its size is enough, which a snapshot length leaves. */
export function wouldShowResponse(cluster: Cluster, { server, endpoint, first }: Origin, to: PacketTime | null): boolean {
  return !lacksPackets(cluster) || !hasHole(cluster, endpoint, server, interval(first, to));
}

/** An export of the packets that Wireshark displays as Kafka has no FIN or RST, so every connection in it seems to stay open. */
export const wouldShowClosing = derived((cluster) => tcpConnections(cluster).some(({ hasBareSegment }) => hasBareSegment));

const pathsByServer = derived((cluster) => indexed(pathFacts(cluster), ({ server }) => server));

/** A sentence for the findings about a server that {@link lacksTcpEvidence}. */
export const NO_TCP_EVIDENCE = message`the capture lacks the TCP evidence to tell the broker from the network`;

/** An extract lacks the ACKs, retransmissions and TTLs that show whose turn a wait was, and who sent a reset. */
export function lacksTcpEvidence(cluster: Cluster, server: Server): boolean {
  const paths = pathsByServer(cluster).get(server.address);
  return paths?.every(({ toServer, toClient }) => !toServer.isSeen && !toClient.isSeen) === true;
}

/** The end of the captures, or of this server's if those of other hosts go on. */
export function capturedUntil(cluster: Cluster, server: Server): Instant | null {
  return capturedSpans(cluster).get(server)?.last ?? cluster.capture.end;
}

/** Only a later packet reveals a hole. So where any packets are missing, the last ones of a connection may be missing unnoticed. */
export const lacksPackets = derived((cluster) => {
  const lost = captureLosses(cluster);
  return lost['tcp-gap'] !== undefined || lost['packets-dropped'] !== undefined;
});

function hasHole({ connections }: Cluster, endpoint: string, server: Server, [from, to]: Interval): boolean {
  return connections.holes
    .of(endpoint, server)
    .map((hole) => interval(hole.from, hole.to))
    .some((hole) => hole[0] <= to && hole[1] >= from);
}

/** When each server that ever responded was not captured. */
const blindTimes = derived((cluster) => {
  const { connections, servers } = cluster;
  const holed = indexed(connections.holes.connections(), ({ server }) => server);
  const late = indexed(connections.late.values(), ({ origin }) => origin.server);
  const blind = new Map<Server, Intervals<Interval>>();
  for (const [server, silences] of indexed(servers.silences(), (each) => each.server)) {
    if (servers.of(server).lastResponse === null) continue;
    const holes = new Intervals(holed.get(server)?.flatMap((each) => each.holes) ?? [], ({ from, to }) => interval(from, to));
    const waits = new Intervals(late.get(server) ?? [], ({ origin }) => interval(origin.first, origin.last));
    // A silence with a hole in it is the capture's, as where a rotated file is missing, unless a late response confirms it.
    const pauses = silences.flatMap(({ from, to }) => {
      const [start, end] = interval(from ?? cluster.capture.start, to ?? cluster.capture.end);
      const middle: Interval = [(start + end) / 2, (start + end) / 2];
      const isMissed = (end - start) * 1000 >= SILENCE_MILLIS && holes.findLast(middle) && !waits.findLast(middle);
      return isMissed ? [interval(from, to)] : [];
    });
    const { first, last } = capturedSpans(cluster).get(server) ?? {};
    const edges = [...(first ? [interval(null, first, 0, -SILENCE_MILLIS)] : []), ...(last ? [interval(last, null, -SILENCE_MILLIS)] : [])];
    blind.set(server, new Intervals([...pauses, ...edges], (each) => each));
  }
  return blind;
});

/**
 * By server, where its capture begins later or ends sooner than another; else null. Only the captures of several hosts overlap: rotated
 * files follow each other.
 */
const capturedSpans = derived((cluster) => {
  const { captureSpans } = cluster.connections;
  const ifWithinAnother = (at: PacketPosition) =>
    captureSpans.some(({ first, last }) => elapsed(first, at) > 0 && elapsed(at, last) > 0) ? at : null;
  const spans = Array.from(
    indexed(tcpConnections(cluster), ({ server }) => server),
    ([server, connections]) => {
      const seen = spanOf(connections);
      const { first, last } = spanOf([seen, captureSpans[seen.first.capture] ?? seen, captureSpans[seen.last.capture] ?? seen]);
      return [server, { first: ifWithinAnother(first), last: ifWithinAnother(last) }] as const;
    },
  );
  return new Map(spans);
});
