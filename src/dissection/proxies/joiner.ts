// A capture at a proxy or NAT has each exchange on two connections, called legs: the original on the client's side (front), and its copy on
// the broker's (back). Two legs are linked once an exchange has proven that one repeats the other. To join two exchanges is to recognise
// them as original and copy.

import { isLater } from '../../pipeline/capture/packet.ts';
import type { Original } from '../../pipeline/kafka/exchange.ts';
import type { Schemas } from '../../protocol/schema/schemas.ts';
import { addressApis, configAndAdminApis, notAlwaysForwardedApis } from './apis.ts';
import { completed, hasWholeResponse, type LegOutput } from './completion.ts';
import type { LegExchange } from './leg.ts';
import { LikelyBrokers } from './likely-brokers.ts';
import { areSameExchange, compareResponses, mayBeCopyOf } from './matching.ts';
import { RewrittenResponses } from './rewritten-responses.ts';
import { hasUnprovenOriginal, isOriginalHeldBack, pendingOriginalsOf } from './waiting.ts';

/**
 * Decides whether an exchange that has ended is a copy, and records what that shows about its legs.
 *
 * Equal bytes don't prove a copy. A client on broker 1's host may send the same request to broker 2 that broker 1 has just received, and
 * get the same response. Showing an exchange twice does less harm than hiding a real one, so in doubt, both are shown.
 */
export class Joiner {
  readonly brokers = new LikelyBrokers();
  readonly #rewritten: RewrittenResponses;

  constructor(schemas: Schemas) {
    this.#rewritten = new RewrittenResponses(schemas);
  }

