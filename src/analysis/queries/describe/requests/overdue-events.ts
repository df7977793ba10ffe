import { elapsed, type Span, spanOf } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { TIMEOUT_MILLIS } from '../../../../request/timings.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { isPastTimeout } from '../../../inference/brokers/waits.ts';
import { pendingUntil } from '../../../inference/capture/uncaptured-periods.ts';
import type { Unanswered } from '../../../model/connections/connections.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { indexedLookup } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { Subjects } from '../../shared/subjects.ts';
import type { PageEvent } from '../events.ts';

interface WithRequest {
  readonly request: RequestInfo;
}

/** Up to three events: for long waits without a known reason, for those that may be justified, and for responses out of order. */
export function overdueRequests(facts: ScopeFacts, subjects: Subjects): PageEvent[] {
  const clientsAndServers = [...subjects.clients, ...subjects.brokers.flatMap(({ servers }) => servers)];
  const longWaits = longWaitsOf(facts, clientsAndServers);
  const overdueWaits = longWaits.filter(({ request }) => isPastTimeout(facts.model, request));
  // A rebalance, or an earlier long poll on the same connection, may justify a long wait.
  const justifiedWaits = longWaits.filter(({ request }) => !isPastTimeout(facts.model, request));
  const overtakenRequests = overtakenOf(facts, clientsAndServers);

  return [
    eventOf(overdueWaits, () => overdueSentences(facts, overdueWaits)),
    eventOf(justifiedWaits, () => justifiedSentences(facts, justifiedWaits)),
    eventOf(overtakenRequests, () => overtakenSentences(facts, overtakenRequests)),
  ].filter((event) => event !== null);
}

const longWaitsOf = indexedLookup(
  (facts) => facts.model.connections.unanswered.all().filter((each) => isLongWait(facts, each)),
  lookupKeysInWindow,
);
const overtakenOf = indexedLookup(({ model }) => model.connections.overtaken.all(), lookupKeysInWindow);

/** A request is looked up by its client or its server, but only if it was sent in the time window. */
function lookupKeysInWindow({ request }: WithRequest, { scope }: ScopeFacts): unknown[] {
  return scope.isInWindow(request.sentAt) ? [request.client, request.server] : [];
}

/** Whether a request was still in flight at the end, at least TIMEOUT_MILLIS beyond the wait that it allowed the broker. */
function isLongWait({ model, end }: ScopeFacts, unanswered: Unanswered): boolean {
  const { request } = unanswered;
  if (request.responseState !== 'in-flight') return false;

  const isOldEnoughAtWindowEnd = elapsed(request.sentAt, end) >= TIMEOUT_MILLIS;
  if (!isOldEnoughAtWindowEnd) return false;

  // If the capture was interrupted, it may have missed the response, so only the time until then counts.
  const provenWaitMillis = elapsed(request.sentAt, pendingUntil(model, request));
  return provenWaitMillis >= allowedMillis(unanswered) + TIMEOUT_MILLIS;
}

/** How long a request allows the broker to wait; 0 if it states no finite limit. */
function allowedMillis({ allowedWait }: Unanswered): number {
  return Number.isFinite(allowedWait.allowedMillis) ? allowedWait.allowedMillis : 0;
}

/** One event for all these requests. */
function eventOf(items: readonly WithRequest[], text: () => Sentences): PageEvent | null {
  return items.length === 0 ? null : { ...sendingSpanOf(items), weight: items.length, text };
}

function sendingSpanOf(items: readonly WithRequest[]): Span {
  return spanOf(items.map(({ request }) => request.sentAt));
}

function overdueSentences({ model, end }: ScopeFacts, waits: readonly Unanswered[]): Sentences {
  const longestMillis = elapsed(sendingSpanOf(waits).first, end);
  return [message`${requestsText(model, waits)} still had no response at the end, after up to ${say.duration(longestMillis)}`];
}

function justifiedSentences({ model, end }: ScopeFacts, waits: readonly Unanswered[]): Sentences {
  const longestMillis = elapsed(sendingSpanOf(waits).first, end);
  // A broker answers the requests of a connection in order.
  const requestsAhead = waits.flatMap(({ queuedBehind }) => queuedBehind ?? []);
  const blocker = requestsAhead.find((each) => allowedMillis(each) > 0);

  return [
    message`${requestsText(model, waits)} had been in flight for at least ${say.duration(TIMEOUT_MILLIS)} when the capture ended, the oldest for ${say.duration(longestMillis)}`,
    blocker &&
      message`an earlier ${say.api(blocker.request.apiKey)} on the same connection allowed the broker to wait ${say.duration(allowedMillis(blocker))}`,
  ];
}

function overtakenSentences({ model }: ScopeFacts, items: readonly WithRequest[]): Sentences {
  return [message`${requestsText(model, items)} got a response only after a later request on the same connection`];
}

/** `3 requests to broker 1 (Fetch and Produce)` */
function requestsText(model: Model, items: readonly WithRequest[]): Message {
  const brokers = say.brokers(items.map(({ request }) => brokerAt(model, request.server)));
  const apis = say.list(items.map(({ request }) => say.api(request.apiKey)));
  return message`${say.pluralize(items.length, 'request')} to ${brokers} (${apis})`;
}
