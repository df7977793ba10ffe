import { groupBy, maxOf, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import type { DirectionFacts, PathFacts } from '../../../pipeline/tcp/connection-facts.ts';
import { STALL_MILLIS } from '../../../pipeline/tcp/connection-facts.ts';
import { inOrder } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { carriesKafka } from '../../entities/brokers/kafka-servers.ts';
import { serverAt } from '../../entities/brokers/servers.ts';
import { isReversed, pathFacts } from '../../entities/connections/connection-sides.ts';
import { otherSide, peerHost, type TcpStall, withServerAndHost } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { PathMeter } from '../../model/network.ts';
import type { Counter } from '../../model/statistics/counter.ts';
import { instantAt, secondsOf } from '../../model/statistics/series.ts';
import { interruptionsAt } from '../capture/interruptions.ts';
import { lacksPureAcks } from '../capture/tcp-coverage.ts';
import { epochSeconds, firstEndingAfter } from '../statistics/intervals.ts';

/** Times in seconds since 1970 are rounded, so a stall that ends with the last packet of a file may seem to end slightly later. */
const TIME_ERROR_MILLIS = 1;

/** Shared by the many paths that have no stalls, or no known clients. */
const NONE: readonly never[] = [];

export interface PathDirection extends DirectionFacts {
  /** The records that it combines, if there are several. Their meters then replace its own. */
  readonly parts?: readonly DirectionFacts[];
}

/** The network between a client host and a server. */
export interface NetworkPath extends Pick<PathFacts, 'connections' | 'resets' | 'taps' | 'episodes'> {
  readonly host: string;
  /** The server's address and port. All TLS server names at that address share one path. */
  readonly server: Server;
  /** Empty if the Kafka traffic could not be decoded. */
  readonly clients: readonly Client[];
  /** The minimum round-trip time. */
  readonly rttMillis: number | null;
  readonly toServer: PathDirection;
  readonly toClient: PathDirection;
  /** In order of time. */
  readonly stalls: readonly TcpStall[];
}

/** The key of the path between a client, given with or without its port, and a server. */
export function pathKey({ client, server }: Pick<TcpStall, 'client' | 'server'>): string {
  return `${peerHost({ client })} ${server.address}`;
}

/** The stalls (waits of seconds at the TCP level) of connections that may carry Kafka, sorted by time. */
export const stalls = memoized((model): TcpStall[] => {
  const orientedStalls = model.connections.watched.stalls().flatMap((stall) => {
    if (!isReversed(model, stall)) return [stall];

    // Without a handshake, the TCP analysis took the client for the server. So an "unanswered request" was really a response.
    if (stall.kind === 'unanswered') return [];
    return [{ ...stall, client: stall.server, server: stall.client, sender: otherSide(stall.sender) }];
  });
  const kafkaStalls = orientedStalls.map((stall) => withServerAndHost(model, stall)).filter(({ server }) => carriesKafka(model, server));
  return inOrder(kafkaStalls.flatMap((stall) => untilInterruption(model, stall) ?? []));
});

/** A stall may have ended as soon as capturing stopped. Null if it had not lasted long enough by then. */
function untilInterruption(model: Model, stall: TcpStall): TcpStall | null {
  const interruptedAt = firstEndingAfter(interruptionsAt(model, stall.server), stall.first)?.from;
  if (interruptedAt === undefined) return stall;

  const millis = (interruptedAt - epochSeconds(stall.first)) * 1000;
  if (stall.millis <= millis + TIME_ERROR_MILLIS) return stall;
  if (millis < STALL_MILLIS) return null;
  return { ...stall, last: { ...stall.first, ...instantAt(interruptedAt) }, millis, maxPossibleMillis: millis, outcome: 'open' };
}

/** The paths to servers that may be Kafka brokers, by {@link pathKey}. */
export const paths = memoized((model): Map<string, NetworkPath> => {
  const kafkaPaths = pathFacts(model)
    .map((facts) => (isReversed(model, facts) ? reversed(facts) : facts))
    .map((facts) => (lacksPureAcks(model) ? withoutAcks(facts) : facts))
    .filter(({ server }) => carriesKafka(model, serverAt(model, server)));
  const stallsByPath = groupBy(stalls(model), pathKey);
  const keyOf = ({ client, server }: PathFacts) => pathKey({ client, server: serverAt(model, server) });

  const pathsByKey = new Map<string, NetworkPath>();
  for (const [key, parts] of groupBy(kafkaPaths, keyOf)) pathsByKey.set(key, combinedPath(model, parts, stallsByPath.get(key) ?? NONE));
  return pathsByKey;
});

/** The TCP analysis can have several records of one path, for example if it guessed the sides of some connections wrongly. */
function combinedPath(model: Model, parts: NonEmpty<PathFacts>, pathStalls: readonly TcpStall[]): NetworkPath {
  const host = peerHost(parts[0]);
  const server = serverAt(model, parts[0].server);
  const toServer = combinedDirection(parts.map((part) => part.toServer));
  const toClient = combinedDirection(parts.map((part) => part.toClient));
  // Each direction measures the round trip from the capture point to one end.
  const rttMillis = toServer.ackMillis === null || toClient.ackMillis === null ? null : toServer.ackMillis + toClient.ackMillis;

  return {
    host,
    server,
    clients: model.network.useOf(host, server)?.clients ?? NONE,
    connections: sumOf(parts, ({ connections }) => connections),
    resets: sumOf(parts, ({ resets }) => resets),
    taps: maxOf(parts, ({ taps }) => taps),
    rttMillis,
    toServer,
    toClient,
    episodes: parts.length === 1 ? parts[0].episodes : parts.flatMap(({ episodes }) => episodes),
    stalls: pathStalls,
  };
}

const pathsByServer = memoized((model) => groupBy(paths(model).values(), ({ server }) => server));

export function pathsTo(model: Model, server: Server): readonly NetworkPath[] {
  return pathsByServer(model).get(server) ?? [];
}

/** The clients of these connections, as far as their requests could be decoded. */
export function clientsOf({ network }: Model, connections: readonly Pick<TcpStall, 'stream'>[]): Client[] {
  return [...new Set(connections.flatMap(({ stream }) => network.byStream.get(stream)?.client ?? []))];
}

/** Swaps client and server. */
function reversed({ client, server, toServer, toClient, episodes, ...rest }: PathFacts): PathFacts {
  const reversedEpisodes = episodes.map((episode) => ({
    ...episode,
    sender: otherSide(episode.sender),
    examples: episode.examples.map((example) => ({ ...example, client: server, sender: otherSide(example.sender) })),
  }));
  return { ...rest, client: server, server: client, toServer: toClient, toClient: toServer, episodes: reversedEpisodes };
}

/** Leaves out what is measured from ACKs. */
function withoutAcks(facts: PathFacts): PathFacts {
  const unmeasured = { ackMillis: null, lost: 0, spurious: 0 };
  return { ...facts, toServer: { ...facts.toServer, ...unmeasured }, toClient: { ...facts.toClient, ...unmeasured }, episodes: [] };
}

function combinedDirection(parts: readonly DirectionFacts[]): PathDirection {
  const [first, second] = parts;
  if (first !== undefined && second === undefined) return first;

  // The part with the fastest ACK gives both that ACK's delay (`ackMillis`) and whether it came without data (`isAckBare`).
  const [fastest] = parts
    .filter(({ ackMillis }) => ackMillis !== null)
    .sort((one, other) => Number(one.ackMillis) - Number(other.ackMillis));
  const mtus = parts.flatMap(({ mtu }) => mtu ?? []);

  return {
    isSeen: parts.some(({ isSeen }) => isSeen),
    bytes: sumOf(parts, ({ bytes }) => bytes),
    segments: sumOf(parts, ({ segments }) => segments),
    lost: sumOf(parts, ({ lost }) => lost),
    spurious: sumOf(parts, ({ spurious }) => spurious),
    zeroWindows: sumOf(parts, ({ zeroWindows }) => zeroWindows),
    ackMillis: fastest?.ackMillis ?? null,
    isAckBare: fastest?.isAckBare ?? false,
    isQueueing: parts.some(({ isQueueing }) => isQueueing),
    mtu: mtus.length === 0 ? null : Math.min(...mtus),
    meter: null,
    parts,
  };
}

/** The sum of these counters gives the bytes that a direction carried over time. */
export function countersOf(direction: PathDirection): Counter[] {
  const { parts = [direction] } = direction;
  return parts.flatMap(({ meter }) => (meter instanceof PathMeter ? meter.counter : []));
}

/** The sum of a counter over both directions. */
export function bothWays({ toServer, toClient }: NetworkPath, count: 'bytes' | 'segments' | 'lost' | 'spurious' | 'zeroWindows'): number {
  return toServer[count] + toClient[count];
}

/** Whether a direction certainly carried new data within `millis` after a time. */
export function hasDataWithin(direction: PathDirection, at: PacketTime, millis: number): boolean {
  const from = secondsOf(at);
  return countersOf(direction).some((counter) => counter.hasAddedWithin(from, from + millis / 1000));
}
