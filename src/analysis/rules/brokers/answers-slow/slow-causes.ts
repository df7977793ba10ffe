// Finds the events that may explain a client's wait for a slow response.

import { groupBy, type NonEmpty } from '../../../../base/collections.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, type Span } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { RECOVERY_MILLIS, TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import { mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import { partitionChanges } from '../../../entities/replication/replicas.ts';
import { brokerOf, type Outage } from '../../../inference/brokers/outages/outage.ts';
import { outageAt } from '../../../inference/brokers/outages/outages.ts';
import type { ResponseWait } from '../../../inference/brokers/waits.ts';
import { minIsrErrors } from '../../../inference/requests/change-effects.ts';
import { reportedErrors } from '../../../inference/requests/triage.ts';
import type { Model } from '../../../model/model.ts';
import type { ReplicationState } from '../../../model/replication/partition-states.ts';

/**
 * The slow broker's outage that overlaps more than half of the waits. It may be at another listener: if the listener that followers use is
 * down, writes at the clients' listener are delayed too.
 */
export function outageDuringMost(model: Model, waits: NonEmpty<ResponseWait>): Outage | null {
  for (const [outage, waitsInOutage] of groupBy(waits, (wait) => outageDuring(model, wait))) {
    if (outage !== undefined && waitsInOutage.length > waits.length / 2) return outage;
  }
  return null;
}

function outageDuring(model: Model, { request, broker }: ResponseWait): Outage | undefined {
  const isOfBroker = (outage: Outage) => brokerOf(model, outage) === broker;
  const currentOrRecentOutage = (at: PacketPosition) => outageAt(model, request.server, at, isOfBroker, RECOVERY_MILLIS);
  return currentOrRecentOutage(request.sentAt) ?? currentOrRecentOutage(request.answeredAt);
}

/**
 * The partition states in which the ISR shrank during a wait or soon after it. A leader responds as soon as the slow follower is out of the
 * ISR, but clients see the new ISR only at their next metadata refresh.
 */
export function isrShrinksAround(model: Model, { request, broker }: ResponseWait): ReplicationState[] {
  return partitionChanges(model)
    .filter(({ leader, from, to }) => leader === broker && to.isr.length < from.isr.length)
    .map(({ to }) => to)
    .filter(({ since }) => isDuringOrSoonAfter({ first: since, last: since }, request));
}

/**
 * Whatever caused NOT_ENOUGH_REPLICAS errors at the time of a wait explains the wait too. A write waits for the high watermark, which
 * doesn't advance while the ISR is smaller than min.insync.replicas (KIP-966).
 */
export function causesOfMinIsrErrors(model: Model, { request }: ResponseWait) {
  return reportedErrors(model)
    .filter(({ failure }) => minIsrErrors.has(failure.effectiveCode) && mayBeOneCluster(model, failure.request.server, request.server))
    .filter(({ failure }) => isDuringOrSoonAfter(failure, request))
    .flatMap(({ cause }) => cause ?? []);
}

/** Whether an event overlaps the time from a request until TIMEOUT_MILLIS after its response. */
function isDuringOrSoonAfter(event: Span, request: RequestInfo): boolean {
  const endedAfterRequest = isAfter(event.last, request.sentAt);
  const beganSoonEnough = elapsed(request.answeredAt, event.first) < TIMEOUT_MILLIS;
  return endedAfterRequest && beganSoonEnough;
}
