import { groupBy, lastWhere } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter, isKnownBefore } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { type CapturedConnection, connectionOf } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { ResponseSilence } from '../../model/servers.ts';
import { lacksPackets } from '../coverage.ts';
import { isDroppedByProxy, isNotAccepted, isServed, showsWork } from './connection-outcomes.ts';

// A connection is "served" if the listener accepted it and did not just drop it. It also "shows work" if it proves that the listener was
// running at its first captured packet, which an idle connection from before the capture doesn't. `elapsed(a, b)` is b - a in milliseconds.
// It is NaN if a time is null, so that every comparison with it is false.

/** A broker that stops closes all its connections within this time (`SocketServer.shutdown`). */
export const STOP_MILLIS = 2000;
/** Fewer connections may have been closed at the same time by coincidence. */
export const MIN_CONNECTIONS = 3;
/** A proxy that drops fewer new connections may be enforcing a connection limit. */
const MIN_DROPPED_ATTEMPTS = 2;
/** The shortest time in which a broker can restart. */
export const RESTART_MILLIS = 3000;
/** The longest time from the handover of a broker's leaderships to the closing of its listeners. */
export const SHUTDOWN_MILLIS = 30_000;

/** A listener closed all its connections. stops.ts judges whether its broker stopped, and how. */
export interface Closure {
  readonly at: PacketPosition;
  readonly closed: readonly CapturedConnection[];
  /** Connections that the listener never served as it went down. The kernel keeps accepting them until the listening socket is closed. */
  readonly backlog: readonly CapturedConnection[];
  /** The connection attempts that failed before the listener was back. */
  readonly failed: readonly CapturedConnection[];
  /** When the listener next served a new connection; null if it never did. */
  readonly back: PacketPosition | null;
}

/** Finds the moments at which a server closed connections and no open connection survived. `connections` must be sorted by start time. */
export function* closuresOf(model: Model, server: Server, connections: readonly CapturedConnection[]): Generator<Closure> {
  const closedByServer = connections
    .filter((connection) => connection.endedBy === 'server' && isServed(connection))
    .sort((one, other) => compareTimes(endOf(one), endOf(other)));
  const listener = new ListenerState(connections, endedWithLateResponse(model));

  // Each round examines one burst: the connections that were closed within STOP_MILLIS of the first.
  let burstEnd = 0;
  while (burstEnd < closedByServer.length) {
    const burstStart = burstEnd;
    const firstCloseAt = endOf(closedByServer[burstStart] as CapturedConnection);
    burstEnd = skipWhile(closedByServer, burstStart + 1, (connection) => elapsed(firstCloseAt, endOf(connection)) < STOP_MILLIS);
    const lastCloseAt = endOf(closedByServer[burstEnd - 1] as CapturedConnection);

    listener.advanceTo(lastCloseAt);
    if (listener.isStopped) continue;

    // A connection may only seem to survive a stop, because its FIN came late or is missing from the capture.
    const isLargeBurst = burstEnd - burstStart >= MIN_CONNECTIONS;
    const hasLateFins = isLargeBurst && listener.hasLateFins(firstCloseAt);
    const lacksFins = isLargeBurst && lacksPackets(model) && fellSilent(model, server, firstCloseAt);
    const isClosure = listener.hasClosedAll(firstCloseAt) || hasLateFins || lacksFins;
    if (!isClosure) continue;

    listener.markStopped();
    // The connections with late FINs belong to the burst: they are those that were already open during it.
    if (hasLateFins) burstEnd = skipWhile(closedByServer, burstEnd, ({ first }) => !isAfter(first, lastCloseAt));
    yield closureAt(firstCloseAt, closedByServer.slice(burstStart, burstEnd), listener);
  }
}

/**
 * The connections that ended at about the time at which a late response arrived. The server may have closed these even if the client's FIN
 * was captured first: a network outage that held up the response also holds up the server's FIN.
 */
const endedWithLateResponse = memoized((model) => {
  const connections = new Set<CapturedConnection>();
  for (const { request, until } of model.connections.late.all()) {
    const connection = connectionOf(model, request);
    if (connection && Math.abs(elapsed(until, connection.ended)) < STOP_MILLIS) connections.add(connection);
  }
  return connections;
});

/** Whether a server that had been responding fell silent for longer than a restart takes. */
function fellSilent(model: Model, server: Server, at: PacketPosition): boolean {
  const silence = silenceAt(model, server, at);
  if (silence === undefined || silence.from === null) return false;
  // The broker needs time to finish stopping, and then to start.
  return elapsed(at, silence.to ?? model.capture.end) >= STOP_MILLIS + RESTART_MILLIS;
}

const silencesByServer = memoized((model) => groupBy(model.servers.silences(), ({ server }) => server));

/**
 * The server's latest period without responses that began before `at`, or within the STOP_MILLIS in which a stopping broker may still
 * respond. The period may have ended before `at`. Its `from` is null if it precedes the server's first response.
 */
export function silenceAt(model: Model, server: Server, at: PacketPosition): ResponseSilence | undefined {
  return lastWhere(silencesByServer(model).get(server) ?? [], ({ from }) => from === null || elapsed(at, from) < STOP_MILLIS);
}

