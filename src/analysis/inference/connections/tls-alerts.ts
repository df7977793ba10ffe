import { groupByFields, sumOf } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { TlsAlert, TlsFacts } from '../../../pipeline/tls/tls-facts.ts';
import { spanOf } from '../../../request/instants.ts';
import { type WithServerAndHost, withServerAndHost } from '../../entities/connections.ts';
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
  const handshakes = [...model.connections.tls.values()].flatMap(({ facts, connections: count, last, hasOtherHosts }) =>
    facts.alert === null ? [] : { ...withServerAndHost(model, facts), alert: facts.alert, count, last, hasOtherHosts },
  );
  return groupByFields(handshakes, ({ host, server, alert }) => [host, server.address, alert.from, alert.name]).flatMap(
    mergeThoseWithoutHello,
  );
}

/**
 * Merges items with the same hosts and alert into the one item whose ClientHello was captured. If several items have a ClientHello, nothing
 * is merged, because it is unknown to which of them the items without one belong.
 */
function mergeThoseWithoutHello(handshakes: readonly AlertedHandshakes[]): readonly AlertedHandshakes[] {
  // A captured ClientHello either gives a server name, or is known to lack one.
  const hasClientHello = ({ serverName, lacksServerName }: AlertedHandshakes) => serverName !== null || lacksServerName;
  const [withHello, ...othersWithHello] = handshakes.filter(hasClientHello);
  if (withHello === undefined || othersWithHello.length > 0) return handshakes;

  const hasOtherHosts = handshakes.some((each) => each.hasOtherHosts);
  return [{ ...withHello, ...spanOf(handshakes), count: sumOf(handshakes, ({ count }) => count), hasOtherHosts }];
}