  /** The original of an exchange, among those that have ended; null if there is none yet. `mayWait`: the caller can ask again later. */
  originalOf(copy: LegExchange, mayWait: boolean): LegExchange | null {
    let best: LegExchange | null = null;
    for (const original of copy.originals) {
      if (original.state.name === 'pending' || !mayBeCopyOf(copy, original)) continue;
      if (!areSameExchange(copy, original, this.#rewritten)) continue;
      if (best === null || isLikelier(copy, original, best)) best = original;
    }

    // Say two possible originals have the same request. One ended without a response, and the other is pending. A copy that has a response
    // more likely belongs to the pending original, so wait for that to end.
    const mayGetBetterOriginal = best?.response === null && copy.response !== null && pendingOriginalsOf(copy).length > 0;
    return mayWait && mayGetBetterOriginal ? null : best;
  }

  /** Tries to link the legs by the exchange that is queued behind `copy`, if `copy` or its original is too incomplete to prove the link. */
  linkByLaterExchange(copy: LegExchange): void {
    const next = copy.leg.queue[1];
    if (next === undefined || !next.isFullyCompared || !hasUnprovenOriginal(copy)) return;

    const original = this.originalOf(next, /* mayWait */ false);
    if (original === null || this.#isOriginalAtLikelyBroker(next, original)) return;
    if (compareResponses(next, original, this.#rewritten) === 'equal') copy.leg.link(original.leg);
  }

  /**
   * Links the legs, gives the original any request or response that it lacks, and marks the copy. None of that happens if the match may be
   * chance. For the {@link configAndAdminApis}, the copy also stays unmarked if it has the whole response and the original doesn't.
   */
  join(copy: LegExchange, output: LegOutput, original: LegExchange): void {
    const back = copy.leg;
    const front = original.leg;
    const isRewritten = compareResponses(copy, original, this.#rewritten) === 'rewritten';
    const duplicateOf = back.originalOn(front);

    original.legsWithCopy = [...original.legsWithCopy, back];
    if (duplicateOf.cause === 'proxy' && !this.#acceptAsForwarded(copy, original)) return;

    back.isRenumbered = copy.correlationId !== original.correlationId;
    // A response that is equal only apart from what a proxy rewrites is too little proof for a link.
    if (isRewritten) back.isRewritten = true;
    else back.link(front);

    // If the proxy rewrites addresses, the copy's response is not what the client got, so it must not replace the original's response.
    const { state } = original;
    const mayBeRewritten = back.isRewritten && addressApis.has(copy.apiKey);
    if (state.name === 'queued' && !mayBeRewritten) state.output = completed(state.output, output);

    // The client got no response, and only the copy shows what the broker did.
    if (!showsWholeResponse(original) && hasWholeResponse(output) && configAndAdminApis.has(copy.apiKey)) return;
    copy.duplicateOf = duplicateOf;
  }

  /** Whether the match may be chance: few requests have matched yet, and the supposed proxy has answered others itself, like a broker. */
  #isOriginalAtLikelyBroker(copy: LegExchange, original: LegExchange): boolean {
    return !copy.leg.isConclusive && this.brokers.has(original.leg.route.listener, copy.transport.lacksBytes);
  }

  /** Counts a match as evidence of a proxy. Returns false if the match may still be chance, and otherwise records the proxy's target. */
  #acceptAsForwarded(copy: LegExchange, original: LegExchange): boolean {
    const mayBeChance = this.#isOriginalAtLikelyBroker(copy, original);
    copy.leg.matchedRequests++;
    this.brokers.forwarded(original.apiKey, original.leg.route);
    if (mayBeChance) return false;

    original.leg.connection.forwardedTo = copy.leg.connection.server;
    return true;
  }

  /**
   * Handles an exchange for which no original was found. It is still marked as a copy if its leg is known to repeat another, and the
   * original was lost or could not be compared. Otherwise, the exchange may count as evidence that its leg is not a back leg.
   */
  concludeWithoutOriginal(exchange: LegExchange): void {
    const { leg, apiKey, request } = exchange;
    if (exchange.isPostponed) exchange.duplicateOf = presumedOriginalOf(exchange) ?? lostOriginalOf(exchange);
    if (exchange.duplicateOf !== undefined || request === null) return;
    // A time or memory limit has ended the wait before the responses could be compared, which is no evidence against the link.
    if (pendingOriginalsOf(exchange).length > 0) return;

    if (exchange.originals.some((original) => this.#hasOtherResponse(exchange, original))) leg.isLinkInDoubt = true;
    if (notAlwaysForwardedApis.has(apiKey)) return;

    // The capture has all bytes of the front leg, so packet loss can't explain why the original is missing.
    if (leg.front?.transport.lacksBytes === false) leg.isLinkInDoubt = true;
    leg.countUnmatched(isContradicted(exchange));
  }

  #hasOtherResponse(copy: LegExchange, original: LegExchange): boolean {
    return !original.hasProxyCopy && compareResponses(copy, original, this.#rewritten) === 'different';
  }
}

function showsWholeResponse({ state }: LegExchange): boolean {
  return state.name === 'queued' ? hasWholeResponse(state.output) : state.name === 'emitted' && state.hadWholeResponse;
}

/** Whether `one` is a likelier original than `other`. The criteria, in order: it has a response, is on the linked leg, began first. */
function isLikelier({ leg }: LegExchange, one: LegExchange, other: LegExchange): boolean {
  if ((one.response === null) !== (other.response === null)) return one.response !== null;
  if ((one.leg === leg.front) !== (other.leg === leg.front)) return one.leg === leg.front;
  return isLater(other.first, one.first);
}

/** The connection of an original that the capture has, but that could not be compared, for example because of a limit. */
function presumedOriginalOf(copy: LegExchange): Original | undefined {
  const { leg, apiKey, seq } = copy;
  const { front, natOriginal } = leg;
  const isConfigOrAdmin = configAndAdminApis.has(apiKey);
  const hasPendingOriginal = pendingOriginalsOf(copy).some((original) => original.leg === front);
  if (front !== null && hasPendingOriginal) return isConfigOrAdmin ? undefined : leg.originalOn(front);

  if (natOriginal === undefined) return undefined;
  // If a possible original is still without a copy, the comparison has rejected it for this exchange. So presume nothing.
  if (copy.originals.some(({ legsWithCopy }) => legsWithCopy.length === 0)) return undefined;

  if (front !== null && isOriginalHeldBack(copy, front) && !isConfigOrAdmin) return natOriginal;

  // NAT forwards every byte, so the exchange is a copy if the capture has the same bytes before NAT.
  const twin = leg.transport.natTwin;
  const isCapturedBeforeNat = twin !== null && seq !== null ? twin.hasDelivered(seq) : !front?.transport.lacksBytes;
  return isCapturedBeforeNat ? natOriginal : undefined;
}

/** The connection of an original that the capture has lost. NAT sends no requests of its own, so an exchange after NAT had an original. */
function lostOriginalOf(copy: LegExchange): Original | undefined {
  const { front, natOriginal } = copy.leg;
  if (front === null || natOriginal === undefined || copy.originals.length > 0 || isOriginalHeldBack(copy, front)) return undefined;
  return { ...natOriginal, isLost: true };
}

/** Whether a possible original with an equal request was compared with `copy` in full, and proved to be a different exchange. */
function isContradicted(copy: LegExchange): boolean {
  return copy.isFullyCompared && copy.originals.some((original) => original.isFullyCompared && !original.hasProxyCopy);
}
