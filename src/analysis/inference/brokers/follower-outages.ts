import { groupBy, lastWhere } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { brokerAt, clusterIdOf, mayBeOneCluster } from '../../entities/brokers.ts';
import { connectionOf } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { SILENCE_MILLIS } from '../../model/servers.ts';
import { wouldShowTraffic } from '../coverage.ts';
import { type IntervalIndex, interval } from '../intervals.ts';
import { SHUTDOWN_MILLIS } from './closures.ts';
import { coveredWaits } from './freezes.ts';
import { brokerOf, indexByTime, type Outage } from './outage.ts';
import { ISR_MILLIS, isDelayedBy, isProvenByCapture, isrExitOf, outageDelaying } from './outage-delays.ts';
import { type ResponseWait, waits } from './waits.ts';

// An outage lasts from `first` until `back`, which is null if the broker was not seen again. A wait is the time that a client spent waiting
// for a slow or missing response. EARLY_MILLIS is the tolerance within which two events count as simultaneous.

/**
 * Infers outages of brokers that the capture shows only as followers. A follower that stops fetching is a suspect. It counts as down if it
 * left the ISR around that time, or if its leaders then began to delay requests that need the whole ISR.
 */
export function followerOutages(model: Model, knownOutages: readonly Outage[]): Outage[] {
  const knownByTime = indexByTime(knownOutages);
  const confirmedByIsr: Outage[] = [];
  const remainingSuspects: Outage[] = [];
  for (const suspect of suspectedOutages(model, knownByTime)) {
    const exit = isrExitNearStop(model, suspect);
    if (exit === null) {
      remainingSuspects.push(suspect);
    } else if (!isStartOfKnownOutage(model, suspect, knownByTime)) {
      // In a controlled shutdown, a broker leaves the ISR while it is still fetching.
      const isShutdown = isAfter(suspect.first, exit);
      confirmedByIsr.push(isShutdown ? { ...suspect, kind: 'shutdown', first: exit } : suspect);
    }
  }

  const unexplainedWaits = unexplainedIsrWaits(model, indexByTime([...knownOutages, ...confirmedByIsr]));
  const waitsByCluster = groupBy(unexplainedWaits, ({ broker }) => broker.clusterId);
  const confirmedByDelay = remainingSuspects.filter((suspect) => {
    const waitsInCluster = waitsByCluster.get(clusterIdOf(model, suspect.observedServer)) ?? [];
    return causedWait(model, suspect, waitsInCluster);
  });
  return [...confirmedByIsr, ...confirmedByDelay];
}

/** A tentative outage for each period in which a follower sent no Fetch, unless something else in the capture explains that. */
function* suspectedOutages(model: Model, knownOutages: IntervalIndex<Outage>): Generator<Outage> {
  for (const { nodeId, lastFetch, to: back } of model.servers.followerSilences()) {
    const { server: leader, answeredAt: first } = lastFetch;
    const suspect: Outage = { kind: 'unresponsive', nodeId, servers: [], observedServer: leader, first, back, stops: [] };
    if (wasAlreadyDown(model, suspect, knownOutages)) continue;

    const isLongEnough = elapsed(first, back ?? model.capture.end) >= SILENCE_MILLIS;
    if (!isLongEnough || !wouldShowTraffic(model, { server: leader }, first, back)) continue;
    if (isWaitingForLeader(model, lastFetch)) continue;

    const connection = connectionOf(model, lastFetch);
    const hasClosedConnection = connection?.endedBy === 'client' && elapsed(first, connection.ended) < EARLY_MILLIS;
    if (!hasClosedConnection) {
      yield suspect;
      continue;
    }

    // A healthy follower also closes its connection once the leader has lost its partitions. So the close is no evidence against the
    // follower if the leader had an outage at that time.
    const aroundClose = interval(first, connection.ended, EARLY_MILLIS, EARLY_MILLIS);
    const outageOfLeader = knownOutages.findLast(aroundClose, (outage) => brokerOf(model, outage) === brokerAt(model, leader));
    if (outageOfLeader === undefined) yield { ...suspect, kind: 'stopped' };
  }
}

