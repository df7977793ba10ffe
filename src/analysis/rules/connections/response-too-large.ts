import { groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { LibraryName } from '../../../wording/client-libraries.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { connectionOf, mayLackCloses } from '../../entities/connections/connections.ts';
import { blockedDuring } from '../../findings/harm.ts';
import { repeatedCloses } from '../../findings/repetitions.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { commonLibrary } from '../../wording/client-settings.ts';
import { clientIdOrCount } from '../../wording/connections/per-server.ts';

/** A client that rejects a response closes the connection within this time, because it only needs to read the size. */
const CLOSE_MILLIS = 250;
/** The longest usual wait before a client tries again: librdkafka's `reconnect.backoff.max.ms`. */
const RETRY_MILLIS = 10_000;
/** A heuristic: if the responses were transferred in full, it takes this many resets to conclude that the client did not read them. */
const MIN_RESETS = 3;
/** The libraries that limit the size of a response, and their names for that limit. */
const LIMITS: Partial<Record<LibraryName, string>> = {
  librdkafka: 'receive.message.max.bytes',
  sarama: 'MaxResponseSize',
  'franz-go': 'BrokerMaxReadBytes',
};

interface LargeResponse {
  readonly request: RequestInfo;
  readonly at: PacketPosition;
  readonly bytes: number;
  /** The limit in the request, if it has one. */
  readonly maxBytes: number | null;
  /** The response was not transferred in full. */
  readonly isCut: boolean;
}

export const responseTooLarge: Rule = {
  code: 'response-too-large',
  docs: {
    title: 'Response too large for the client',
    what: 'A client repeatedly closed the connection when the same large response arrived.',
    causes: ["A record batch is larger than the client's limit for responses."],
    routineWhen: 'Never.',
    action:
      "Raise the client's limit for responses (receive.message.max.bytes in librdkafka). A broker sends the first batch whole, even " +
      'if it exceeds fetch.max.bytes.',
  },
  find(model) {
    const responsesBeforeClose = [...model.connections.closeTriggers.values()]
      .filter((each) => each.kind === 'large-response')
      .filter((response) => isFollowedByClose(model, response));

    return groupByFields(responsesBeforeClose, ({ request, bytes }) => [request.client.serial, request.apiKey, bytes])
      .filter(areQuickRetries)
      .filter((responses) => exceededLimitOf(responses[0]) !== null || wereLeftUnread(model, responses))
      .map((responses) => findingOf(model, responses));
  },
};

function isFollowedByClose(model: Model, { request, at }: LargeResponse): boolean {
  const connection = connectionOf(model, request);
  if (connection?.outcome !== 'closed-by-client') return false;

  // The close must follow the response: franz-go cancels a fetch by closing the connection, and the later response then gets a reset.
  const delayMillis = elapsed(at, connection.ended);
  return delayMillis >= 0 && delayMillis < CLOSE_MILLIS;
}

/**
 * Whether the client repeated the request at the pace of retries: for example, 3 requests within 30 s. A single close may be a shutdown,
 * and closes at longer intervals may come from a tool that runs periodically.
 */
function areQuickRetries(responses: readonly LargeResponse[]): boolean {
  const { first, last } = spanOf(responses.map(({ request }) => request));
  return responses.length > 1 && elapsed(first, last) < responses.length * RETRY_MILLIS;
}

/** The requested maximum, if the response is larger. A broker sends the first batch whole, even if it exceeds that maximum (KIP-74). */
function exceededLimitOf({ bytes, maxBytes }: LargeResponse): number | null {
  return maxBytes !== null && bytes > maxBytes ? maxBytes : null;
}

function wereLeftUnread(model: Model, responses: readonly LargeResponse[]): boolean {
  if (responses.some(({ isCut }) => isCut)) return true;
  // A socket that is closed with unread data sends a reset (RFC 2525, section 2.17).
  return responses.length >= MIN_RESETS && responses.every(({ request }) => connectionOf(model, request)?.isReset);
}

function findingOf(model: Model, responses: NonEmpty<LargeResponse>): Finding {
  const [{ request, bytes }] = responses;
  const { client } = request;
  const requests = responses.map((each) => each.request);
  const exceededLimit = exceededLimitOf(responses[0]);
  const times = say.atLeastIf(mayLackCloses(model, requests), say.times(responses.length));

  return findingFromRequests(requests, {
    title: message`${clientIdOrCount([client])} disconnected ${times} on receiving a response of ${say.bytes(bytes)}`,
    text: [
      message`${say.client(client)} closed its connection ${times} when a ${say.api(request.apiKey)} response of ${say.bytes(bytes)} arrived`,
      exceededLimit !== null && message`the client had asked for at most ${say.bytes(exceededLimit)}`,
      exceededLimit !== null && message`a broker returns the first batch whole, even if it exceeds that limit`,
    ],
    probableCause: message`the response is too large for the client`,
    action: message`raise ${limitName(commonLibrary(model, [client]))} in ${say.client(client)} above ${say.number(bytes)} bytes, with room for the largest batch that the topic allows`,
    evidence: { view: 'trace', clients: [client], host: client.host },
    course: [repeatedCloses(requests, null)],
    harm: blockedDuring(requests),
    subjects: [client],
  });
}

function limitName(library: LibraryName | null): Message {
  if (library === null) return message`the size limit for responses (receive.message.max.bytes in librdkafka)`;
  return literal(LIMITS[library] ?? 'the memory or size limit for responses');
}
