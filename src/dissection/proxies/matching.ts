// A capture at a proxy or NAT has each exchange on two connections, called legs: the original on the client's side (front), and its copy on
// the broker's (back). This file says whether two exchanges are such a pair. Nothing here changes state, or depends on which APIs are
// decoded.
//
// The requests and responses must be equal, apart from what a Kafka proxy rewrites. But a healthy client sends equal requests all the time,
// so the sequence numbers or the order of the packets must fit too:
//
// - NAT rewrites only the addresses, so the copy has the same correlation id and TCP sequence number as its original. Two connections with
//   the same sequence numbers are called twins.
// - A proxy opens a connection of its own, and its exchange is nested in the client's. If the client's request is packet 10 and the
//   response to the client is packet 13, the copy's request and response lie between those packets.
//
// Two legs are linked once an exchange has proven that one repeats the other. A lone response is one whose request is not in the capture.

import { isLater, nanosBetween } from '../../pipeline/capture/packet.ts';
import { isClosed, wasLeftWaiting } from '../../pipeline/kafka/exchange.ts';
import { hasClientIdAt } from '../../pipeline/kafka/request-head.ts';
import { API_VERSIONS } from '../../protocol/schema/api-keys.ts';
import { addressApis, configAndAdminApis } from './apis.ts';
import type { LegExchange } from './leg.ts';
import type { RewrittenResponses } from './rewritten-responses.ts';
import { changesLocalAddress, MAX_FORWARDING_NANOS, mayForward } from './route.ts';

