import { indexed, lastWhere } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { recordApis } from '../../../../protocol/schema/api-keys.ts';
import { brokerAt } from '../../../entities/brokers.ts';
import type { Connection } from '../../../entities/connections.ts';
import { connectionOf, isForKafka, isIgnored, tcpConnections } from '../../../entities/connections.ts';
import { lacksPackets, wouldShow } from '../../../findings/coverage.ts';
import { interval } from '../../../findings/intervals.ts';
import { compareTimes, elapsed, inOrder, isAfter } from '../../../instants.ts';
import type { Origin } from '../../../model/clients.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { isClosed } from '../../../model/connections.ts';
import type { Server } from '../../../model/server.ts';
import { SILENCE_MILLIS, type Silence } from '../../../model/servers.ts';
import { EARLY_MILLIS } from '../../../timings.ts';
import { outOfSyncPeriodsWithin } from './isr.ts';

/** A broker that stops closes its connections within so much time (`SocketServer.shutdown`). */
const STOP_MILLIS = 2000;
/** Fewer connections may have been closed for reasons of their own. */
const MIN_CONNECTIONS = 3;
/** A proxy that drops fewer new connections may be enforcing a connection limit. */
const MIN_DROPPED_ATTEMPTS = 2;
/** No broker starts faster. */
const RESTART_MILLIS = 3000;
/** From the handover of the leaderships to the closing of the listeners. */
export const SHUTDOWN_MILLIS = 30_000;
/** A broker closes its listeners a heartbeat or two after its partitions have moved (`broker.heartbeat.interval.ms`). */
export const HANDOVER_MILLIS = 5000;

/** A listener closed all its connections. */
interface Closure {
  readonly at: PacketPosition;
  readonly closed: readonly Connection[];
  /** Connections that it never served as it went down: the kernel accepts them until the listening socket is closed. */
  readonly backlog: readonly Connection[];
  /** Attempts to connect until it was back. */
  readonly failed: readonly Connection[];
  readonly back: PacketPosition | null;
}

export interface Stop extends Closure {
  readonly server: Server;
  /** False where it may have closed idle connections: then it counts only together with another listener's stop. */
  readonly isProven: boolean;
  /** When it sent clients to other leaders just before, if it led nothing at the end. */
  readonly handover: PacketPosition | null;
  /** The requests that were in flight. */
  readonly cutOff: readonly Origin[];
  /** It served Produce or Fetch to the end, and had left no ISR. */
  readonly wasBusy: boolean;
  /** It was busy, and the capture would have shown it send those clients to other leaders. */
  readonly isAbrupt: boolean;
}

/** Every stop of every listener. A server that dislikes a client, or closes idle connections, goes on serving others. */
export const stops = derived((cluster): Stop[] => {
  // A connection that is not accepted has no TLS server name, so it counts for every name of its address.
  const notAccepted = indexed(
    tcpConnections(cluster).filter((each) => each.server.isShared && isNotAccepted(each)),
    ({ server }) => server.address,
  );
  return [...indexed(tcpConnections(cluster), ({ server }) => server)].flatMap(([server, own]) => {
    if (!isForKafka(cluster, server)) return [];
    const all = server.isShared && server.name !== null ? inOrder([...own, ...(notAccepted.get(server.address) ?? [])]) : own;
    return Array.from(closuresOf(cluster, server, all), (closure) => stopOf(cluster, server, closure));
  });
});

/** Whether the server fell silent while a connection was open, in a capture that may lack the proof of a stop. */
export function mayBeOfStop(cluster: Cluster, { server, first, ended, last }: Connection): boolean {
  return lacksPackets(cluster) && elapsed(first, silenceAt(cluster, server, ended ?? last)?.from ?? null) > -STOP_MILLIS;
}

/** The latest silence of a server that had begun by the end of a closure. */
function silenceAt(cluster: Cluster, server: Server, at: PacketPosition): Silence | undefined {
  return lastWhere(history(cluster).silences.get(server) ?? [], ({ from }) => from === null || elapsed(at, from) < STOP_MILLIS);
}

/** A connection whose FIN is missing seems to outlive a stop. Then the server's silence decides. */
function seemsStopped(cluster: Cluster, server: Server, at: PacketPosition, closed: number): boolean {
  const silence = lacksPackets(cluster) && closed >= MIN_CONNECTIONS ? silenceAt(cluster, server, at) : undefined;
  return Boolean(silence?.from) && elapsed(at, silence?.to ?? cluster.capture.end) >= STOP_MILLIS + RESTART_MILLIS;
}

const history = derived((cluster) => ({
  unanswered: indexed(
    cluster.connections.unanswered.all().flatMap(({ origin, reason }) => (isClosed(reason) ? origin : [])),
    (origin) => connectionOf(cluster, origin),
  ),
  redirects: indexed(cluster.servers.redirects.values(), ({ server }) => server),
  silences: indexed(cluster.servers.silences(), ({ server }) => server),
}));

