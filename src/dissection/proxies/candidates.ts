// Connects an exchange with its candidates: the exchanges of other legs that may be its original or its copy, as far as the requests show.

import type { Fingerprint } from './fingerprint.ts';
import type { Leg, LegExchange } from './leg.ts';
import { haveSameSeq, mayRepeat } from './matching.ts';

/** Of a leg with very many open exchanges, only this many of the oldest and of the newest are searched. */
const SEARCHED_AT_EACH_END = 128;
/** The most possible originals of one exchange. Only identical requests give it several. */
const MAX_ORIGINALS = 32;
/** The most possible copies of one exchange on legs that are not linked. A long burst of identical requests would take quadratic time. */
const MAX_COPIES = 256;

export function hasCandidate(leg: Leg, fingerprint: Fingerprint): boolean {
  return searchedOf(leg).some((exchange) => fingerprint.matches(exchange));
}

export function findOriginals(copy: LegExchange, front: Leg): void {
  const searched = searchedOf(front);
  if (searched.length < front.open.length) copy.leg.notePartialSearch();
  for (const original of searched) connectIfMatching(copy, original);
}

export function findCopies(original: LegExchange, back: Leg): void {
  for (const copy of searchedOf(back)) if (copy.isPostponed && copy.state.name !== 'passed') connectIfMatching(copy, original);
}

/**
 * Repeats a search that a limit cut short. Call it for the head of a queue: the earlier copies have then taken their originals, so its
 * own is among the oldest of the linked leg.
 */
export function findOriginalsAgain(copy: LegExchange): void {
  const { front, isPartlySearched } = copy.leg;
  if (!isPartlySearched || front === null || front.open.length === 0) return;

  copy.originals = copy.originals.filter((original) => mayRepeat(copy, original));
  for (const original of front.open.slice(0, SEARCHED_AT_EACH_END)) {
    if (!copy.originals.includes(original)) connectIfMatching(copy, original);
  }
}

function searchedOf({ open }: Leg): readonly LegExchange[] {
  if (open.length <= 2 * SEARCHED_AT_EACH_END) return open;
  return [...open.slice(0, SEARCHED_AT_EACH_END), ...open.slice(-SEARCHED_AT_EACH_END)];
}

function connectIfMatching(copy: LegExchange, original: LegExchange): void {
  if (!mayRepeat(copy, original)) return;

  const isLinked = copy.leg.front === original.leg;
  const maxOriginals = isLinked ? 2 * SEARCHED_AT_EACH_END : MAX_ORIGINALS;
  if (copy.originals.length >= maxOriginals || (!isLinked && original.copies.length >= MAX_COPIES)) {
    copy.leg.notePartialSearch();
    return;
  }

  copy.originals = [...copy.originals, original];
  original.copies = [...original.copies.filter(({ state }) => state.name !== 'passed'), copy];
  copy.leg.noteSign();
  original.leg.noteSign();
  original.leg.possibleBack = copy.leg.transport;

  // Equal bytes at the same sequence number confirm a twin, whatever becomes of the responses.
  const isConfirmed = copy.leg.connection.beforeNat !== undefined || (haveSameSeq(copy, original) && copy.request?.digest.isComplete);
  if (isConfirmed && copy.leg.isTwinOf(original.leg)) copy.leg.link(original.leg);
}
