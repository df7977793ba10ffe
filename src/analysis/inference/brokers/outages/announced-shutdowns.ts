import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { compareTimes, isKnownBefore } from '../../../../request/instants.ts';
import type { Server } from '../../../../request/server.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import { type Broker, brokerWithId, mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import type { Model } from '../../../model/model.ts';
import { IntervalIndex, interval } from '../../statistics/intervals.ts';
import type { Outage } from './outage.ts';
import { BROKER_SHUTDOWN_MILLIS } from './stop-timings.ts';

/**
 * Adds the controlled shutdowns that brokers requested from the controller. If `outages` already has the stop that followed a request, that
 * outage is marked as a shutdown instead.
 */
export function addAnnouncedShutdowns(model: Model, outages: Outage[]): void {
  const stops = indexStops(outages);

  function beginShutdown(nodeId: number, controller: Server, at: PacketPosition): Outage {
    const nearbyOutages = stops.overlapping(interval(at, at)).map(({ outage }) => outage);
    const knownOutage = nearbyOutages.find((outage) => mayBeOfNode(model, outage, nodeId, controller));
    if (knownOutage !== undefined) {
      knownOutage.kind = 'shutdown';
      knownOutage.nodeId = nodeId;
      knownOutage.first = at;
      return knownOutage;
    }

    const shutdown: Outage = { kind: 'shutdown', nodeId, servers: [], observedServer: controller, first: at, recoveredAt: null, stops: [] };
    outages.push(shutdown);
    return shutdown;
  }

  // A request without a response is recorded late, so the list is not in time order.
  const announcements = model.servers.announcements.all().sort((one, other) => compareTimes(one.at, other.at));
  const currentShutdowns = new Map<Broker, Outage>();
  for (const { kind, nodeId, server, at } of announcements) {
    const broker = brokerWithId(model, nodeId, server);
    let shutdown = currentShutdowns.get(broker);

    if (kind === 'start') {
      // Registering with the controller ends the shutdown, unless the broker has captured listeners, whose connections show the end.
      if (shutdown !== undefined && shutdown.servers.length === 0) shutdown.recoveredAt = at;
      currentShutdowns.delete(broker);
      continue;
    }

    // A broker repeats its request until the controller has moved its leaderships (KIP-631). So a further request begins a new shutdown
    // only if the broker was back in between.
    if (shutdown === undefined || isKnownBefore(shutdown.recoveredAt, at)) {
      shutdown = beginShutdown(nodeId, server, at);
      currentShutdowns.set(broker, shutdown);
    }
    const hasControllerApproved = shutdown.announced === 'handed-over';
    if (!hasControllerApproved) shutdown.announced = kind;
  }
}

/** Indexes each stop (a listener closing its connections) by the period in which a shutdown request may belong to that stop. */
function indexStops(outages: readonly Outage[]) {
  const stops = outages.flatMap((outage) => outage.stops.map(({ at }) => ({ outage, at })));
  return new IntervalIndex(stops, ({ at }) => interval(at, at, { millisBefore: BROKER_SHUTDOWN_MILLIS, millisAfter: EARLY_MILLIS }));
}

function mayBeOfNode(model: Model, outage: Outage, nodeId: number, controller: Server): boolean {
  return (outage.nodeId === null || outage.nodeId === nodeId) && mayBeOneCluster(model, outage.observedServer, controller);
}
