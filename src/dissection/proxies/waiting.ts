// A capture at a proxy or NAT has each exchange on two connections, called legs: the original on the client's side (front), and its copy on
// the broker's (back). Two legs are linked once an exchange has proven that one repeats the other. Twins are connections with the same TCP
// sequence numbers, as before and after NAT.
//
// This file says how long an exchange waits for its counterpart on another leg. Nothing here changes state. `now` is capture time, in
// nanoseconds.
//
// After a lost packet, TCP reassembly delivers one leg up to a minute later than the other. So a counterpart may still come for three
// reasons: its request is pending, its leg is held back, or the proxy has not had the time to pass the message on.

import { WAIT_NANOS_UNSEEN } from '../../limits.ts';
import { isLater } from '../../pipeline/capture/packet.ts';
import { notAlwaysForwardedApis } from './apis.ts';
import type { Leg, LegExchange } from './leg.ts';
import { mayBeCopyOf } from './matching.ts';
import { MAX_FORWARDING_NANOS } from './route.ts';

/** The usual limit of a wait. It is longer than TCP reassembly waits for missing bytes, so that a leg that is held back arrives in time. */
const MAX_WAIT_NANOS = 2 * WAIT_NANOS_UNSEEN;

function nanosWaited({ ending }: LegExchange, now: number): number {
  return ending === null ? 0 : now - ending.at;
}

/** Those possible originals of `copy` that have not ended yet. */
export function pendingOriginalsOf(copy: LegExchange): LegExchange[] {
  return copy.originals.filter((original) => original.state.name === 'pending' && mayBeCopyOf(copy, original));
}

/** Whether `copy` matches an exchange that has ended, but without proof: one of the two is incomplete, and there is no trusted link. */
export function hasUnprovenOriginal(copy: LegExchange): boolean {
  if (copy.leg.trustedFront !== null) return false;

  const isUnproven = (original: LegExchange) => original.state.name !== 'pending' && !(original.isFullyCompared && copy.isFullyCompared);
  return copy.originals.some((original) => isUnproven(original) && mayBeCopyOf(copy, original));
}

/** Whether an exchange without an original must stay in its queue, because it may still get one. */
export function awaitsOriginal(copy: LegExchange, now: number): boolean {
  const { leg } = copy;
  const waited = nanosWaited(copy, now);
  const pending = pendingOriginalsOf(copy);
  // If the capture lost the original's response, the original stays pending until its connection is used again or closed. So this wait has
  // no time limit. It delays no other exchange, since nothing is queued behind this copy.
  if (leg.queue.length === 1 && pending.some((original) => original.leg === leg.front)) return true;

  if (waited > MAX_WAIT_NANOS) return false;
  if (pending.length > 0 || leg.delayedFront?.isWaiting) return true;
  // Wait briefly for the leg's next exchange, which links the legs if it matches in full.
  if (hasUnprovenOriginal(copy) && waited <= MAX_FORWARDING_NANOS && !leg.isClosed) return true;

  return leg.front === null ? awaitsTwin(copy, waited) : awaitsFront(copy, leg.front, waited);
}

/** Whether the original may still appear on the linked front leg. `waited` is in nanoseconds. */
function awaitsFront(copy: LegExchange, front: Leg, waited: number): boolean {
  if (isOriginalHeldBack(copy, front)) return true;
  if (front.isClosed || isOvertaken(copy, front)) return false;

  // If the capture lost the original's request, the response to the client follows at once, so a short wait is enough. A request that the
  // proxy may have sent by itself doesn't wait at all.
  return waited <= MAX_FORWARDING_NANOS && (!notAlwaysForwardedApis.has(copy.apiKey) || copy.leg.isTwinOf(front));
}

/** Whether TCP reassembly may still deliver the original on the linked leg. */
export function isOriginalHeldBack(copy: LegExchange, front: Leg): boolean {
  return front.transport.isWaiting && !isOvertaken(copy, front);
}

/** Whether the front leg has answered a request that began after the copy. Servers respond in order, so the original would have ended. */
function isOvertaken(copy: LegExchange, { lastAnswered }: Leg): boolean {
  return lastAnswered !== null && isLater(lastAnswered, copy.first);
}

/**
 * Whether an exchange of an unlinked leg must wait for its twin, which may still deliver the original. If the twin has lost the request,
 * the exchange waits too, because a later exchange can still confirm that the twin is this connection before NAT.
 */
function awaitsTwin({ leg, seq }: LegExchange, waited: number): boolean {
  const twin = leg.transport.natTwin;
  if (twin === null || leg.isRuledOut || (seq !== null && twin.hasDelivered(seq))) return false;
  if (twin.isWaiting || (seq !== null && twin.lacks(seq))) return true;
  return twin.isUnused && waited <= MAX_FORWARDING_NANOS;
}

/** Whether an incomplete exchange must stay in its queue, because a copy may have what it lacks. */
export function awaitsCompletion(original: LegExchange, now: number): boolean {
  if (nanosWaited(original, now) > MAX_WAIT_NANOS) return false;
  return original.copies.some((copy) => isUndecided(copy, original)) || expectsCopy(original, now);
}

/** Whether a copy may still search for this exchange. Copies that have already found it don't count: they keep a reference to it. */
export function expectsCopy(original: LegExchange, now: number): boolean {
  const { leg, request } = original;
  const waited = nanosWaited(original, now);
  if (waited > MAX_WAIT_NANOS) return false;
  if (leg.delayedBack?.isWaiting) return true;

  const isRecent = waited <= MAX_FORWARDING_NANOS;
  // A Produce with acks=0 ends before a proxy has forwarded it.
  if (isRecent && request?.expectsNoResponse && !leg.isLinked) return true;

  const mayStillSearch = (back: Leg) => back.transport.isWaiting || back.isPartlySearched || (isRecent && !back.isClosed);
  return leg.backs.some((back) => mayStillCopy(back, original) && mayStillSearch(back));
}

/** Whether `original` can still get a copy on `back`. An original has at most one copy on each twin, and at most one from a proxy. */
function mayStillCopy(back: Leg, original: LegExchange): boolean {
  return back.isTwinOf(original.leg) ? !original.legsWithCopy.includes(back) : !original.hasProxyCopy;
}

/** Whether `copy` may still turn out to be the copy of `original`. */
export function isUndecided(copy: LegExchange, original: LegExchange): boolean {
  return copy.originals.includes(original) && mayBeCopyOf(copy, original);
}
