// A broker closes the connection at the first request after the SASL session has expired (KIP-368). Where no captured response gives the
// session's lifetime, the ages of several closed connections suggest it.

import { maxOf } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed } from '../../../request/instants.ts';
import { connectionOf } from '../../entities/connections/connections.ts';
import type { Model } from '../../model/model.ts';
import type { UnansweredClose } from './close-reasons.ts';
import { PROMPT_MILLIS } from './close-reasons.ts';

/** Nobody configures a shorter SASL session than this. */
const MIN_SESSION_MILLIS = 1000;
/** How much the time from connecting to the end of the login, when the session begins, may vary. */
const LOGIN_VARIATION_MILLIS = 500;

/** Whether one lifetime explains all the closes. If a connection still got a response at an age of 60 s, it is about 60 s or more. */
export function fitOneLifetime(model: Model, closes: readonly UnansweredClose[]): boolean {
  const minLifetimeMillis = maxOf(closes, (close) => servedMillis(model, close));
  return maxLifetimeMillis(model, closes) >= Math.max(minLifetimeMillis, MIN_SESSION_MILLIS);
}

/**
 * The closes of connections whose login the capture lacks, and that ended as those in `expired` did: right after a request, and without
 * having been served for longer.
 */
export function closesLikeExpired(
  model: Model,
  closes: readonly UnansweredClose[],
  expired: readonly UnansweredClose[],
): UnansweredClose[] {
  if (expired.length === 0) return [];

  const lifetimeMillis = maxLifetimeMillis(model, expired);
  const lateRequests = closes.filter(
    (close) =>
      close.loginProblem === 'not-captured' && close.closedAfterMillis < PROMPT_MILLIS && servedMillis(model, close) <= lifetimeMillis,
  );
  // The broker also drops the pending responses to earlier requests.
  const endpoints = new Set(lateRequests.map(({ request }) => request.endpoint));
  return closes.filter(({ request }) => endpoints.has(request.endpoint));
}

/** The age of the connection when the request was sent. */
export function ageMillis(model: Model, close: Pick<UnansweredClose, 'request'>): number {
  return elapsed(openedAt(model, close), close.request.sentAt);
}

/** The first captured packet of the connection. */
export function openedAt(model: Model, { request }: Pick<UnansweredClose, 'request'>): PacketPosition | null {
  return connectionOf(model, request)?.first ?? null;
}

function maxLifetimeMillis(model: Model, expired: readonly UnansweredClose[]): number {
  return expired.reduce((shortest, close) => Math.min(shortest, ageMillis(model, close)), Number.POSITIVE_INFINITY);
}

/** How long the connection's session is known to have lasted. */
function servedMillis(model: Model, close: UnansweredClose): number {
  return elapsed(openedAt(model, close), close.lastResponseAt) - LOGIN_VARIATION_MILLIS;
}
