import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { compareTimes, isKnownBefore } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { type Broker, brokerWithId, mayBeOneCluster } from '../../entities/brokers.ts';
import type { Model } from '../../model/model.ts';
import { IntervalIndex, interval } from '../intervals.ts';
import type { Outage } from './outage.ts';
import { SHUTDOWN_MILLIS } from './stop-timings.ts';

/**
 * Adds the controlled shutdowns that brokers requested from the controller. If `outages` already has the stop that followed a request, that
 * outage is marked as a shutdown instead.
 */
export function addAnnouncedShutdowns(model: Model, outages: Outage[]): void {
  const closings = outages.flatMap((outage) => outage.stops.map(({ at }) => ({ outage, at })));
  // A closing of connections matches a shutdown request that came up to SHUTDOWN_MILLIS before it, or up to EARLY_MILLIS after it.
  const closingsByTime = new IntervalIndex(closings, ({ at }) =>
    interval(at, at, { millisBefore: SHUTDOWN_MILLIS, millisAfter: EARLY_MILLIS }),
  );

  /** Turns the outage that matches a shutdown request into a shutdown or, if none matches, appends a new one to `outages`. */
  function beginShutdown(nodeId: number, controller: Server, at: PacketPosition): Outage {
    const closing = closingsByTime.overlapping(interval(at, at)).find(({ outage }) => mayBeOfNode(model, outage, nodeId, controller));
    if (closing !== undefined) {
      closing.outage.kind = 'shutdown';
      closing.outage.nodeId = nodeId;
      closing.outage.first = at;
      return closing.outage;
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
      // The broker registered with the controller again. If its listeners were captured, their connections show the end instead.
      const hasNoCapturedListener = shutdown?.servers.length === 0;
      if (shutdown && hasNoCapturedListener) shutdown.recoveredAt = at;
      currentShutdowns.delete(broker);
      continue;
    }

    // A broker repeats its request until the controller has moved its leaderships (KIP-631). So a further request begins a new shutdown
    // only if the broker was back in between.
    if (shutdown === undefined || isKnownBefore(shutdown.recoveredAt, at)) {
      shutdown = beginShutdown(nodeId, server, at);
      currentShutdowns.set(broker, shutdown);
    }
    // `handed-over` means that the controller allowed the shutdown. A repeated request must not overwrite that.
    if (shutdown.announced !== 'handed-over') shutdown.announced = kind;
  }
}

function mayBeOfNode(model: Model, outage: Outage, nodeId: number, controller: Server): boolean {
  return (outage.nodeId === null || outage.nodeId === nodeId) && mayBeOneCluster(model, outage.observedServer, controller);
}
