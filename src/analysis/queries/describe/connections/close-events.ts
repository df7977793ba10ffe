// The unusually closed connections on a page of `describe`. The subjects of a page are the clients, brokers or topics that it is about.

import { groupByFields, type NonEmpty, unique } from '../../../../base/collections.ts';
import { spanOf } from '../../../../request/instants.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import type { Sentences } from '../../../findings/rule.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { rangeMessage } from '../../../wording/range.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { type Subjects, soleClient } from '../../shared/subjects.ts';
import type { PageEvent } from '../events.ts';
import { fetchLimitSentence, messageSize, requestName, unusualRequestSentences } from '../requests/request-context.ts';
import { type ClosedConnection, unusualClosesAbout } from './unusual-closes.ts';

/** If a server closes a connection after no more requests than this, their number is worth a sentence. */
const MAX_EARLY_REQUESTS = 2;

/** One event for the connections that were closed in the same way. */
export function closeEvents(facts: ScopeFacts, subjects: Subjects): PageEvent[] {
  const { model } = facts;
  const closes = unusualClosesAbout(facts, subjects);

  // The closes by a server are not told apart by API, because a shutdown interrupts requests of every kind.
  const kindOf = ({ closer, stage, beganWithReset, request }: ClosedConnection) => [
    closer,
    stage,
    beganWithReset,
    closer === 'server' ? `${request.server}` : request.apiKey,
  ];
  return groupByFields(closes, kindOf).map((similarCloses) => ({
    ...spanOf(similarCloses.map(({ at }) => at)),
    weight: similarCloses.length,
    text: () => [
      message`${whoClosed(facts, subjects, similarCloses)}, ${whenClosed(similarCloses)}`,
      ...lastRequestSentences(model, similarCloses),
    ],
  }));
}

/** `broker 1 closed 5 connections of client "a"` */
function whoClosed({ model, details }: ScopeFacts, subjects: Subjects, closes: NonEmpty<ClosedConnection>): Message {
  const [{ closer, beganWithReset }] = closes;
  const clients = soleClient(subjects) ? null : say.clients(unique(closes, ({ request }) => request.client));
  const brokers = say.brokers(closes.map(({ request }) => brokerAt(model, request.server)));
  const connections = say.atLeastIf(details.requests.closes.hasEvicted, say.pluralize(closes.length, 'connection'));
  const action = message`${beganWithReset ? 'reset' : 'closed'} ${connections}`;
  const whose = clients ? message` of ${clients}` : [];

  return {
    client: message`${clients ?? 'the client'} ${action} to ${brokers}`,
    server: message`${brokers} ${action}${whose}`,
    network: message`a firewall or proxy ${action}${whose} to ${brokers}`,
  }[closer];
}

/** `30 s after Fetch v12, before any response` */
function whenClosed(closes: NonEmpty<ClosedConnection>): Message {
  const requests = say.list(closes.map(({ sentRequest }) => requestName(sentRequest)));
  const delays = closes.map(({ delayMillis }) => delayMillis);
  const sizes = closes.map(({ sentRequest }) => sentRequest.call.response?.bytes ?? 0);
  const delay = rangeMessage(delays, say.duration);
  const response = message`a response (${rangeMessage(sizes, messageSize)}) to ${requests}`;

  return {
    'before-request': message`before ${requests} was sent`,
    'no-response-expected': message`${delay} after ${requests}`,
    'response-not-captured': message`${delay} after ${requests}, whose response was not captured`,
    waiting: message`${delay} after ${requests}, before any response`,
    'during-response': message`during ${response}`,
    answered: message`${delay} after ${response}`,
  }[closes[0].stage];
}

/** What the last requests had in common, if they are of one API. */
function lastRequestSentences(model: Model, closes: NonEmpty<ClosedConnection>): Sentences {
  const [{ sentRequest, closer, stage, request }, ...others] = closes;
  if (others.some((other) => other.request.apiKey !== request.apiKey)) return [];

  const requestCounts = closes.map(({ requests }) => requests);
  const isClosedEarly = closer === 'server' && requestCounts.every((requests) => requests <= MAX_EARLY_REQUESTS);
  return [
    isClosedEarly && message`that was request ${rangeMessage(requestCounts, say.number)} on the connection`,
    closes.every(({ isUnnegotiated }) => isUnnegotiated) &&
      literal('the server had refused ApiVersions, and the client had not asked again'),
    ...unusualRequestSentences(model, [sentRequest, ...others.map((other) => other.sentRequest)], 'closes'),
    closer === 'client' && fetchLimitSentence(sentRequest, stage === 'waiting'),
  ];
}