function stopOf(cluster: Cluster, server: Server, closure: Closure): Stop {
  const { at, closed, failed } = closure;
  const { unanswered, redirects } = history(cluster);
  const cutOff = closed.flatMap((connection) => unanswered.get(connection) ?? []).filter(({ first }) => isAfter(at, first));
  const transfers = cutOff.filter(({ apiKey }) => recordApis.has(apiKey));
  const lastProduce = silenceAt(cluster, server, at)?.lastProduce ?? null;
  const redirect = lastWhere(redirects.get(server) ?? [], (each) => !isAfter(each.at, at))?.at ?? null;
  // The model records one NOT_LEADER response every 4 s. A Produce response later than that means that the broker led again.
  const ledAgain = elapsed(redirect, lastProduce) >= SILENCE_MILLIS;
  const hasRedirected = elapsed(redirect, at) < SHUTDOWN_MILLIS && !ledAgain;
  const isServing = transfers.length > 0 || (!hasRedirected && elapsed(lastProduce, at) < STOP_MILLIS);
  // After its handover a broker still gets Fetch: from consumers of its rack (KIP-392), and for partitions without a leader.
  const wasBusy = isServing && !hasLeftIsr(cluster, server, at, lastProduce);
  const handover = hasRedirected && !wasBusy ? redirect : null;
  const before = { ...at, seconds: at.seconds - HANDOVER_MILLIS / 1000 };
  const isWhole = (endpoint: string) => wouldShow(cluster, { server, endpoint }, before, at);
  const isWitnessed = transfers.some(({ endpoint }) => isWhole(endpoint)) || closed.every(({ client }) => isWhole(client));
  const isBackAtOnce = elapsed(at, closure.back) < RESTART_MILLIS;
  const cutOffRecords = transfers.length > 0 && (closed.length >= MIN_CONNECTIONS || !wasBusy);
  const isProven = failed.length > 0 || (!isBackAtOnce && (handover !== null || cutOffRecords));
  return { ...closure, server, isProven, handover, cutOff, wasBusy, isAbrupt: wasBusy && !hasRedirected && isWitnessed };
}

/** A controlled shutdown takes a broker out of every ISR while it still runs; a crash does so only afterwards. */
function hasLeftIsr(cluster: Cluster, server: Server, at: PacketPosition, lastProduce: PacketPosition | null): boolean {
  return outOfSyncPeriodsWithin(cluster, server, interval(at, at, SHUTDOWN_MILLIS)).some(({ nodeId, state, back }) => {
    const wasActiveAgain = elapsed(back, at) > 0 || elapsed(state.since, lastProduce) > EARLY_MILLIS;
    return nodeId === brokerAt(cluster, server).nodeId && !wasActiveAgain;
  });
}

/** The moments at which a server closed connections, and none that was open lived on. `all` are in the order in which they began. */
function* closuresOf(cluster: Cluster, server: Server, all: readonly Connection[]): Generator<Closure> {
  const endOf = ({ ended, last }: Connection) => ended ?? last;
  const closings = all
    .filter((each) => each.endedBy === 'server' && isServed(each))
    .sort((one, other) => compareTimes(endOf(one), endOf(other)));
  let begun = 0;
  let lastServed = -1;
  let stoppedAfter = -1;
  let servedUntil: PacketPosition | null = null;
  for (let index = 0; index < closings.length; ) {
    const from = index++;
    const at = endOf(closings[from] as Connection);
    while (index < closings.length && elapsed(at, endOf(closings[index] as Connection)) < STOP_MILLIS) index++;
    const closed = closings.slice(from, index);
    const end = endOf(closed.at(-1) as Connection);
    for (let next = all[begun]; next !== undefined && !isAfter(next.first, end); next = all[++begun]) {
      if (!isServed(next)) continue;
      lastServed = begun;
      if (servedUntil === null || isAfter(endOf(next), servedUntil)) servedUntil = endOf(next);
    }
    const closedAll = elapsed(at, servedUntil) < STOP_MILLIS;
    const isStillDown = stoppedAfter === lastServed;
    if (isStillDown || !(closedAll || seemsStopped(cluster, server, at, closed.length))) continue;
    stoppedAfter = lastServed;
    let again = begun;
    while (again < all.length && !isServed(all[again] as Connection)) again++;
    const attempts = all.slice(lastServed + 1, again).filter(({ first }) => elapsed(first, at) < STOP_MILLIS);
    const failed = attempts.some(isNotAccepted) || attempts.filter(isDroppedByProxy).length >= MIN_DROPPED_ATTEMPTS ? attempts : [];
    const backlog = attempts.filter(({ first }) => elapsed(at, first) < STOP_MILLIS);
    // Connections that came and went within the moment were closed one by one.
    const open = closed.filter(({ first }) => isAfter(at, first));
    yield { at, closed: failed.length > 0 ? closed : open, backlog, failed, back: all[again]?.first ?? null };
  }
}

export function isNotAccepted(connection: Connection): boolean {
  return connection.answer === 'refused' || isIgnored(connection);
}

/** A proxy that routes by the TLS server name accepts the connection, and closes it when it cannot reach that broker. */
function isDroppedByProxy({ server, serverBytes, endedBy }: Connection): boolean {
  return server.isShared && server.name !== null && serverBytes === 0 && endedBy === 'server';
}

/** A lone reset is a refusal whose SYN is missing. */
function isServed({ answer, serverBytes, attempts, endedBy, isReset, first, ended }: Connection): boolean {
  const isLoneReset = isReset && first.number === ended?.number;
  return answer === 'accepted' && (serverBytes > 0 || (attempts === 0 && !isLoneReset) || endedBy !== 'server');
}
