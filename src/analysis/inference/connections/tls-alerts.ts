import { groupByFields, sumOf } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { TlsAlert, TlsFacts } from '../../../pipeline/tls/tls-facts.ts';
import { spanOf } from '../../../request/instants.ts';
import { type Resolved, resolved } from '../../entities/connections.ts';
import type { Model } from '../../model/model.ts';

/** Handshakes with one server that ended in the same alert. The facts are those of one of them. */
export interface AlertedHandshakes extends Resolved<TlsFacts> {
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
  const all = [...model.connections.tls.values()].flatMap(({ facts, connections: count, last, hasOtherHosts }) =>
    facts.alert === null ? [] : { ...resolved(model, facts), alert: facts.alert, count, last, hasOtherHosts },
  );
  return groupByFields(all, ({ host, server, alert }) => [host, server.address, alert.from, alert.name]).flatMap(withPartialJoined);
}

function withPartialJoined(alike: readonly AlertedHandshakes[]): readonly AlertedHandshakes[] {
  const [complete, ...others] = alike.filter(({ serverName, lacksServerName }) => serverName !== null || lacksServerName);
  if (complete === undefined || others.length > 0) return alike;

  const hasOtherHosts = alike.some((each) => each.hasOtherHosts);
  return [{ ...complete, ...spanOf(alike), count: sumOf(alike, ({ count }) => count), hasOtherHosts }];
}
