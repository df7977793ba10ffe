import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import { brokerWithId, isController, mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import { SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { outOfSyncPeriodsWithin } from '../../replication/isr.ts';
import { IntervalIndex, interval } from '../../statistics/intervals.ts';
import { laterServersOf } from '../new-addresses.ts';
import { type Outage, stoppedAt } from './outage.ts';

/**
 * Infers the node id of an outage when brokers are advertised by host name, so that the address doesn't give it. It is the only node that
 * stopped fetching from working brokers at that time or, if none stopped, the only node that left an ISR.
 */
export function inferNodeId(model: Model, outage: Outage, outages: IntervalIndex<Outage>): number | null {
  const [nodeId, ...otherNodeIds] = new Set(suspectedNodeIds(model, outage, outages));
  if (nodeId === undefined || otherNodeIds.length > 0) return null;
  return fitsAddress(model, outage, nodeId) ? nodeId : null;
}

function suspectedNodeIds(model: Model, outage: Outage, outages: IntervalIndex<Outage>): number[] {
  // A follower also stops fetching when its leader is down, so only the followers of working leaders are suspected.
  const silences = followerSilencesAtStart(model, outage).filter(({ lastFetch }) =>
    wasWorking(model, lastFetch.server, outage.first, outages),
  );
  if (silences.length > 0) return silences.map(({ nodeId }) => nodeId);

  const duringOutage = interval(outage.first, outage.recoveredAt, { millisBefore: EARLY_MILLIS });
  return outOfSyncPeriodsWithin(model, outage.observedServer, duringOutage).map(({ nodeId }) => nodeId);
}

const silencesByLastFetch = memoized(
  (model) => new IntervalIndex(model.servers.followerSilences(), ({ lastFetch }) => interval(lastFetch.answeredAt, lastFetch.answeredAt)),
);

/** The followers that stopped fetching when an outage began. */
export function followerSilencesAtStart(model: Model, outage: Outage) {
  return silencesByLastFetch(model)
    .overlapping(interval(outage.first, stoppedAt(outage), { millisBefore: EARLY_MILLIS, millisAfter: EARLY_MILLIS }))
    .filter(({ lastFetch }) => mayBeOneCluster(model, outage.observedServer, lastFetch.server));
}

function wasWorking(model: Model, server: Server, at: PacketPosition, outages: IntervalIndex<Outage>): boolean {
  const keptResponding = elapsed(at, model.servers.of(server).lastResponse) > SILENCE_MILLIS;
  if (!keptResponding) return false;

  const ongoingOutage = outages.findLast(interval(at, at), ({ servers }) => servers.includes(server));
  return ongoingOutage === undefined;
}

/**
 * Whether the node may have run on the host that was down. A listener on another host rules that out, unless the node moved there later.
 */
function fitsAddress(model: Model, outage: Outage, nodeId: number): boolean {
  const broker = brokerWithId(model, nodeId, outage.observedServer);
  const laterHosts = new Set(laterServersOf(model, outage.observedServer, broker).map(({ server }) => server.host));
  const earlierListener = broker.servers.find(({ host }) => !laterHosts.has(host));
  if (earlierListener !== undefined) return earlierListener.host === outage.observedServer.host;

  // The node's earlier host is unknown. Only the outage of a controller is ruled out, because a node with replicas is a broker.
  return !isController(model, outage);
}
