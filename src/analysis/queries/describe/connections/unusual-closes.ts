// Finds the closed connections that don't look like a client's normal shutdown. The subjects are the clients, brokers or topics that a page
// of `describe` is about.

import type { Client } from '../../../../request/request-info.ts';
import { brokerAt } from '../../../entities/brokers/brokers.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { topicAt } from '../../../entities/topics/topics.ts';
import { proxyFailures } from '../../../inference/connections/proxy-failures.ts';
import { cutsResponseShort } from '../../../model/connections/recent-requests.ts';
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

export interface ClosedConnection extends Close {
  readonly closer: Close['by'] | 'network';
}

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
  const closerOf = ({ by, sentRequest }: Close) => (streamsEndedByNetwork.has(sentRequest.call.connection.stream) ? 'network' : by);
  return details.requests.closes
    .all()
    .map((close): ClosedConnection => ({ ...close, closer: closerOf(close) }))
    .filter((close) => !isOrderly(close));
}

/** Whether a close looks like a client's normal shutdown, or the capture can't show otherwise. */
function isOrderly(close: ClosedConnection): boolean {
  const { closer, stage, delayMillis, beganWithReset, sentRequest } = close;
  if (closer !== 'client' || cutsResponseShort(close)) return false;
  if (stage === 'before-request' || stage === 'response-not-captured' || Number.isNaN(delayMillis)) return true;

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
