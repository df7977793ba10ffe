import { groupBy, sumOf } from '../../../../base/collections.ts';
import { FETCH, PRODUCE } from '../../../../protocol/schema/api-keys.ts';
import { elapsed, isKnownBefore } from '../../../../request/instants.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../../../../request/timings.ts';
import { clusterSize, isController, mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { connectionsOfHost } from '../../../entities/connections/connections.ts';
import { lossesOf } from '../../../entities/replication/losses.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { showsAllRequests } from '../../capture/capture-point.ts';
import { brokerOf, type Outage, stoppedAt } from './outage.ts';
import { ISR_REMOVAL_MILLIS } from './outage-delays.ts';
import { waitsByCause } from './outage-waits.ts';
import { HANDOVER_MILLIS } from './stop-timings.ts';
import type { Stop } from './stops.ts';

// In a controlled shutdown, a broker hands its partitions over to other brokers before it stops. An outage's `stops` say how each listener
// closed its connections: `wasBusy` if it served Produce or Fetch until then, and `isAbrupt` if there evidently was no handover.
// An outage begins at `first`, which may be the start of the handover. `stoppedAt` is when the connections closed, and so may be later.

const lossesByServer = memoized((model) => groupBy(lossesOf(model), ({ request }) => request.server));

/** The records that the broker acknowledged shortly before it stopped, and that the log lacked afterwards. */
export function recordsLostIn(model: Model, outage: Outage): number {
  const losses = listenersOf(model, outage).flatMap((server) => lossesByServer(model).get(server) ?? []);
  const lossesAtStop = losses.filter(({ request, proof }) => {
    const wasSentBeforeStop = elapsed(request.sentAt, stoppedAt(outage)) >= 0;
    // Older records had reached all in-sync followers, since a follower that lags by ISR_REMOVAL_MILLIS leaves the ISR.
    const mayBeUnreplicated = elapsed(request.answeredAt, outage.first) < ISR_REMOVAL_MILLIS;
    // The outage can't explain a loss that was already proven EARLY_MILLIS before the outage began.
    const isNewLoss = elapsed(proof.answeredAt, outage.first) < EARLY_MILLIS;
    return wasSentBeforeStop && mayBeUnreplicated && isNewLoss;
  });
  return sumOf(lossesAtStop, ({ records }) => records);
}

function listenersOf(model: Model, outage: Outage) {
  return [...new Set([...outage.servers, ...brokerOf(model, outage).servers])];
}

/** Whether any listener of the broker responded after the stop, or the broker registered with the controller. */
export function isSeenAgain(model: Model, outage: Outage): boolean {
  if (outage.recoveredAt !== null) return true;

  const registrationTimes = model.servers.announcements
    .all()
    .filter(({ kind, nodeId }) => kind === 'start' && nodeId === outage.nodeId)
    .filter(({ server }) => mayBeOneCluster(model, server, outage.observedServer))
    .map(({ at }) => at);
  const responseTimes = listenersOf(model, outage).map((server) => model.servers.of(server).lastResponse);
  return [...registrationTimes, ...responseTimes].some((at) => elapsed(stoppedAt(outage), at) > EARLY_MILLIS);
}

/** Whether a stop may have been harmless: other brokers took over after a handover, or other voters took over from a controller. */
export function mayHaveFailedOver(model: Model, outage: Outage, failedAttemptCount: number): boolean {
  if (isController(model, outage)) return true;
  // Clients failed to connect, and there was no other broker to take over.
  if (failedAttemptCount > 0 && clusterSize(model) === 1) return false;
  if (outage.kind === 'shutdown') return true;

  const areClosesCaptured = outage.stops.length > 0;
  if (areClosesCaptured) return closesSuggestFailover(model, outage, failedAttemptCount);

  const hasDelayedRequests = waitsByCause(model).has(outage);
  return !hasDelayedRequests;
}

function closesSuggestFailover(model: Model, outage: Outage, failedAttemptCount: number): boolean {
  const wasGraceful = outage.stops.every(({ isAbrupt }) => !isAbrupt);
  if (wasGraceful && failedAttemptCount === 0) return true;

  // A broker that was idle when it stopped may have had no partitions left to hand over.
  const wasIdle = !outage.stops.some(({ wasBusy }) => wasBusy);
  return (wasIdle && otherBrokerKeptServing(model, outage)) || mayHaveMissedHandover(model, outage);
}

/**
 * Whether clients may have gone on at brokers that the capture lacks. Nothing shows a crash, and the failed connection attempts ended within
 * the time that clients take to find a new leader.
 */
export function mayHaveFailedOverUnseen(model: Model, { stops, first, observedServer }: Outage): boolean {
  // An address with several TLS server names leads to the other brokers too.
  const showsOtherBrokers = showsAllRequests(model) || observedServer.isShared;
  if (showsOtherBrokers || clusterSize(model) === 1 || stops.some(({ isAbrupt }) => isAbrupt)) return false;

  const attempts = stops.flatMap(({ failedAttempts }) => failedAttempts);
  const isSeenAtOtherBrokers = ({ host }: CapturedConnection) =>
    connectionsOfHost(model, host).some(({ server }) => server.host !== observedServer.host);
  return !attempts.every(isSeenAtOtherBrokers) && attempts.every((attempt) => elapsed(first, attempt.first) < RECOVERY_MILLIS);
}

/** The servers that transferred records. */
const recordServers = memoized((model) => [...model.servers.states.values()].filter(({ apis }) => apis.has(PRODUCE) || apis.has(FETCH)));

function otherBrokerKeptServing(model: Model, outage: Outage): boolean {
  return recordServers(model)
    .filter(({ server }) => mayBeOneCluster(model, server, outage.observedServer) && !outage.servers.includes(server))
    .some(({ lastResponse }) => isKnownBefore(outage.first, lastResponse));
}

/** The capture began shortly before the broker stopped, and doesn't show that it led a partition. It may have handed them over earlier. */
export function mayHaveMissedHandover({ capture }: Model, { stops, first }: Outage): boolean {
  // A connection without a captured SYN is older than the capture.
  const wasIdleFromTheStart = ({ wasBusy, wasOnlyFetchedFrom, closedConnections }: Stop) =>
    (!wasBusy || wasOnlyFetchedFrom) && closedConnections.some(({ synCount }) => synCount === 0);
  return elapsed(capture.start, first) < HANDOVER_MILLIS && stops.some(wasIdleFromTheStart);
}
