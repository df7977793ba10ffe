// Pairs the responses whose correlation id doesn't identify their request: bytes were lost, the client reuses ids, or the frame is the
// reply to a SASL token and has no id.
//
// Say requests A and B are pending, both have id 5, and a response with id 5 arrives. They are its candidates, and the answer depends on
// what happened between them:
//
// - Nothing was lost. The client pipelines requests with one id, and a broker responds in order, so the response is that to A.
// - Response bytes were lost between A and B. The response to A was probably among them, and the client reused the id afterwards, so the
//   response is that to B.
// - The client pipelines requests with one id (`RepeatedIds.areAmbiguous`), and bytes were lost too. Either is possible.
//
// The header alone gives the likeliest candidate. Once the response is whole, its content can overrule that: a DescribeConfigs response
// names the resources of its request. If the last case still leaves both, neither is paired, since a wrong pair is worse than none.

import type { Conversation } from './conversation.ts';
import { ResponseMatch } from './frame-finder.ts';
import type { Gaps } from './gaps.ts';
import type { PendingRequest } from './pending.ts';
import { responseIdAt } from './request-head.ts';

/** Limits how many requests with the same correlation id a response is compared with, since each comparison decodes it. */
const MAX_CANDIDATES = 64;
/** The results of a comparison that don't speak against a pair. */
const PLAUSIBLE_MATCHES: readonly ResponseMatch[] = [ResponseMatch.yes, ResponseMatch.unknown];
/** The best comes first. A malformed response may answer any request, but one that names other resources can't. */
const POSSIBLE_MATCHES: readonly ResponseMatch[] = [...PLAUSIBLE_MATCHES, ResponseMatch.malformed];

/** The requests that the response with this id, at this stream offset, may answer. */
export function candidatesFor(conversation: Conversation, correlationId: number, offset: number): readonly PendingRequest[] {
  return requestsWithId(conversation, correlationId).filter((request) => !conversation.gaps.wasSentAfterResponse(request, offset));
}

/**
 * The pending requests with an id, oldest first. One is "overtaken" if a later request was answered before it. A broker responds in order,
 * so those are unlikely to get a response: they are listed last, or left out.
 */
function requestsWithId({ pending, repeatedIds, gaps }: Conversation, correlationId: number): readonly PendingRequest[] {
  const all = pending.withId(correlationId);
  if (all.length < 2) return all.slice(0);

  const overtakenCount = all.findIndex((request) => !pending.isOvertaken(request));
  const areAllOvertaken = overtakenCount < 0;
  if (areAllOvertaken) return all.slice(0, MAX_CANDIDATES);

  if (!repeatedIds.areAmbiguous) {
    const newest = all.slice(Math.max(overtakenCount, all.length - MAX_CANDIDATES));
    return withoutRequestsOutOfTurn(gaps, newest);
  }

  const inOrder = all.slice(overtakenCount, overtakenCount + MAX_CANDIDATES);
  const overtaken = all.slice(Math.max(0, overtakenCount - MAX_CANDIDATES), overtakenCount);
  // If no gap explains why a request was overtaken, the server may be responding out of order.
  return [...inOrder, ...overtaken.filter((request) => !gaps.mayLackResponseTo(request))];
}

/**
 * Drops the requests whose turn can't have come, since a broker responds in order. Say A, B and C have the same id, and a gap may hide
 * only the response to A. The next response is then that to A or B. It can't be that to C, because B's must be in the capture before it.
 */
function withoutRequestsOutOfTurn(gaps: Gaps, requests: readonly PendingRequest[]): readonly PendingRequest[] {
  const lastPossible = requests.findIndex((request) => !gaps.mayLackResponseTo(request));
  return lastPossible < 0 ? requests : requests.slice(0, lastPossible + 1);
}

/** The oldest if the client pipelines requests with one id. Otherwise the newest, since the responses to the earlier ones were lost. */
export function likeliestCandidate({ repeatedIds }: Conversation, candidates: readonly PendingRequest[]): PendingRequest | null {
  return candidates.at(repeatedIds.areAmbiguous ? 0 : -1) ?? null;
}

/** The candidates that remain once the content of the whole response is compared with them. It is paired only if exactly one remains. */
export function fittingCandidates(
  conversation: Conversation,
  candidates: readonly PendingRequest[],
  response: Uint8Array,
): PendingRequest[] {
  const matchOf = (request: PendingRequest) => conversation.options.validator.answers(response, 0, response.length, request);
  // If nothing was lost, the response must answer one of them, whatever it holds.
  if (!isAffectedByLoss(conversation.gaps, candidates)) {
    const request = candidates.find((each) => PLAUSIBLE_MATCHES.includes(matchOf(each))) ?? likeliestCandidate(conversation, candidates);
    return request === null ? [] : [request];
  }

  const matches = candidates.map(matchOf);
  const bestMatch = POSSIBLE_MATCHES.find((match) => matches.includes(match));
  const fitting = candidates.filter((_, i) => matches[i] === bestMatch);
  if (conversation.repeatedIds.areAmbiguous && fitting.length > 1) return fitting;

  const newest = fitting.findLast((request) => !mayBeConfusedWithLostRequest(conversation, request));
  return newest === undefined ? [] : [newest];
}

/** Whether a response can't be paired unless its content decides: it has several candidates, and a loss has disturbed their order. */
export function needsContentToPair({ repeatedIds, gaps }: Conversation, candidates: readonly PendingRequest[]): boolean {
  return repeatedIds.areAmbiguous && candidates.length > 1 && isAffectedByLoss(gaps, candidates);
}

function isAffectedByLoss(gaps: Gaps, candidates: readonly PendingRequest[]): boolean {
  return gaps.requestsLost || candidates.some((request) => gaps.mayLackResponseTo(request));
}

/**
 * Say a client gives every request id 5, and the capture lacks bytes of both directions after request A. They may have held the response
 * to A, and a request B. The next response with id 5 may then be that to B, although A is the only pending request.
 */
function mayBeConfusedWithLostRequest({ repeatedIds, gaps }: Conversation, request: PendingRequest): boolean {
  return repeatedIds.mayBeRepeatedInGap(request) && gaps.mayLackResponseTo(request);
}

/** The SASL token that the frame at `start` answers; null if it is an ordinary response. The reply to a token has no correlation id. */
export function answeredToken({ pending, gaps }: Conversation, bytes: Uint8Array, start: number, size: number): PendingRequest | null {
  // A frame that is too short for a correlation id can be nothing else.
  if (size < 4) return pending.token;

  const oldest = pending.next;
  if (oldest?.isToken !== true) return null;

  // If the reply may be in a gap, a frame that begins with the id of a pending request is more likely the response to that.
  const isLaterResponse = gaps.mayLackResponseTo(oldest) && pending.hasId(responseIdAt(bytes, start));
  return isLaterResponse ? null : oldest;
}