function closureAt(at: PacketPosition, closed: readonly CapturedConnection[], listener: ListenerState): Closure {
  // For a closure at 10 s, `attempts` are those that began after 8 s, since earlier ones did not fail because of it. `backlog` are those
  // that began between 8 s and 12 s.
  const attempts = listener.unservedAttempts().filter(({ first }) => elapsed(first, at) < STOP_MILLIS);
  const backlog = attempts.filter(({ first }) => elapsed(at, first) < STOP_MILLIS);
  const back = listener.nextWorkingAt;

  const wasUnreachable = attempts.some(isNotAccepted) || attempts.filter(isDroppedByProxy).length >= MIN_DROPPED_ATTEMPTS;
  if (wasUnreachable) return { at, closed, backlog, failed: attempts, back };

  // Nothing shows that the listener was unreachable. So connections that began after `at` were closed individually, and are left out.
  return { at, closed: closed.filter(({ first }) => isAfter(at, first)), backlog, failed: [], back };
}

/** What the connections of a listener show about it at one time. That time only moves forward, so all closures are found in one pass. */
class ListenerState {
  /** Sorted by start time. */
  readonly #connections: readonly CapturedConnection[];
  readonly #refused: readonly CapturedConnection[];
  readonly #endedLate: ReadonlySet<CapturedConnection>;
  /** The number of connections that have begun. */
  #begunCount = 0;
  /** The last and the next connection that show the listener at work. */
  #lastWorkingIndex = -1;
  #nextWorkingIndex = 0;
  /** The latest end of the served connections that have begun. */
  #servedUntil: PacketPosition | null = null;
  /** The same, but only of the connections that the server didn't close. */
  #keptOpenUntil: PacketPosition | null = null;
  #isStopped = false;

  constructor(connections: readonly CapturedConnection[], endedLate: ReadonlySet<CapturedConnection>) {
    this.#connections = connections;
    this.#refused = connections.filter(({ outcome }) => outcome === 'refused');
    this.#endedLate = endedLate;
  }

  advanceTo(time: PacketPosition): void {
    const begunCount = skipWhile(this.#connections, this.#begunCount, ({ first }) => !isAfter(first, time));
    for (let index = this.#begunCount; index < begunCount; index++) {
      const connection = this.#connections[index] as CapturedConnection;
      if (!isServed(connection)) continue;

      if (showsWork(connection)) {
        this.#lastWorkingIndex = index;
        this.#isStopped = false;
      }

      this.#servedUntil = later(this.#servedUntil, endOf(connection));
      const mayBeClosedByServer = connection.endedBy === 'server' || this.#endedLate.has(connection);
      if (!mayBeClosedByServer) this.#keptOpenUntil = later(this.#keptOpenUntil, endOf(connection));
    }

    this.#begunCount = begunCount;
    this.#nextWorkingIndex = skipWhile(this.#connections, Math.max(this.#nextWorkingIndex, begunCount), (each) => !showsWork(each));
  }

  markStopped(): void {
    this.#isStopped = true;
  }

  /** The listener has not worked since its last closure, so it can't stop again. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  get nextWorkingAt(): PacketPosition | null {
    return this.#connections[this.#nextWorkingIndex]?.first ?? null;
  }

  /** Whether no connection survived a stop that began at this time. */
  hasClosedAll(stopAt: PacketPosition): boolean {
    return elapsed(stopAt, this.#servedUntil) < STOP_MILLIS;
  }

  /**
   * Whether the broker stopped although some of its FINs came more than STOP_MILLIS later. That happens during a network outage, because
   * the kernel sends a FIN only after the data before it has been acknowledged. The listener must have refused a new connection at once,
   * and must have closed all remaining connections itself, within SHUTDOWN_MILLIS and before it worked again.
   */
  hasLateFins(stopAt: PacketPosition): boolean {
    const refusal = lastWhere(this.#refused, ({ first }) => elapsed(stopAt, first) < STOP_MILLIS)?.first ?? null;
    const refusedRightAfterStop = elapsed(stopAt, refusal) >= 0;
    const keptOneOpen = elapsed(stopAt, this.#keptOpenUntil) >= STOP_MILLIS;
    const workedBeforeLastClose = isKnownBefore(this.nextWorkingAt, this.#servedUntil);
    return refusedRightAfterStop && !keptOneOpen && !workedBeforeLastClose && elapsed(stopAt, this.#servedUntil) < SHUTDOWN_MILLIS;
  }

  /** The connections that were not served between the last and the next time at which the listener worked. */
  unservedAttempts(): CapturedConnection[] {
    return this.#connections.slice(this.#lastWorkingIndex + 1, this.#nextWorkingIndex).filter((each) => !isServed(each));
  }
}

/** The index of the first connection from `start` on that fails the test, or else the length of the list. */
function skipWhile(connections: readonly CapturedConnection[], start: number, test: (connection: CapturedConnection) => boolean): number {
  let index = start;
  while (index < connections.length && test(connections[index] as CapturedConnection)) index++;
  return index;
}

function endOf({ ended, last }: CapturedConnection): PacketPosition {
  return ended ?? last;
}

function later(one: PacketPosition | null, other: PacketPosition): PacketPosition {
  return one === null || isAfter(other, one) ? other : one;
}
