import { groupBy } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, inOrder, isKnownBefore, spanOf } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import { isExpectedToBeKafka } from '../../../entities/brokers/kafka-servers.ts';
import { tcpConnections } from '../../../entities/connections/connections.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { millisCapturedAfter, millisCapturedBefore } from '../../capture/captured-spans.ts';
import { wouldShowTraffic } from '../../capture/coverage.ts';
import { outOfSyncPeriodsWithin } from '../../replication/isr.ts';
import { interval } from '../../statistics/intervals.ts';
import { isNotAccepted } from '../connection-outcomes.ts';
import { type Closure, closuresOf, MIN_CONNECTIONS } from './closures.ts';
import { type FinalActivity, finalActivityOf } from './final-activity.ts';
import { lastRedirects } from './redirects.ts';
import { BROKER_SHUTDOWN_MILLIS, HANDOVER_MILLIS, RESTART_MILLIS } from './stop-timings.ts';

// In a controlled shutdown, a broker first hands its partitions over to other brokers. It leaves every ISR, and answers its clients with
// NOT_LEADER_OR_FOLLOWER, which is called a redirect here. Only then does it close its connections. After a crash they close first.

/** A listener closed all its connections, probably because its broker stopped. */
export interface Stop extends Closure {
  readonly server: Server;
  /** False if the listener may only have closed idle connections. Such a stop counts only if another listener stopped too. */
  readonly isProven: boolean;
  /**
   * When the broker began to hand over its partitions. Null if it redirected no client shortly before the stop, or if it still led
   * partitions at the end.
   */
  readonly handoverAt: PacketPosition | null;
  /** The requests that were in flight when the connections closed. */
  readonly cutOff: readonly RequestInfo[];
  /** The broker served Produce or Fetch until the stop, and had not handed over its partitions. */
  readonly wasBusy: boolean;
  /** It was busy only with Fetch requests, which don't show that it still led partitions. */
  readonly wasOnlyFetchedFrom: boolean;
  /** There was no handover: either the broker stayed in an ISR, or it was busy and its fully captured last seconds have no redirect. */
  readonly isAbrupt: boolean;
}

/** All stops of all listeners. A server that rejects one client or closes idle connections keeps serving others, so that is not a stop. */
export const stops = memoized((model): Stop[] => {
  // A sidecar proxy accepts connections even if the broker is down, so a client's packets alone don't show that the broker was up. A
  // connection of which only one direction was captured therefore counts only if it has data from the server.
  const conclusiveConnections = tcpConnections(model).filter(({ isOneWay, serverBytes }) => !isOneWay || serverBytes > 0);

  return [...groupBy(conclusiveConnections, ({ server }) => server)].flatMap(([server, ownConnections]) => {
    if (!isExpectedToBeKafka(model, server)) return [];

    // A connection that was not accepted has no TLS server name, so it counts for every named server at its address.
    const isOneOfSeveralNames = server.isShared && server.name !== null;
    const notAccepted = notAcceptedBySharedAddress(model).get(server.address) ?? [];
    const connections = isOneOfSeveralNames ? inOrder([...ownConnections, ...notAccepted]) : ownConnections;
    return Array.from(closuresOf(model, server, connections), (closure) => stopOf(model, server, closure));
  });
});

const notAcceptedBySharedAddress = memoized((model) => {
  const notAccepted = tcpConnections(model).filter((each) => each.server.isShared && isNotAccepted(each));
  return groupBy(notAccepted, ({ server }) => server.address);
});

function stopOf(model: Model, server: Server, closure: Closure): Stop {
  const activity = finalActivityOf(model, server, closure);
  const { cutOff, wasBusy, wasOnlyFetchedFrom, hasRedirected, isrExits } = activity;
  const isProven = provesStop(model, server, closure, activity);

  const hasStayedInIsr = stayedInIsr(model, server, closure);
  const hasHandedOver = hasRedirected && !wasBusy && !hasStayedInIsr;
  const handoverAt = hasHandedOver ? spanOf([...lastRedirects(model, server, closure.at), ...isrExits]).first : null;

  const wasBusyWithoutRedirect = wasBusy && !hasRedirected;
  const isAbrupt = hasStayedInIsr || (wasBusyWithoutRedirect && wouldShowHandover(model, server, closure, activity));
  return { ...closure, server, cutOff, wasBusy, wasOnlyFetchedFrom, isProven, handoverAt, isAbrupt };
}

function provesStop(model: Model, server: Server, closure: Closure, activity: FinalActivity): boolean {
  if (closure.failedAttempts.length > 0) return true;

  const wasBackAtOnce = elapsed(closure.at, closure.recoveredAt) < RESTART_MILLIS;
  if (wasBackAtOnce) return false;

  // A running broker also closes single connections, as after a failed Produce with acks=0. So if only a few were closed, the capture must
  // go on for long enough to show that the broker served no new one.
  const hasClosedMany = closure.closedConnections.length >= MIN_CONNECTIONS;
  if (!hasClosedMany && millisCapturedAfter(model, server, closure.at) < RESTART_MILLIS) return false;

  // A broker that was busy until the end can only have stopped by a crash, which cuts off Produce or Fetch, and closes many connections.
  const hasCutOffRecords = activity.cutOffRecordRequests.length > 0;
  if (activity.wasBusy) return hasCutOffRecords && hasClosedMany;

  // The broker was not busy. A cut-off Produce or Fetch, or a redirect, shows that it did more than close idle connections.
  return hasCutOffRecords || activity.hasRedirected;
}

/** Whether the broker was still listed in an ISR well after it had stopped, which rules out a controlled shutdown. */
function stayedInIsr(model: Model, server: Server, { at, recoveredAt }: Closure): boolean {
  const shortlyAfter = interval(at, at, { millisAfter: BROKER_SHUTDOWN_MILLIS });
  return outOfSyncPeriodsWithin(model, server, shortlyAfter).some(({ nodeId, inSyncState }) => {
    if (inSyncState === null || nodeId !== brokerAt(model, server).nodeId) return false;
    // The last member of an ISR can't be removed from it.
    if (inSyncState.isr.length < 2) return false;

    const { since: firstListedAt, lastSeenAt: lastListedAt } = inSyncState;
    // A broker that has restarted may be in the ISR again.
    if (isKnownBefore(recoveredAt, lastListedAt)) return false;

    const wasListedWellAfterStop = elapsed(at, lastListedAt) > EARLY_MILLIS;
    return isKnownBefore(firstListedAt, at) && wasListedWellAfterStop;
  });
}

/** Whether the last seconds before a stop were captured well enough that a redirect can't have been missed. */
function wouldShowHandover(
  model: Model,
  server: Server,
  { at, closedConnections }: Closure,
  { cutOffRecordRequests, wasOnlyFetchedFrom }: FinalActivity,
): boolean {
  const mayHaveHandedOverBeforeCapture = wasOnlyFetchedFrom && millisCapturedBefore(model, server, at) < BROKER_SHUTDOWN_MILLIS;
  if (mayHaveHandedOverBeforeCapture) return false;

  const handoverStart = { ...at, seconds: at.seconds - HANDOVER_MILLIS / 1000 };
  const isFullyCaptured = (endpoint: string) => wouldShowTraffic(model, { server, endpoint }, handoverStart, at);
  return (
    cutOffRecordRequests.some(({ endpoint }) => isFullyCaptured(endpoint)) ||
    closedConnections.every(({ client }) => isFullyCaptured(client))
  );
}
