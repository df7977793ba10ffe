// Says whether the exchanges of two legs are one. Nothing here changes state, or depends on which APIs are decoded.

import { isLater, nanosBetween } from '../../pipeline/capture/packet.ts';
import { isClosed, wasLeftWaiting } from '../../pipeline/kafka/exchange.ts';
import { hasClientIdAt } from '../../pipeline/kafka/request-head.ts';
import { API_VERSIONS } from '../../protocol/schema/api-keys.ts';
import { addressApis, criticalApis } from './apis.ts';
import type { LegExchange } from './leg.ts';
import type { RewrittenResponses } from './rewritten-responses.ts';
import { changesLocalAddress, MAX_FORWARDING_NANOS, mayForward } from './route.ts';

/** Whether the requests, addresses and times allow that `copy` repeats `original`, as far as they are known. */
export function mayRepeat(copy: LegExchange, original: LegExchange): boolean {
  const back = copy.leg;
  const front = original.leg;
  if (copy.apiKey !== original.apiKey || back === front || requestsDiffer(copy, original)) return false;
  if (back.isTwinOf(front) && isAtSamePlace(copy, original)) return !original.joinedLegs.includes(back);
  if (back.natOriginal !== undefined || original.hasProxyCopy || !back.mayForwardFor(front)) return false;

  return mayForward(front.route, back.route) && hasProxyIds(copy, original) && liesWithin(copy, original);
}

function requestsDiffer({ request: one }: LegExchange, { request: other }: LegExchange): boolean {
  if (one === null || other === null) return false;
  if (one.bytes !== other.bytes || one.apiVersion !== other.apiVersion || one.digest.differsFrom(other.digest)) return true;
  if (one.clientId === null || other.clientId === null) return false;
  return one.clientId.length !== other.clientId.length || !hasClientIdAt(one.clientId, 0, other.clientId);
}

/** Whether two frames of twins have the same sequence number. */
export function haveSameSeq(copy: LegExchange, original: LegExchange): boolean {
  return copy.seq !== null && copy.seq === original.seq;
}

/** Behind NAT. Sequence numbers are of no use with TLS, or if a firewall rewrites them. Stream offsets or times decide then. */
function isAtSamePlace(copy: LegExchange, original: LegExchange): boolean {
  if (isRenumbered(copy, original)) return false;

  const isSameSide = (copy.request === null) === (original.request === null);
  const keepsSeq = copy.seq !== null && copy.leg.transport.natTwin !== null;
  if (isSameSide && keepsSeq) return haveSameSeq(copy, original);
  if (copy.request !== null && copy.request.offset === original.request?.offset) return true;
  return !followsResponse(copy, original) && !followsResponse(original, copy);
}

function followsResponse({ request, first }: LegExchange, { response }: LegExchange): boolean {
  if (response === null) return false;
  return request === null ? nanosBetween(response.first, first) > MAX_FORWARDING_NANOS : isLater(first, response.first);
}

function isRenumbered(copy: LegExchange, original: LegExchange): boolean {
  return copy.correlationId !== original.correlationId;
}

/** A Kafka proxy such as Kroxylicious assigns its own correlation ids. That is accepted only where the addresses point to a proxy. */
function hasProxyIds(copy: LegExchange, original: LegExchange): boolean {
  const back = copy.leg;
  const front = original.leg;
  if (isRenumbered(copy, original)) {
    return !changesLocalAddress(back.route, front.route) && front.connection.server !== back.connection.server;
  }

  // A TCP proxy opens a new connection for each client.
  return back.front === front || !front.connection.fromStart || back.connection.stream > front.connection.stream;
}

