import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, spanOf } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { EARLY_MILLIS } from '../../../request/timings.ts';
import { brokerAt, mayBeOneCluster } from '../../entities/brokers.ts';
import type { Model } from '../../model/model.ts';
import { SILENCE_MILLIS } from '../../model/servers.ts';
import { IntervalIndex, interval } from '../intervals.ts';
import { stalls } from '../network/paths.ts';
import { isNotAccepted } from './connection-outcomes.ts';
import { freezes } from './freezes.ts';
import { type Outage, stoppedAt } from './outage.ts';
import { stops } from './stops.ts';

// A sign is the evidence of an outage at one listener: a stop (it closed all its connections) or a freeze (it kept them open, but did not
// respond; its kind is `unresponsive`). A sign lasts from `first` until `back`. A server `isShared` if several TLS server names lead to its
// address, as at a proxy.

/** Signs on different listeners belong to the same outage if they are at most this far apart. */
const SAME_OUTAGE_MILLIS = 10_000;

/** A sign has the shape of an outage, because the first proven sign becomes the outage into which the others are merged. */
interface Sign extends Outage {
  /** An unproven sign is no outage by itself, but can be merged into the proven outage of another listener. */
  readonly isProven: boolean;
  /** For a listener that froze, its last response before that. */
  readonly lastResponse: PacketPosition | null;
}

/** The outages that listeners show by closing their connections or by freezing. Listeners of one broker that fail together are one outage. */
export function listenerOutages(model: Model): Outage[] {
  const signs = [...signsOfStops(model), ...signsOfFreezes(model), ...signsOfUndecodedFreezes(model)];
  // The most precisely identified listener is sorted first, so that the outage is named after it.
  const provenSigns = signs.filter(({ isProven }) => isProven).sort((one, other) => vaguenessOf(one) - vaguenessOf(other));
  const unprovenSigns = signs.filter(({ isProven }) => !isProven);
  // Another sign can match a freeze at any time while it lasts, but a stop only around the moment at which the connections closed.
  const provenByTime = new IntervalIndex(provenSigns, (sign) =>
    interval(stoppedAt(sign), sign.kind === 'unresponsive' ? sign.back : stoppedAt(sign)),
  );

  // Each sign joins an outage that was already found. If none fits, a proven sign becomes a new outage.
  const outages = new Set<Outage>();
  for (const sign of [...provenSigns, ...unprovenSigns]) {
    // Weaker evidence must be closer in time.
    const marginMillis = sign.isProven ? SAME_OUTAGE_MILLIS : EARLY_MILLIS;
    const aroundSign = interval(stoppedAt(sign), stoppedAt(sign), marginMillis, marginMillis);
    const outage = provenByTime.findLast(aroundSign, (candidate) => outages.has(candidate) && belongsTo(model, sign, candidate));

    if (outage !== undefined) mergeInto(outage, sign);
    else if (sign.isProven) outages.add(sign);
  }
  return [...outages];
}

function signsOfStops(model: Model): Sign[] {
  return stops(model).map((stop) => {
    const { server, handover, back, isProven } = stop;
    const kind = handover ? 'shutdown' : 'stopped';
    return { ...placeOf(model, server), kind, first: handover ?? stop.at, back, stops: [stop], isProven, lastResponse: null };
  });
}

function signsOfFreezes(model: Model): Sign[] {
  return Array.from(freezes(model), ({ server, first, from, to, isProven }) => {
    return { ...placeOf(model, server), kind: 'unresponsive', first, back: to, stops: [], isProven, lastResponse: from };
  });
}

/** If a listener's traffic can't be decoded, as under TLS, only TCP shows a freeze. That is never proof. */
function signsOfUndecodedFreezes(model: Model): Sign[] {
  return stalls(model)
    .filter(({ kind, server, millis }) => kind === 'unanswered' && millis >= SILENCE_MILLIS && model.servers.of(server).apis.size === 0)
    .map(({ server, first, last }) => {
      return { ...placeOf(model, server), kind: 'unresponsive', first, back: last, stops: [], isProven: false, lastResponse: null };
    });
}

function placeOf(model: Model, server: Server): Pick<Outage, 'nodeId' | 'servers' | 'observedServer'> {
  return { nodeId: brokerAt(model, server).nodeId, servers: [server], observedServer: server };
}

/** How many identifiers a listener lacks: its node id, and its TLS server name if several names share its address. */
function vaguenessOf({ nodeId, observedServer: server }: Sign): number {
  let missingCount = 0;
  if (nodeId === null) missingCount++;
  if (server.isShared && server.name === null) missingCount++;
  return missingCount;
}

/** Whether a sign is part of an outage that happened at about the same time. */
function belongsTo(model: Model, sign: Sign, outage: Outage): boolean {
  if (!isSameBroker(sign, outage) || !mayBeOneCluster(model, outage.observedServer, sign.observedServer)) return false;

  const isSignFreeze = sign.kind === 'unresponsive';
  const isOutageFreeze = outage.kind === 'unresponsive';
  // If the capture lacks a connection's FIN, that connection seems to keep waiting, and the stopped broker looks frozen too. Such a freeze
  // is part of the stop, unless it began early enough (SILENCE_MILLIS before the stop) to be a freeze in its own right.
  if (isSignFreeze && !isOutageFreeze) return elapsed(sign.first, stoppedAt(outage)) < SILENCE_MILLIS;

  const isOtherListener = !outage.servers.includes(sign.observedServer);
  return isSignFreeze === isOutageFreeze && isOtherListener;
}

/**
 * Whether a sign and an outage concern the same broker. Without a node id, the listeners of one host are assumed to be one broker, unless
 * the host routes to several brokers by TLS server name.
 */
function isSameBroker({ nodeId, observedServer: server, stops }: Sign, outage: Outage): boolean {
  if (nodeId !== null) return nodeId === outage.nodeId;
  if (server.host !== outage.observedServer.host) return false;

  const hasOtherName = server.isShared && server.name !== null && server.name !== outage.observedServer.name;
  if (!hasOtherName) return true;

  // The outage's server name has a node id, so the brokers' names are known. The sign's name has none, so it is taken for a bootstrap name,
  // which can lead to any broker, including this one.
  if (outage.nodeId !== null) return true;

  // Neither name has a node id. If the address did not even accept TCP connections, the one process behind both names has ended.
  return stops.some(({ failed }) => failed.some(isNotAccepted));
}

function mergeInto(outage: Outage, sign: Sign): void {
  if (!outage.servers.includes(sign.observedServer)) outage.servers.push(sign.observedServer);
  outage.stops.push(...sign.stops);

  if (sign.kind === 'shutdown') {
    outage.kind = 'shutdown';
    outage.first = spanOf([outage.first, sign.first]).first;
  }

  // A broker was not yet frozen as long as one of its listeners responded.
  const { lastResponse } = sign;
  if (outage.kind === 'unresponsive' && lastResponse !== null) {
    const frozeSlightlyLater = isAfter(lastResponse, outage.first) && elapsed(outage.first, lastResponse) < SILENCE_MILLIS;
    if (frozeSlightlyLater) outage.first = lastResponse;
  }
}
