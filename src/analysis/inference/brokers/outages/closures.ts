import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { compareTimes, elapsed, isAfter, isBefore, isKnownBefore } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { type CapturedConnection, connectionOf } from '../../../entities/connections/connections.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { lacksPackets } from '../../capture/coverage.ts';
import { isDroppedByProxy, isNotAccepted, isServed } from '../connection-outcomes.ts';
import { endOf, ListenerState, skipWhile } from '../listener-state.ts';
import { fellSilent } from './stop-silences.ts';
import { STOP_MILLIS } from './stop-timings.ts';

/** Fewer connections may have been closed at the same time by coincidence. */
export const MIN_CONNECTIONS = 3;
/** A proxy that drops fewer new connections may be enforcing a connection limit. */
const MIN_DROPPED_ATTEMPTS = 2;

/** A listener closed all its connections. stops.ts judges whether its broker stopped, and how. */
export interface Closure {
  readonly at: PacketPosition;
  readonly closedConnections: readonly CapturedConnection[];
  /** Connections that the listener never served as it went down. The kernel keeps accepting them until the listening socket is closed. */
  readonly backlog: readonly CapturedConnection[];
  /** The connection attempts that failed before the listener was back. */
  readonly failedAttempts: readonly CapturedConnection[];
  /** When the listener next served a new connection; null if it never did. */
  readonly recoveredAt: PacketPosition | null;
}

/** Finds the moments at which a server closed connections and no open connection survived. `connections` must be sorted by start time. */
export function* closuresOf(model: Model, server: Server, connections: readonly CapturedConnection[]): Generator<Closure> {
  const closedByServer = connections
    .filter((connection) => connection.endedBy === 'server' && isServed(connection))
    .sort((one, other) => compareTimes(endOf(one), endOf(other)));
  const listener = new ListenerState(connections, connectionsWithPossiblyDelayedFin(model));

  // Each round examines one burst: the connections that were closed within STOP_MILLIS of the first.
  let nextBurstStart = 0;
  while (nextBurstStart < closedByServer.length) {
    const burstStart = nextBurstStart;
    const firstCloseAt = endOf(closedByServer[burstStart] as CapturedConnection);
    const isInBurst = (connection: CapturedConnection) => elapsed(firstCloseAt, endOf(connection)) < STOP_MILLIS;
    nextBurstStart = skipWhile(closedByServer, burstStart + 1, isInBurst);
    const lastCloseAt = endOf(closedByServer[nextBurstStart - 1] as CapturedConnection);

    listener.advanceTo(lastCloseAt);
    // After a closure, skip all bursts until a new connection proves that the listener is running again.
    if (listener.isStopped) continue;

    // A connection may only seem to survive a stop, because its FIN came late or is missing from the capture.
    const isLargeBurst = nextBurstStart - burstStart >= MIN_CONNECTIONS;
    const hasLateFins = isLargeBurst && listener.hasLateFins(firstCloseAt);
    const hasMissingFins = isLargeBurst && lacksPackets(model) && fellSilent(model, server, firstCloseAt);
    const isClosure = listener.hasClosedAll(firstCloseAt) || hasLateFins || hasMissingFins;
    if (!isClosure) continue;

    listener.markStopped();
    if (hasLateFins) {
      // Extend the burst to the connections whose FINs came late.
      const wasOpenDuringBurst = (connection: CapturedConnection) => !isAfter(connection.first, lastCloseAt);
      nextBurstStart = skipWhile(closedByServer, nextBurstStart, wasOpenDuringBurst);
    }
    yield closureAt(firstCloseAt, closedByServer.slice(burstStart, nextBurstStart), listener);
  }
}

/**
 * The connections that the server may have closed first, even if the capture shows the client's FIN first. Each ended at about the time of
 * a late response, and a network outage that held up the response would also hold up the server's FIN.
 */
const connectionsWithPossiblyDelayedFin = memoized((model) => {
  const connections = new Set<CapturedConnection>();
  for (const { request, responseEnd } of model.connections.late.all()) {
    const connection = connectionOf(model, request);
    if (connection && Math.abs(elapsed(responseEnd, connection.ended)) < STOP_MILLIS) connections.add(connection);
  }
  return connections;
});

function closureAt(at: PacketPosition, closed: readonly CapturedConnection[], listener: ListenerState): Closure {
  const beganAroundClosure = ({ first }: CapturedConnection) => Math.abs(elapsed(at, first)) < STOP_MILLIS;
  const beganAfterClosure = ({ first }: CapturedConnection) => isKnownBefore(at, first);
  const attempts = listener.unservedAttempts().filter((attempt) => beganAroundClosure(attempt) || beganAfterClosure(attempt));
  const closure = {
    at,
    closedConnections: closed,
    backlog: attempts.filter(beganAroundClosure),
    failedAttempts: attempts,
    recoveredAt: listener.nextSeenRunningAt,
  };

  const wasUnreachable = attempts.some(isNotAccepted) || attempts.filter(isDroppedByProxy).length >= MIN_DROPPED_ATTEMPTS;
  if (wasUnreachable) return closure;

  // The listener may have stayed reachable, so the closure explains only the connections that were already open.
  const alreadyOpen = closed.filter(({ first }) => isBefore(first, at));
  return { ...closure, closedConnections: alreadyOpen, failedAttempts: [] };
}
