// Pairs the responses whose correlation id doesn't identify their request: bytes were lost, the client reuses ids, or the frame is the
// reply to a SASL token and has no id.

import { int32 } from '../../base/wire/bytes.ts';
import type { Conversation } from './conversation.ts';
import { ResponseMatch } from './frame-finder.ts';
import type { PendingRequest } from './pending.ts';

/** Limits how many requests with the same correlation id a response is compared with, since each comparison decodes it. */
const MAX_CANDIDATES = 64;
/** The acceptable fits, the better one first. */
const PLAUSIBLE: readonly ResponseMatch[] = [ResponseMatch.yes, ResponseMatch.unknown];

/** The requests that the response with this id, at this stream offset, may answer. */
export function candidatesFor(conversation: Conversation, correlationId: number, offset: number): readonly PendingRequest[] {
  return requestsWithId(conversation, correlationId).filter((request) => !conversation.gaps.wasSentAfterResponse(request, offset));
}

/** Brokers respond in order, so overtaken requests are listed last, or left out. */
function requestsWithId(conversation: Conversation, correlationId: number): readonly PendingRequest[] {
  const all = conversation.pending.withId(correlationId);
  if (all.length < 2) return all.slice(0);
  const next = all.findIndex((request) => !conversation.pending.isOvertaken(request));
  if (next < 0) return all.slice(0, MAX_CANDIDATES);
  if (!conversation.repeatedIds.areAmbiguous) return upToFirstDue(conversation, all.slice(Math.max(next, all.length - MAX_CANDIDATES)));
  const overtaken = all.slice(Math.max(0, next - MAX_CANDIDATES), next).filter((request) => !conversation.gaps.mayLackResponseTo(request));
  return [...all.slice(next, next + MAX_CANDIDATES), ...overtaken];
}

/** A request whose response can't be lost is answered before the later ones. */
function upToFirstDue(conversation: Conversation, requests: readonly PendingRequest[]): readonly PendingRequest[] {
  const due = requests.findIndex((request) => !conversation.gaps.mayLackResponseTo(request));
  return due < 0 ? requests : requests.slice(0, due + 1);
}

/** The newest, since the responses to the earlier ones were lost. But if the client reuses ids while they are in flight, the oldest. */
export function likeliestCandidate(conversation: Conversation, candidates: readonly PendingRequest[]): PendingRequest | null {
  return candidates.at(conversation.repeatedIds.areAmbiguous ? 0 : -1) ?? null;
}

/** The candidates that remain once the content of the whole response is compared with them. It is paired only if exactly one remains. */
export function fittingCandidates(
  conversation: Conversation,
  candidates: readonly PendingRequest[],
  response: Uint8Array,
): PendingRequest[] {
  const fitOf = (request: PendingRequest) => conversation.options.validator.answers(response, 0, response.length, request);
  if (!isAffectedByLoss(conversation, candidates)) {
    const request = candidates.find((each) => PLAUSIBLE.includes(fitOf(each))) ?? likeliestCandidate(conversation, candidates);
    return request === null ? [] : [request];
  }
  const fits = candidates.map(fitOf);
  const best = [...PLAUSIBLE, ResponseMatch.malformed].find((fit) => fits.includes(fit));
  const fitting = candidates.filter((_, i) => fits[i] === best);
  if (conversation.repeatedIds.areAmbiguous && fitting.length > 1) return fitting;

  return fitting.filter((request) => !mayBeLostWithItsRepeat(conversation, request)).slice(-1);
}

/** Whether a response can't be paired unless its content decides: it has several candidates, and a loss has disturbed their order. */
export function needsContentToPair(conversation: Conversation, candidates: readonly PendingRequest[]): boolean {
  return conversation.repeatedIds.areAmbiguous && candidates.length > 1 && isAffectedByLoss(conversation, candidates);
}

function isAffectedByLoss(conversation: Conversation, candidates: readonly PendingRequest[]): boolean {
  return conversation.gaps.requestsLost || candidates.some((request) => conversation.gaps.mayLackResponseTo(request));
}

/** Whether both the request's response and a later request with its id may be lost. A response with that id may then answer either. */
function mayBeLostWithItsRepeat(conversation: Conversation, request: PendingRequest): boolean {
  return conversation.repeatedIds.mayBeRepeatedInGap(request) && conversation.gaps.mayLackResponseTo(request);
}

/** The SASL token that a frame answers: the oldest pending one, unless its reply may be lost and the frame has a pending request's id. */
export function answeredToken(conversation: Conversation, bytes: Uint8Array, start: number, size: number): PendingRequest | null {
  const { pending } = conversation;
  if (size < 4) return pending.token;
  const { next } = pending;
  if (next?.isToken !== true) return null;
  return conversation.gaps.mayLackResponseTo(next) && pending.hasId(int32(bytes, start + 4)) ? null : next;
}
