import { isLater } from '../../pipeline/capture/packet.ts';
import type { Original } from '../../pipeline/kafka/exchange.ts';
import type { Schemas } from '../../protocol/schema/schemas.ts';
import { addressApis, criticalApis, proxyApis } from './apis.ts';
import { completed, hasWholeResponse, type Outcome } from './completion.ts';
import type { LegExchange } from './leg.ts';
import { LikelyBrokers } from './likely-brokers.ts';
import { areOne, compareResponses, mayRepeat } from './matching.ts';
import { RewrittenResponses } from './rewritten-responses.ts';
import { hasUnprovenOriginal, isOriginalHeldBack, pendingOriginalsOf } from './waiting.ts';

/** Decides whether an exchange that leaves its queue is a copy, and records what that shows about its legs. */
export class Joiner {
  readonly brokers = new LikelyBrokers();
  readonly #rewritten: RewrittenResponses;

  constructor(schemas: Schemas) {
    this.#rewritten = new RewrittenResponses(schemas);
  }

  /** The original of an exchange, among those that have ended; null if there is none yet. */
  originalOf(copy: LegExchange, mayWait: boolean): LegExchange | null {
    let best: LegExchange | null = null;
    for (const original of copy.originals) {
      if (original.state.name === 'pending' || !mayRepeat(copy, original)) continue;
      if (!areOne(copy, original, this.#rewritten)) continue;
      if (best === null || isLikelier(copy, original, best)) best = original;
    }

    // Of identical requests, one without a response must not take the copy of one whose response is still to come.
    const mayBeOfAnother = best?.response === null && copy.response !== null && pendingOriginalsOf(copy).length > 0;
    return mayWait && mayBeOfAnother ? null : best;
  }

  /** An exchange that is incomplete on one leg proves nothing, but the next one of its leg may prove that the legs belong together. */
  linkByLaterExchange(copy: LegExchange): void {
    const next = copy.leg.queue[1];
    if (next === undefined || !next.isWhole || !hasUnprovenOriginal(copy)) return;

    const original = this.originalOf(next, false);
    if (original === null || this.#isAtBroker(next, original)) return;
    if (compareResponses(next, original, this.#rewritten) === 'equal') copy.leg.link(original.leg);
  }

  /** Marks the copy and completes the original, unless the match may be chance, or only the copy has a critical response. */
  join(copy: LegExchange, outcome: Outcome, original: LegExchange): void {
    const back = copy.leg;
    const front = original.leg;
    const isRewritten = compareResponses(copy, original, this.#rewritten) === 'rewritten';
    const duplicateOf = back.originalOn(front);

    original.joinedLegs = [...original.joinedLegs, back];
    if (duplicateOf.cause === 'proxy' && !this.#countForwarded(copy, original)) return;

    back.isRenumbered = copy.correlationId !== original.correlationId;
    if (isRewritten) back.isRewritten = true;
    else back.link(front);

    const { state } = original;
    const mayBeRewritten = back.isRewritten && addressApis.has(copy.apiKey);
    if (state.name === 'queued' && !mayBeRewritten) state.outcome = completed(state.outcome, outcome);

    // The client got no response, and only the copy shows what the broker did.
    if (!showsWholeResponse(original) && hasWholeResponse(outcome) && criticalApis.has(copy.apiKey)) return;
    copy.duplicateOf = duplicateOf;
  }

  /** The supposed proxy has answered other requests itself, so the match may be chance. */
  #isAtBroker(copy: LegExchange, original: LegExchange): boolean {
    return !copy.leg.isConclusive && this.brokers.has(original.leg.route.listener, copy.transport.lacksBytes);
  }

  /** Returns false if the match may be chance. */
  #countForwarded(copy: LegExchange, original: LegExchange): boolean {
    const isAtBroker = this.#isAtBroker(copy, original);
    copy.leg.matches++;
    this.brokers.forwarded(original.apiKey, original.leg.route);
    if (isAtBroker) return false;

    original.leg.connection.forwardedTo = copy.leg.connection.server;
    return true;
  }

  /** Decides for an exchange whose wait has ended without an original. */
  withoutOriginal(exchange: LegExchange): void {
    const { leg, apiKey, request } = exchange;
    if (exchange.isPostponed) exchange.duplicateOf = presumedOriginalOf(exchange) ?? lostOriginalOf(exchange);
    if (exchange.duplicateOf !== undefined || request === null) return;
    // A limit has ended the wait before the responses could be compared, which says nothing against the legs.
    if (pendingOriginalsOf(exchange).length > 0) return;

    if (exchange.originals.some((original) => this.#hasOtherResponse(exchange, original))) leg.isInDoubt = true;
    if (proxyApis.has(apiKey)) return;

    if (leg.front?.transport.lacksBytes === false) leg.isInDoubt = true;
    leg.missed(isContradicted(exchange));
  }

  #hasOtherResponse(copy: LegExchange, original: LegExchange): boolean {
    return !original.hasProxyCopy && compareResponses(copy, original, this.#rewritten) === 'different';
  }
}

function showsWholeResponse({ state }: LegExchange): boolean {
  return state.name === 'queued' ? hasWholeResponse(state.outcome) : state.name === 'passed' && state.hadWholeResponse;
}

/** Prefers an exchange whose response could be compared, then the linked leg, then the one that began first. */
function isLikelier({ leg }: LegExchange, one: LegExchange, other: LegExchange): boolean {
  if ((one.response === null) !== (other.response === null)) return one.response !== null;
  if ((one.leg === leg.front) !== (other.leg === leg.front)) return one.leg === leg.front;
  return isLater(other.first, one.first);
}

/** The connection of an original that the capture has, but that could not be compared, for example because of a limit. */
function presumedOriginalOf(copy: LegExchange): Original | undefined {
  const { leg, apiKey, seq } = copy;
  const { front, natOriginal } = leg;
  const isCritical = criticalApis.has(apiKey);
  const isPending = pendingOriginalsOf(copy).some((original) => original.leg === front);
  if (front !== null && isPending) return isCritical ? undefined : leg.originalOn(front);

  if (natOriginal === undefined) return undefined;
  // A possible original that is still without a copy has been rejected for this exchange, so presume nothing.
  if (copy.originals.some(({ joinedLegs }) => joinedLegs.length === 0)) return undefined;

  const twin = leg.transport.natTwin;
  if (front !== null && isOriginalHeldBack(copy, front) && !isCritical) return natOriginal;
  const isOnFront = twin !== null && seq !== null ? twin.hasDelivered(seq) : !front?.transport.lacksBytes;
  return isOnFront ? natOriginal : undefined;
}

/** NAT sends nothing by itself, so an exchange that the capture has only after NAT was lost before it. */
function lostOriginalOf(copy: LegExchange): Original | undefined {
  const { front, natOriginal } = copy.leg;
  if (front === null || natOriginal === undefined || copy.originals.length > 0 || isOriginalHeldBack(copy, front)) return undefined;
  return { ...natOriginal, isLost: true };
}

/** Whether it had the request of another exchange, but both are whole and they are not one. */
function isContradicted(copy: LegExchange): boolean {
  return copy.isWhole && copy.originals.some((original) => original.isWhole && !original.hasProxyCopy);
}
