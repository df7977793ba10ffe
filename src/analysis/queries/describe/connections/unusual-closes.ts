// Finds the closed connections that don't look like a client's normal shutdown. The subjects are the clients, brokers or topics that a page
// of `describe` is about.

import type { ResponseState } from '../../../../pipeline/kafka/exchange.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import type { Client } from '../../../../request/request-info.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { topicAt } from '../../../entities/topics/topics.ts';
import { proxyFailures } from '../../../inference/connections/proxy-failures.ts';
import type { Close } from '../../../model/details/request-log.ts';
import { indexedLookup, trafficAbout } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { lookupKeysOf, type Subjects } from '../../shared/subjects.ts';

/**
 * A close within this time after the last request or response is prompt. A client that shuts down closes promptly, without waiting for an
 * outstanding response.
 */
const PROMPT_CLOSE_MILLIS = 1000;
/** The longest default `fetch.max.wait.ms` of a library (franz-go and KafkaJS). */
const MAX_LONG_POLL_MILLIS = 5000;

/** A close, and how far the exchange before it had got. */
export interface ClosedConnection extends Close {
  readonly closer: Close['by'] | 'network';
  readonly stage: 'no-response-expected' | 'response-not-captured' | 'waiting' | 'during-response' | 'answered';
  /** From the last packet of that exchange to the close; NaN if the capture has no times. */
  readonly delayMillis: number;
}

const STAGES: Readonly<Record<ResponseState, ClosedConnection['stage']>> = {
  answered: 'answered',
  'cut-short': 'during-response',
  'not-expected': 'no-response-expected',
  'in-flight': 'waiting',
  unanswered: 'waiting',
  'not-captured': 'response-not-captured',
};

/**
 * The closes whose last request concerns one of the subjects. That request need not name a topic; an incremental Fetch, for example, names
 * none. So a topic also gets every connection of its clients that a server closed.
 */
export function unusualClosesAbout(facts: ScopeFacts, subjects: Subjects): ClosedConnection[] {
  const topicClients = trafficAbout(facts, subjects.topics).map(({ request }) => request.client);
  return closesWithAnyKey(facts, [...lookupKeysOf(subjects), ...topicClients.map(closedByServerKey)]);
}

const closesWithAnyKey = indexedLookup(unusualCloses, lookupKeysOfClose);

function lookupKeysOfClose({ by, request, sentRequest }: ClosedConnection, { model }: ScopeFacts) {
  const { client, server } = request;
  const topics = sentRequest.topics.map(({ topic }) => topicAt(model, topic, server));
  const subjectKeys = lookupKeysOf({ clients: [client], brokers: [brokerAt(model, server)], topics });
  return by === 'server' ? [closedByServerKey(client), ...subjectKeys] : subjectKeys;
}

function closedByServerKey(client: Client): string {
  return `closed by server: ${client.serial}`;
}

function unusualCloses({ model, connections, details }: ScopeFacts): ClosedConnection[] {
  const isEndedByNetwork = (connection: CapturedConnection) =>
    connection.outcome === 'reset-by-network' || proxyFailures(model).has(connection);
  const streamsEndedByNetwork = new Set(connections.filter(isEndedByNetwork).map(({ stream }) => stream));
  return details.requests.closes
    .all()
    .map((close) => closedConnection(close, streamsEndedByNetwork))
    .filter((close) => !isOrderly(close));
}

function closedConnection(close: Close, streamsEndedByNetwork: ReadonlySet<number>): ClosedConnection {
  const { call } = close.sentRequest;
  // A broker may still respond after the client's FIN. At the time of the close, that request was waiting.
  const isAnsweredAfterClose = call.response !== null && isAfter(call.response.first, close.at);
  const requestFrame = { first: call.first, last: call.last };
  const responseBeforeClose = isAnsweredAfterClose ? null : call.response;
  const frameBeforeClose = responseBeforeClose ?? requestFrame;
  const lastPacket = frameBeforeClose.last ?? frameBeforeClose.first;

  return {
    ...close,
    closer: streamsEndedByNetwork.has(call.connection.stream) ? 'network' : close.by,
    stage: isAnsweredAfterClose ? 'waiting' : STAGES[call.responseState],
    delayMillis: Math.max(0, elapsed(lastPacket, close.at)),
  };
}

/** Whether a close looks like a client's normal shutdown, or the capture can't show otherwise. */
function isOrderly({ closer, stage, delayMillis, beganWithReset, sentRequest }: ClosedConnection): boolean {
  if (closer !== 'client' || stage === 'during-response') return false;
  if (stage === 'response-not-captured' || Number.isNaN(delayMillis)) return true;

  const isPrompt = delayMillis < PROMPT_CLOSE_MILLIS;
  if (stage === 'waiting') {
    // While a Fetch is within its `maxWaitMs`, the response isn't overdue, so the close doesn't suggest a timeout. The cap keeps a very
    // long `maxWaitMs` from hiding one: with 60 s, a close after 3 s is orderly, but a close after 30 s is not.
    const longPollMillis = Math.min(sentRequest.declared?.maxWaitMs ?? 0, MAX_LONG_POLL_MILLIS);
    return isPrompt || delayMillis <= longPollMillis;
  }

  // A reset right after a response shows that the client left some of it unread (RFC 2525, section 2.17).
  const hasLeftDataUnread = beganWithReset && isPrompt;
  return !hasLeftDataUnread;
}
