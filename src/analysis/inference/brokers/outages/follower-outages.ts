import { groupBy, lastWhere } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isBefore, isKnownBefore } from '../../../../request/instants.ts';
import { clusterIdOf } from '../../../entities/brokers/brokers.ts';
import { SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import type { Model } from '../../../model/model.ts';
import { type IntervalIndex, interval } from '../../statistics/intervals.ts';
import type { ResponseWait } from '../waits.ts';
import { coveredWaits } from './freezes.ts';
import { indexByTime, type Outage } from './outage.ts';
import { ISR_REMOVAL_MILLIS, isDelayedBy, isProvenByCapture, isrExitOf, outageDelaying } from './outage-delays.ts';
import { isSameNode, suspectedOutages } from './silent-followers.ts';
import { BROKER_SHUTDOWN_MILLIS } from './stop-timings.ts';

// A wait is a request whose response was late or missing.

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
      const leftIsrWhileFetching = isBefore(exit, suspect.first);
      confirmedByIsr.push(leftIsrWhileFetching ? { ...suspect, kind: 'shutdown', first: exit } : suspect);
    }
  }

  const unexplainedWaits = unexplainedIsrWaits(model, indexByTime([...knownOutages, ...confirmedByIsr]));
  return [...confirmedByIsr, ...confirmedByWaits(model, remainingSuspects, unexplainedWaits)];
}

function confirmedByWaits(model: Model, suspects: readonly Outage[], waits: readonly ResponseWait[]): Outage[] {
  const waitsByCluster = groupBy(waits, ({ broker }) => broker.clusterId);
  return suspects.filter((suspect) => {
    const waitsInCluster = waitsByCluster.get(clusterIdOf(model, suspect.observedServer)) ?? [];
    return causedWait(model, suspect, waitsInCluster);
  });
}

/** When a follower that closed its connection left the ISR; null unless that was at about the same time. */
function isrExitNearStop(model: Model, suspect: Outage): PacketPosition | null {
  if (suspect.kind !== 'stopped') return null;

  const exit = isrExitOf(model, suspect);
  if (exit === null) return null;

  const stoppedAt = suspect.first;
  if (isKnownBefore(exit, stoppedAt)) {
    const fitsShutdown = elapsed(exit, stoppedAt) < BROKER_SHUTDOWN_MILLIS;
    return fitsShutdown ? exit : null;
  }

  const fitsCrash = elapsed(stoppedAt, exit) < ISR_REMOVAL_MILLIS;
  return fitsCrash ? exit : null;
}

/**
 * Whether the same broker has a known outage soon afterwards. In a controlled shutdown, it stops fetching before it closes its listeners.
 */
function isStartOfKnownOutage(model: Model, suspect: Outage, knownOutages: IntervalIndex<Outage>): boolean {
  const soonAfter = interval(suspect.first, suspect.first, { millisAfter: BROKER_SHUTDOWN_MILLIS });
  return knownOutages.findLast(soonAfter, (outage) => isSameNode(model, outage, suspect)) !== undefined;
}

/** The long waits of requests that need the whole ISR, sorted by time. A wait that another outage explains proves nothing. */
function unexplainedIsrWaits(model: Model, knownOutages: IntervalIndex<Outage>): ResponseWait[] {
  return coveredWaits(model)
    .filter(({ needsIsr, overdueMillis }) => needsIsr && overdueMillis >= SILENCE_MILLIS)
    .filter((wait) => isProvenByCapture(model, wait) && !outageDelaying(model, knownOutages, wait));
}

/** Whether a suspect caused the last of the waits that began before it stopped blocking writes. */
function causedWait(model: Model, suspect: Outage, isrWaits: readonly ResponseWait[]): boolean {
  const blockingMillis = millisSilentInIsr(model, suspect);
  const wait = lastWhere(isrWaits, ({ request }) => elapsed(suspect.first, request.sentAt) < blockingMillis);
  return wait !== undefined && isDelayedBy(model, suspect, wait);
}

/** A silent follower holds up writes until it fetches again or leaves the ISR, which takes at most ISR_REMOVAL_MILLIS. */
function millisSilentInIsr(model: Model, suspect: Outage): number {
  const silentMillis = elapsed(suspect.first, suspect.recoveredAt ?? model.capture.end);
  const exit = isrExitOf(model, suspect);
  const inIsrMillis = exit === null ? ISR_REMOVAL_MILLIS : Math.min(ISR_REMOVAL_MILLIS, elapsed(suspect.first, exit));
  return Math.min(silentMillis, inIsrMillis);
}