/** Whether the requests, addresses and times allow that `copy` repeats `original`, as far as they are known. */
export function mayBeCopyOf(copy: LegExchange, original: LegExchange): boolean {
  const back = copy.leg;
  const front = original.leg;
  if (copy.apiKey !== original.apiKey || back === front || requestsDiffer(copy, original)) return false;

  // An original has at most one copy on each twin, and at most one from a proxy.
  if (back.isTwinOf(front) && isAtSamePlaceInStream(copy, original)) return !original.legsWithCopy.includes(back);
  if (back.natOriginal !== undefined || original.hasProxyCopy || !back.mayForwardFor(front)) return false;

  return mayForward(front.route, back.route) && haveIdsOfProxy(copy, original) && isNestedInTime(copy, original);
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

/**
 * Whether two exchanges of twins are at the same position in their TCP streams. Sequence numbers normally decide. With TLS, or if a
 * firewall rewrites the sequence numbers, stream offsets or times decide instead.
 */
function isAtSamePlaceInStream(copy: LegExchange, original: LegExchange): boolean {
  if (isRenumbered(copy, original)) return false;

  // The sequence number of a lone response can't be compared with that of a request.
  const isSameSide = (copy.request === null) === (original.request === null);
  const keepsSeq = copy.seq !== null && copy.leg.transport.natTwin !== null;
  if (isSameSide && keepsSeq) return haveSameSeq(copy, original);
  if (copy.request !== null && copy.request.offset === original.request?.offset) return true;
  return !followsResponse(copy, original) && !followsResponse(original, copy);
}

/** Whether the first exchange began only after the second was answered, and so too late to be the same. */
function followsResponse({ request, first }: LegExchange, { response }: LegExchange): boolean {
  if (response === null) return false;
  return request === null ? nanosBetween(response.first, first) > MAX_FORWARDING_NANOS : isLater(first, response.first);
}

function isRenumbered(copy: LegExchange, original: LegExchange): boolean {
  return copy.correlationId !== original.correlationId;
}

/**
 * Whether the correlation ids and stream numbers fit a proxy. A TCP proxy keeps the correlation ids. A Kafka proxy such as Kroxylicious
 * assigns its own, but a different id is weaker evidence, so it is accepted only if the addresses clearly point to a proxy.
 */
function haveIdsOfProxy(copy: LegExchange, original: LegExchange): boolean {
  const back = copy.leg;
  const front = original.leg;
  if (isRenumbered(copy, original)) {
    return !changesLocalAddress(back.route, front.route) && front.connection.server !== back.connection.server;
  }

  // A TCP proxy opens a new connection for each client, so the back leg can't be the older one.
  return back.front === front || !front.connection.fromStart || back.connection.stream > front.connection.stream;
}

/** Whether the copy lies between the original's request and response, since a proxy can pass on only what it has already received. */
function isNestedInTime(copy: LegExchange, original: LegExchange): boolean {
  if (original.request !== null && !isLater(copy.first, original.first)) return false;
  // No response ends a Produce with acks=0, so only this limit keeps a much later request from passing for its copy.
  if (original.request?.expectsNoResponse) return !(nanosBetween(original.first, copy.first) > MAX_FORWARDING_NANOS);

  const answered = original.response?.first;
  if (answered === undefined) return true;
  if (copy.ending !== null && wasLeftWaiting(copy.ending.responseState)) return false;
  return !isLater(copy.response?.first ?? copy.first, answered);
}

/**
 * Whether the back leg closed on a Kafka proxy's request while the client still waits. That happens if the proxy advertises an API version
 * that the broker lacks. Such an exchange must not be hidden as a copy, so that an analysis can report it. Call this when `copy` ends.
 */
export function isRejectedByBroker(copy: LegExchange, original: LegExchange): boolean {
  return original.state.name === 'pending' && isRenumbered(copy, original) && isClosed(copy.ending?.whyMissing ?? null);
}

/** `unknown`: a response is missing. `rewritten`: they differ, but only as a Kafka proxy may change them. */
export type ResponseComparison = 'equal' | 'unknown' | 'rewritten' | 'different';

/** Compares the responses of two exchanges that have ended, as far as both were captured. */
export function compareResponses(copy: LegExchange, original: LegExchange, rewritten: RewrittenResponses): ResponseComparison {
  if (copy.response === null || original.response === null) return 'unknown';

  const one = copy.ending?.digest;
  const other = original.ending?.digest;
  const isSameSize = copy.response.bytes === original.response.bytes;
  if (!one || !other) return isSameSize ? 'unknown' : 'different';
  if (isSameSize && !one.differsFrom(other)) return 'equal';

  const { apiKey, request, leg } = copy;
  if (request === null || leg.isTwinOf(original.leg)) return 'different';
  // A Kafka proxy changes the ApiVersions response, to advertise only the versions that it supports itself.
  if (apiKey === API_VERSIONS && isRenumbered(copy, original)) return 'rewritten';

  const hasOtherAddresses = addressApis.has(apiKey) && rewritten.differOnlyInAddresses(apiKey, request.apiVersion, one.bytes, other.bytes);
  return hasOtherAddresses ? 'rewritten' : 'different';
}

/**
 * Whether two exchanges that have ended are the same, given that {@link mayBeCopyOf} holds. If only parts of them could be compared, other
 * evidence is needed, such as a link between their legs.
 */
export function areSameExchange(copy: LegExchange, original: LegExchange, rewritten: RewrittenResponses): boolean {
  const responses = compareResponses(copy, original, rewritten);
  if (responses === 'different') return false;

  // The legs are linked, and no exchange since their last match has put that in doubt.
  const hasTrustedLink = copy.leg.trustedFront === original.leg;
  const isNat = copy.leg.isTwinOf(original.leg) && isAtSamePlaceInStream(copy, original);
  const hasLoneResponse = copy.request === null || original.request === null;
  if (hasLoneResponse) {
    if (responses === 'equal') return hasTrustedLink || isNat;
    // Neither the requests nor the responses can be compared. If a Kafka proxy has changed the correlation id too, only the times remain.
    return hasTrustedLink && (!isRenumbered(copy, original) || isOnlyOriginal(copy, original, rewritten));
  }

  if (hasTrustedLink || isNat) return true;
  // The responses differ in what a proxy may rewrite, but two unrelated exchanges can differ in that too. So there must be a second sign of
  // a Kafka proxy: the copy has another correlation id.
  if (responses === 'rewritten') return isRenumbered(copy, original);
  return (copy.isFullyCompared && original.isFullyCompared) || areIncompleteAlike(copy, original);
}

/** Whether the proxy is known to assign its own correlation ids, and `original` is the only candidate that still fits `copy`. */
function isOnlyOriginal(copy: LegExchange, original: LegExchange, rewritten: RewrittenResponses): boolean {
  const isPossible = (other: LegExchange) => mayBeCopyOf(copy, other) && compareResponses(copy, other, rewritten) !== 'different';
  return copy.leg.isRenumbered && copy.originals.every((other) => other === original || !isPossible(other));
}

/**
 * Whether two incomplete exchanges lack the same part, and may therefore count as the same.
 *
 * A snapshot length, a capture filter or a closed connection truncates both legs alike. A snapshot length or filter may truncate every
 * exchange, so the legs would never be linked if only complete exchanges counted. A response that is missing because of packet loss doesn't
 * count: a loss affects only one leg, and may hide a difference.
 */
function areIncompleteAlike(copy: LegExchange, original: LegExchange): boolean {
  // A single config or admin request can be the cause of an incident, so a partial match is not enough to hide it.
  if (configAndAdminApis.has(copy.apiKey) || copy.ending === null || original.ending === null) return false;
  if (copy.response === null && original.response === null) return copy.ending.whyMissing !== 'gap' && original.ending.whyMissing !== 'gap';
  return copy.response !== null && original.response !== null && !copy.isFullyCompared && !original.isFullyCompared;
}