/** A proxy forwards a request after it has received it, and can't pass on a response that it has not received. */
function liesWithin(copy: LegExchange, original: LegExchange): boolean {
  if (original.request !== null && !isLater(copy.first, original.first)) return false;
  // No response ends a Produce with acks=0, so only this limit keeps a much later request from passing for its copy.
  if (original.request?.expectsNoResponse) return !(nanosBetween(original.first, copy.first) > MAX_FORWARDING_NANOS);

  const answered = original.response?.first;
  if (answered === undefined) return true;
  if (copy.ending !== null && wasLeftWaiting(copy.ending.responseState)) return false;
  return !isLater(copy.response?.first ?? copy.first, answered);
}

/**
 * A Kafka proxy may offer an API version that the broker lacks, and the broker then closes the back leg while the client still waits. That
 * exchange must stay visible, so that an analysis can report it. Call this when `copy` ends.
 */
export function isRejectedByBroker(copy: LegExchange, original: LegExchange): boolean {
  return original.state.name === 'pending' && isRenumbered(copy, original) && isClosed(copy.ending?.whyMissing ?? null);
}

/** `unknown`: a response is missing. `rewritten`: they differ, but only as a Kafka proxy may change them. */
export type Likeness = 'equal' | 'unknown' | 'rewritten' | 'different';

/** Compares the responses of two exchanges that have ended, as far as both were captured. */
export function compareResponses(copy: LegExchange, original: LegExchange, rewritten: RewrittenResponses): Likeness {
  if (copy.response === null || original.response === null) return 'unknown';

  const one = copy.ending?.digest;
  const other = original.ending?.digest;
  const isSameSize = copy.response.bytes === original.response.bytes;
  if (!one || !other) return isSameSize ? 'unknown' : 'different';
  if (isSameSize && !one.differsFrom(other)) return 'equal';

  const { apiKey, request, leg } = copy;
  if (request === null || leg.isTwinOf(original.leg)) return 'different';
  // A Kafka proxy offers only the versions that it supports itself.
  if (apiKey === API_VERSIONS && isRenumbered(copy, original)) return 'rewritten';

  const hasOtherAddresses = addressApis.has(apiKey) && rewritten.differOnlyInAddresses(apiKey, request.apiVersion, one.bytes, other.bytes);
  return hasOtherAddresses ? 'rewritten' : 'different';
}

/** Whether two exchanges that have ended are one, given that {@link mayRepeat} holds. */
export function areOne(copy: LegExchange, original: LegExchange, rewritten: RewrittenResponses): boolean {
  const responses = compareResponses(copy, original, rewritten);
  if (responses === 'different') return false;

  const isLinked = copy.leg.trustedFront === original.leg;
  const isNat = copy.leg.isTwinOf(original.leg) && isAtSamePlace(copy, original);
  if (copy.request === null || original.request === null) {
    if (responses === 'equal') return isLinked || isNat;
    // Neither the requests nor the responses can be compared. If a Kafka proxy has changed the correlation id too, only the times remain.
    return isLinked && (!isRenumbered(copy, original) || isOnlyOriginal(copy, original, rewritten));
  }

  if (isLinked || isNat) return true;
  if (responses === 'rewritten') return isRenumbered(copy, original);
  return (copy.isWhole && original.isWhole) || lackTheSame(copy, original);
}

/** Whether a Kafka proxy's legs have no other exchange at that time that could be the original. */
function isOnlyOriginal(copy: LegExchange, original: LegExchange, rewritten: RewrittenResponses): boolean {
  const isPossible = (other: LegExchange) => mayRepeat(copy, other) && compareResponses(copy, other, rewritten) !== 'different';
  return copy.leg.isRenumbered && copy.originals.every((other) => other === original || !isPossible(other));
}

/** The snapshot length, a capture filter or a close can affect both legs alike. A lost packet affects one, and may hide a difference. */
function lackTheSame(copy: LegExchange, original: LegExchange): boolean {
  if (criticalApis.has(copy.apiKey) || copy.ending === null || original.ending === null) return false;
  if (copy.response === null && original.response === null) return copy.ending.whyMissing !== 'gap' && original.ending.whyMissing !== 'gap';
  return copy.response !== null && original.response !== null && !copy.isWhole && !original.isWhole;
}
