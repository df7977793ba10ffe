import { groupBy } from '../../../../base/collections.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import { brokerAt, mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import { connectionOf } from '../../../entities/connections/connections.ts';
import { SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { wouldShowTraffic } from '../../capture/coverage.ts';
import { type IntervalIndex, interval } from '../../statistics/intervals.ts';
import { waits } from '../waits.ts';
import { brokerOf, type Outage } from './outage.ts';

/** A tentative outage for each period in which a follower sent no Fetch, unless something else in the capture explains that. */
export function* suspectedOutages(model: Model, knownOutages: IntervalIndex<Outage>): Generator<Outage> {
  for (const { nodeId, lastFetch, to: resumedAt } of model.servers.followerSilences()) {
    const { server: leader, answeredAt: silentSince } = lastFetch;
    const suspect: Outage = {
      kind: 'unresponsive',
      nodeId,
      servers: [],
      observedServer: leader,
      first: silentSince,
      recoveredAt: resumedAt,
      stops: [],
    };
    if (wasAlreadyDown(model, suspect, knownOutages)) continue;

    const isLongEnough = elapsed(silentSince, resumedAt ?? model.capture.end) >= SILENCE_MILLIS;
    if (!isLongEnough || !wouldShowTraffic(model, { server: leader }, silentSince, resumedAt)) continue;
    if (isWaitingForLeader(model, lastFetch)) continue;

    const kind = outageKindAfter(model, lastFetch, knownOutages);
    if (kind !== null) yield { ...suspect, kind };
  }
}

/** A silent follower has stopped if it closed its connection right after its last Fetch. Null if the leader's outage explains the close. */
function outageKindAfter(model: Model, lastFetch: RequestInfo, knownOutages: IntervalIndex<Outage>): 'unresponsive' | 'stopped' | null {
  const { server: leader, answeredAt: silentSince } = lastFetch;
  const connection = connectionOf(model, lastFetch);
  const hasClosedConnection = connection?.endedBy === 'client' && elapsed(silentSince, connection.ended) < EARLY_MILLIS;
  if (!hasClosedConnection) return 'unresponsive';

  // A healthy follower also closes its connection once the leader has lost its partitions.
  const aroundClose = interval(silentSince, connection.ended, { millisBefore: EARLY_MILLIS, millisAfter: EARLY_MILLIS });
  const outageOfLeader = knownOutages.findLast(aroundClose, (outage) => brokerOf(model, outage) === brokerAt(model, leader));
  return outageOfLeader ? null : 'stopped';
}

/** Whether a known outage of the follower explains its silence. The outage's first sign may come up to EARLY_MILLIS into the silence. */
function wasAlreadyDown(model: Model, suspect: Outage, knownOutages: IntervalIndex<Outage>): boolean {
  const beganTooLate = (outage: Outage) => elapsed(suspect.first, outage.first) > EARLY_MILLIS;
  const explainsSilence = (outage: Outage) => isSameNode(model, outage, suspect) && !beganTooLate(outage);
  return knownOutages.findLast(interval(suspect.first, suspect.recoveredAt), explainsSilence) !== undefined;
}

export function isSameNode(model: Model, one: Outage, other: Outage): boolean {
  return one.nodeId === other.nodeId && mayBeOneCluster(model, one.observedServer, other.observedServer);
}

const waitsByEndpoint = memoized((model) => groupBy(waits(model), ({ request }) => request.endpoint));

/** If a follower's last Fetch is itself waiting for a response, the leader is the silent one. */
function isWaitingForLeader(model: Model, lastFetch: RequestInfo): boolean {
  const waitsOfConnection = waitsByEndpoint(model).get(lastFetch.endpoint) ?? [];
  return waitsOfConnection.some(
    ({ request, overdueMillis }) => request.sentAt.number === lastFetch.sentAt.number && overdueMillis >= SILENCE_MILLIS,
  );
}