function wasAlreadyDown(model: Model, suspect: Outage, knownOutages: IntervalIndex<Outage>): boolean {
  const beganLater = (outage: Outage) => elapsed(suspect.first, outage.first) > EARLY_MILLIS;
  const silence = interval(suspect.first, suspect.back);
  return knownOutages.findLast(silence, (outage) => isSameNode(model, outage, suspect) && !beganLater(outage)) !== undefined;
}

function isSameNode(model: Model, one: Outage, other: Outage): boolean {
  return one.nodeId === other.nodeId && mayBeOneCluster(model, one.observedServer, other.observedServer);
}

const waitsByEndpoint = memoized((model) => groupBy(waits(model), ({ request }) => request.endpoint));

/** If a follower's last Fetch is itself waiting for a response, the leader is the silent one. */
function isWaitingForLeader(model: Model, lastFetch: RequestInfo): boolean {
  const waitsOfConnection = waitsByEndpoint(model).get(lastFetch.endpoint) ?? [];
  return waitsOfConnection.some(({ request, millis }) => request.sentAt.number === lastFetch.sentAt.number && millis >= SILENCE_MILLIS);
}

/** When a follower that closed its connection left the ISR; null unless that was at about the same time. */
function isrExitNearStop(model: Model, suspect: Outage): PacketPosition | null {
  if (suspect.kind !== 'stopped') return null;

  const exit = isrExitOf(model, suspect);
  const millisAfterStop = elapsed(suspect.first, exit);
  // In a controlled shutdown, the exit precedes the last Fetch by up to SHUTDOWN_MILLIS. After a crash, it follows within ISR_MILLIS.
  return millisAfterStop > -SHUTDOWN_MILLIS && millisAfterStop < ISR_MILLIS ? exit : null;
}

/**
 * Whether the same broker has a known outage soon afterwards. In a controlled shutdown, it stops fetching before it closes its listeners.
 */
function isStartOfKnownOutage(model: Model, suspect: Outage, knownOutages: IntervalIndex<Outage>): boolean {
  const soonAfter = interval(suspect.first, suspect.first, 0, SHUTDOWN_MILLIS);
  return knownOutages.findLast(soonAfter, (outage) => isSameNode(model, outage, suspect)) !== undefined;
}

/** The long waits of requests that need the whole ISR, sorted by time. A wait that another outage explains proves nothing. */
function unexplainedIsrWaits(model: Model, knownOutages: IntervalIndex<Outage>): ResponseWait[] {
  return coveredWaits(model)
    .filter(({ needsIsr, millis }) => needsIsr && millis >= SILENCE_MILLIS)
    .filter((wait) => isProvenByCapture(model, wait) && !outageDelaying(model, knownOutages, wait));
}

/**
 * Whether a suspect delayed a request. A follower delays writes only while it is silent but still in the ISR, from which it is removed
 * within ISR_MILLIS. If it was silent for 60 s and left the ISR after 30 s, the last wait that began before that 30 s mark is tested.
 */
function causedWait(model: Model, suspect: Outage, isrWaits: readonly ResponseWait[]): boolean {
  const exit = isrExitOf(model, suspect);
  const untilExitMillis = exit === null ? ISR_MILLIS : elapsed(suspect.first, exit);
  const silentMillis = elapsed(suspect.first, suspect.back ?? model.capture.end);
  const silentInIsrMillis = Math.min(silentMillis, ISR_MILLIS, untilExitMillis);

  const wait = lastWhere(isrWaits, ({ request }) => elapsed(suspect.first, request.sentAt) < silentInIsrMillis);
  return wait !== undefined && isDelayedBy(model, suspect, wait);
}
