import { groupBy } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isKnownBefore, spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import { type CapturedConnection, tcpConnections } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';

// A broker may come back at another address, as a Kubernetes pod does whenever it is replaced.

/** By server, the connections on which it sent data, in the order in which they began. */
const servedConnections = memoized((model) =>
  groupBy(
    tcpConnections(model).filter(({ serverBytes }) => serverBytes > 0),
    ({ server }) => server,
  ),
);

/** For each broker, the first served connection of each of its servers. A server is one address and port of a broker. */
const firstServedByBroker = memoized((model) =>
  groupBy(
    Array.from(servedConnections(model).values(), ([first]) => first),
    ({ broker }) => broker,
  ),
);

/** Whether a server may be the same listener as another at a new address: it began to serve only after the other's last response. */
export function mayReplace(model: Model, server: Server, old: Server): boolean {
  if (server.host === old.host || server.port !== old.port || server.isIpv6 !== old.isIpv6) return false;

  const firstServedAt = servedConnections(model).get(server)?.[0].first ?? null;
  const oldLastServedAt = lastServedAt(model).get(old) ?? null;
  return isKnownBefore(oldLastServedAt, firstServedAt);
}

/** When each server last responded. If its responses can't be decoded, as under TLS, the start of its last served connection is used. */
const lastServedAt = memoized((model) => {
  const times = new Map<Server, PacketPosition>();
  for (const [server, connections] of servedConnections(model)) {
    const { lastResponse } = model.servers.of(server);
    times.set(server, lastResponse ?? spanOf(connections.map(({ first }) => first)).last);
  }
  return times;
});

/** The first connection to each server of a broker that may have replaced `old`, in order of time. */
export function laterServersOf(model: Model, old: Server, broker: Broker): CapturedConnection[] {
  return (firstServedByBroker(model).get(broker) ?? []).filter(({ server }) => mayReplace(model, server, old));
}
