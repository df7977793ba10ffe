// Connects an exchange with its candidates: the exchanges of other legs that may be its original or its copy, as far as the requests show.
// There may be several: if two clients send the same request through a proxy at once, each of the two copies has both as its possible
// originals. `joiner.ts` chooses among them once the responses are known.
//
// A capture at a proxy or NAT has each exchange on two connections, called legs: the original on the client's side (front), and its copy on
// the broker's (back). Two legs are linked once an exchange has proven that one repeats the other. Twins are connections with the same TCP
// sequence numbers, as before and after NAT.

import type { Fingerprint } from './fingerprint.ts';
import type { Leg, LegExchange } from './leg.ts';
import { haveSameSeq, mayBeCopyOf } from './matching.ts';

/** Of a leg with very many exchanges, only this many of the oldest and of the newest are searched. */
const SEARCHED_AT_EACH_END = 128;
/** An exchange with this many possible originals gets no more from legs that are not linked. Only identical requests give it several. */
const MAX_ORIGINALS = 32;
/** The same limit for the possible copies of an exchange. Without it, a long burst of identical requests would take quadratic time. */
const MAX_COPIES = 256;

export function hasCandidate(leg: Leg, fingerprint: Fingerprint): boolean {
  return exchangesToSearch(leg).some((exchange) => fingerprint.matches(exchange));
}

/** Adds the matching exchanges of `front` to the candidates of a new exchange. */
export function findOriginals(copy: LegExchange, front: Leg): void {
  const searched = exchangesToSearch(front);
  if (searched.length < front.exchanges.length) copy.leg.notePartialSearch();
  for (const original of searched) connectIfMatching(copy, original);
}

/**
 * Adds the matching exchanges of `back` to the candidates of a new exchange, since TCP reassembly may deliver an original after its copy.
 * Exchanges that the analysis has already been told of are skipped, because it is too late to mark them as copies.
 */
export function findCopies(original: LegExchange, back: Leg): void {
  for (const copy of exchangesToSearch(back)) if (copy.isPostponed && copy.state.name !== 'emitted') connectIfMatching(copy, original);
}

/**
 * Repeats a search for originals that a limit cut short. Call it when `copy` is first in its leg's queue. By that time, the earlier copies
 * have taken their originals, so the original of `copy` is among the oldest exchanges of the linked front leg.
 */
export function findOriginalsAgain(copy: LegExchange): void {
  const { front, isPartlySearched } = copy.leg;
  if (!isPartlySearched || front === null || front.exchanges.length === 0) return;

  copy.originals = copy.originals.filter((original) => mayBeCopyOf(copy, original));
  for (const original of front.exchanges.slice(0, SEARCHED_AT_EACH_END)) {
    if (!copy.originals.includes(original)) connectIfMatching(copy, original);
  }
}

function exchangesToSearch({ exchanges }: Leg): readonly LegExchange[] {
  if (exchanges.length <= 2 * SEARCHED_AT_EACH_END) return exchanges;
  return [...exchanges.slice(0, SEARCHED_AT_EACH_END), ...exchanges.slice(-SEARCHED_AT_EACH_END)];
}

function connectIfMatching(copy: LegExchange, original: LegExchange): void {
  if (!mayBeCopyOf(copy, original)) return;

  const isLinked = copy.leg.front === original.leg;
  const maxOriginals = isLinked ? 2 * SEARCHED_AT_EACH_END : MAX_ORIGINALS;
  if (copy.originals.length >= maxOriginals || (!isLinked && original.copies.length >= MAX_COPIES)) {
    copy.leg.notePartialSearch();
    return;
  }

  copy.originals = [...copy.originals, original];
  original.copies = [...original.copies.filter(({ state }) => state.name !== 'emitted'), copy];
  copy.leg.noteHint();
  original.leg.noteHint();
  original.leg.possibleBack = copy.leg.transport;

  // Twins are linked without waiting for the responses, if their first packets showed NAT, or equal requests have the same sequence number.
  const hasSameBytesAtSameSeq = haveSameSeq(copy, original) && copy.request?.digest.isComplete;
  const isConfirmed = copy.leg.connection.beforeNat !== undefined || hasSameBytesAtSameSeq;
  if (isConfirmed && copy.leg.isTwinOf(original.leg)) copy.leg.link(original.leg);
}
