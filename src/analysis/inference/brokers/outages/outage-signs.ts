import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import type { Server } from '../../../../request/server.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import { SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import type { Model } from '../../../model/model.ts';
import { stalls } from '../../network/paths.ts';
import { freezes } from './freezes.ts';
import type { Outage } from './outage.ts';
import { stops } from './stops.ts';

/** The evidence of an outage at one listener. It has the shape of an outage, so that other signs can be merged into it. */
export interface OutageSign extends Outage {
  /** An unproven sign is no outage by itself, but can be merged into the proven outage of another listener. */
  readonly isProven: boolean;
  /** For a listener that froze, its last response before that. */
  readonly lastResponse: PacketPosition | null;
}

export function signsOfStops(model: Model): OutageSign[] {
  return stops(model).map((stop) => {
    const { server, handoverAt, recoveredAt, isProven } = stop;
    const kind = handoverAt ? 'shutdown' : 'stopped';
    return { ...placeOf(model, server), kind, first: handoverAt ?? stop.at, recoveredAt, stops: [stop], isProven, lastResponse: null };
  });
}

export function signsOfFreezes(model: Model): OutageSign[] {
  return Array.from(freezes(model), ({ server, first, from: lastResponse, to: recoveredAt, isProven }) => {
    return { ...placeOf(model, server), kind: 'unresponsive', first, recoveredAt, stops: [], isProven, lastResponse };
  });
}

/** If a listener's traffic can't be decoded, as under TLS, only TCP shows a freeze. That is never proof. */
export function signsOfUndecodedFreezes(model: Model): OutageSign[] {
  const isUndecoded = (server: Server) => model.servers.of(server).apis.size === 0;
  return stalls(model)
    .filter(({ kind, server, millis }) => kind === 'unanswered' && millis >= SILENCE_MILLIS && isUndecoded(server))
    .map(({ server, first, last }) => {
      return { ...placeOf(model, server), kind: 'unresponsive', first, recoveredAt: last, stops: [], isProven: false, lastResponse: null };
    });
}

function placeOf(model: Model, server: Server): Pick<Outage, 'nodeId' | 'servers' | 'observedServer'> {
  return { nodeId: brokerAt(model, server).nodeId, servers: [server], observedServer: server };
}
