import { elapsed, isAfter, spanOf } from '../../../../request/instants.ts';
import { EARLY_MILLIS } from '../../../../request/timings.ts';
import { mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import { SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import type { Model } from '../../../model/model.ts';
import { IntervalIndex, interval } from '../../statistics/intervals.ts';
import { isNotAccepted } from '../connection-outcomes.ts';
import { type Outage, stoppedAt } from './outage.ts';
import { type OutageSign, signsOfFreezes, signsOfStops, signsOfUndecodedFreezes } from './outage-signs.ts';

// A sign is the evidence of an outage at one listener: a stop (it closed all its connections) or a freeze (it kept them open, but did not
// respond). A server `isShared` if several TLS server names lead to its address, as at a proxy.

/** Signs on different listeners belong to the same outage if they are at most this far apart. */
const SAME_OUTAGE_MILLIS = 10_000;

/** The outages that listeners show by closing their connections or by freezing. Listeners of one broker that fail together are one outage. */
export function listenerOutages(model: Model): Outage[] {
  const signs = [...signsOfStops(model), ...signsOfFreezes(model), ...signsOfUndecodedFreezes(model)];
  // The most precisely identified listener is sorted first, so that the outage is named after it.
  const provenSigns = signs.filter(({ isProven }) => isProven).sort((one, other) => vaguenessOf(one) - vaguenessOf(other));
  const unprovenSigns = signs.filter(({ isProven }) => !isProven);
  const provenByTime = new IntervalIndex(provenSigns, timeOfSign);

  // The first proven sign of an outage serves as that outage, and the other signs are merged into it.
  const outages = new Set<Outage>();
  for (const sign of [...provenSigns, ...unprovenSigns]) {
    // Weaker evidence must be closer in time.
    const marginMillis = sign.isProven ? SAME_OUTAGE_MILLIS : EARLY_MILLIS;
    const aroundSign = interval(stoppedAt(sign), stoppedAt(sign), { millisBefore: marginMillis, millisAfter: marginMillis });
    const isOutageOfSign = (candidate: Outage) => outages.has(candidate) && belongsTo(model, sign, candidate);
    const outage = provenByTime.findLast(aroundSign, isOutageOfSign);

    if (outage !== undefined) mergeInto(outage, sign);
    else if (sign.isProven) outages.add(sign);
  }
  return [...outages];
}

function isFreeze({ kind }: Outage): boolean {
  return kind === 'unresponsive';
}

/** A freeze shows for as long as it lasts, but a stop only at the moment at which the connections closed. */
function timeOfSign(sign: OutageSign) {
  const start = stoppedAt(sign);
  return isFreeze(sign) ? interval(start, sign.recoveredAt) : interval(start, start);
}

/** How many identifiers a listener lacks: its node id, and its TLS server name if several names share its address. */
function vaguenessOf({ nodeId, observedServer: server }: OutageSign): number {
  let missingCount = 0;
  if (nodeId === null) missingCount++;
  if (server.isShared && server.name === null) missingCount++;
  return missingCount;
}

/** Whether a sign is part of an outage that happened at about the same time. */
function belongsTo(model: Model, sign: OutageSign, outage: Outage): boolean {
  if (!isSameBroker(sign, outage) || !mayBeOneCluster(model, outage.observedServer, sign.observedServer)) return false;

  if (isFreeze(sign) && !isFreeze(outage)) {
    // A stopped broker also looks frozen if the capture lacks a FIN. So a freeze is separate only if it began well before the stop.
    const millisFrozenBeforeStop = elapsed(sign.first, stoppedAt(outage));
    return millisFrozenBeforeStop < SILENCE_MILLIS;
  }

  const failedInSameWay = isFreeze(sign) === isFreeze(outage);
  const isOtherListener = !outage.servers.includes(sign.observedServer);
  return failedInSameWay && isOtherListener;
}

/**
 * Whether a sign and an outage concern the same broker. Without a node id, the listeners of one host are assumed to be one broker, unless
 * the host routes to several brokers by TLS server name.
 */
function isSameBroker({ nodeId, observedServer: server, stops }: OutageSign, outage: Outage): boolean {
  if (nodeId !== null) return nodeId === outage.nodeId;
  if (server.host !== outage.observedServer.host) return false;

  const hasOtherName = server.isShared && server.name !== null && server.name !== outage.observedServer.name;
  if (!hasOtherName) return true;

  // If only the outage has a node id, the sign's server name is assumed to be a bootstrap name, which can lead to any broker.
  const isSignAtBootstrapName = outage.nodeId !== null;
  if (isSignAtBootstrapName) return true;

  // Neither name has a node id. If the address did not even accept TCP connections, the one process behind both names has ended.
  return stops.some(({ failedAttempts }) => failedAttempts.some(isNotAccepted));
}

function mergeInto(outage: Outage, sign: OutageSign): void {
  if (!outage.servers.includes(sign.observedServer)) outage.servers.push(sign.observedServer);
  outage.stops.push(...sign.stops);

  if (sign.kind === 'shutdown') {
    outage.kind = 'shutdown';
    outage.first = spanOf([outage.first, sign.first]).first;
  }

  // A broker was not yet frozen as long as one of its listeners responded.
  const { lastResponse } = sign;
  if (isFreeze(outage) && lastResponse !== null) {
    const frozeSlightlyLater = isAfter(lastResponse, outage.first) && elapsed(outage.first, lastResponse) < SILENCE_MILLIS;
    if (frozeSlightlyLater) outage.first = lastResponse;
  }
}
