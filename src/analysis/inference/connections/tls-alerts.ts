import { groupByFields, sumOf } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { TlsAlert, TlsFacts } from '../../../pipeline/tls/tls-facts.ts';
import { spanOf } from '../../../request/instants.ts';
import { type WithServerAndHost, withServerAndHost } from '../../entities/connections/connections.ts';
import type { Model } from '../../model/model.ts';

/** Handshakes with one server that ended in the same alert. The facts are those of one of them. */
export interface AlertedHandshakes extends WithServerAndHost<TlsFacts> {
  readonly alert: TlsAlert;
  readonly count: number;
  readonly last: PacketPosition;
  readonly hasOtherHosts: boolean;
}

/**
 * The handshakes that ended in a readable alert. Those whose ClientHello is missing from the capture are counted with the
 * complete ones in which the same two hosts exchanged the same alert.
 */
export function alertedHandshakes(model: Model): AlertedHandshakes[] {
  const handshakes: AlertedHandshakes[] = [];
  for (const { facts, connections, last, hasOtherHosts } of model.connections.tls.values()) {
    if (facts.alert === null) continue;
    handshakes.push({ ...withServerAndHost(model, facts), alert: facts.alert, count: connections, last, hasOtherHosts });
  }

  const groups = groupByFields(handshakes, ({ host, server, alert }) => [host, server.address, alert.from, alert.name]);
  return groups.flatMap(mergeThoseWithoutHello);
}

/** Merges a group only if exactly one of its entries has a ClientHello. With several, it is unknown to which one the rest belong. */
function mergeThoseWithoutHello(handshakes: readonly AlertedHandshakes[]): readonly AlertedHandshakes[] {
  // A captured ClientHello either gives a server name, or is known to lack one.
  const hasClientHello = ({ serverName, lacksServerName }: AlertedHandshakes) => serverName !== null || lacksServerName;
  const [withHello, ...othersWithHello] = handshakes.filter(hasClientHello);
  if (withHello === undefined || othersWithHello.length > 0) return handshakes;

  const hasOtherHosts = handshakes.some((each) => each.hasOtherHosts);
  return [{ ...withHello, ...spanOf(handshakes), count: sumOf(handshakes, ({ count }) => count), hasOtherHosts }];
}
