import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { brokerWithId, isController, mayBeOneCluster } from '../../entities/brokers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { SILENCE_MILLIS } from '../../model/servers.ts';
import { IntervalIndex, interval } from '../intervals.ts';
import { outOfSyncPeriodsWithin } from './isr.ts';
import { laterServersOf } from './new-addresses.ts';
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

const followerSilences = memoized(
  ({ servers }) => new IntervalIndex(servers.followerSilences(), ({ lastFetch: { answeredAt } }) => interval(answeredAt, answeredAt)),
);

/** The followers that stopped fetching when an outage began. */
export function followerSilencesAtStart(model: Model, outage: Outage) {
  return followerSilences(model)
    .overlapping(interval(outage.first, stoppedAt(outage), { millisBefore: EARLY_MILLIS, millisAfter: EARLY_MILLIS }))
    .filter(({ lastFetch }) => mayBeOneCluster(model, outage.observedServer, lastFetch.server));
}

function wasWorking(model: Model, server: Server, at: PacketPosition, outages: IntervalIndex<Outage>): boolean {
  const respondedLater = elapsed(at, model.servers.of(server).lastResponse) > SILENCE_MILLIS;
  return respondedLater && outages.findLast(interval(at, at), (outage) => outage.servers.includes(server)) === undefined;
}

/**
 * Whether the node may have run on the host that was down. A listener on another host rules that out, unless the node moved there later.
 */
function fitsAddress(model: Model, outage: Outage, nodeId: number): boolean {
  const broker = brokerWithId(model, nodeId, outage.observedServer);
  const laterHosts = new Set(laterServersOf(model, outage.observedServer, broker).map(({ server }) => server.host));
  const knownListener = broker.servers.find(({ host }) => !laterHosts.has(host));
  if (knownListener !== undefined) return knownListener.host === outage.observedServer.host;

  // No address of the node is known. The node holds replicas, so it is a broker, and is not matched with the outage of a controller.
  return !isController(model, outage);
}
