import { groupByFields } from '../../../base/collections.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import type { LibraryName } from '../../../wording/client-libraries.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { connectionOf, mayLackCloses } from '../../entities/connections.ts';
import { blockedDuring } from '../../findings/harm.ts';
import { findingFrom, type Rule } from '../../findings/rule.ts';
import { commonLibrary } from '../../findings/wording/client-settings.ts';
import * as say from '../../wording/say.ts';
import { clientsInBrief } from './shared/per-server.ts';

/** A client closes the connection as soon as it has read the size of the response. */
const CLOSE_MILLIS = 250;
/** librdkafka's `reconnect.backoff.max.ms`. */
const RETRY_MILLIS = 10_000;
/** The libraries that limit the size of a response, and their names for that limit. */
const LIMITS: Partial<Record<LibraryName, string>> = {
  librdkafka: 'receive.message.max.bytes',
  sarama: 'MaxResponseSize',
  'franz-go': 'BrokerMaxReadBytes',
};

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
  *find(model) {
    const closed = [...model.connections.closeTriggers.values()]
      .filter((each) => each.kind === 'large-response')
      .filter(({ request, at }) => {
        const connection = connectionOf(model, request);
        // The close must follow the response: franz-go cancels a fetch by closing the connection, and the later response then gets a reset.
        const millis = elapsed(at, connection?.ended ?? null);
        return connection?.outcome === 'closed-by-client' && millis >= 0 && millis < CLOSE_MILLIS;
      });
    for (const group of groupByFields(closed, ({ request, bytes }) => [request.client.serial, request.apiKey, bytes])) {
      const [{ request, bytes, maxBytes }] = group;
      const { client } = request;
      const requests = group.map((each) => each.request);
      const span = spanOf(requests);
      // A broker sends the first batch whole, even if it exceeds the requested maximum (KIP-74).
      const isOversized = maxBytes !== null && bytes > maxBytes;
      const wasUnread =
        group.some(({ isCut }) => isCut) || (group.length > 2 && group.every((each) => connectionOf(model, each.request)?.isReset));
      // Require quick retries. A tool that runs periodically also closes after the same response, and a single close may be a shutdown.
      const isRetried = group.length > 1 && elapsed(span.first, span.last) < group.length * RETRY_MILLIS;
      if (!isRetried || !(isOversized || wasUnread)) continue;
      const times = say.atLeastIf(mayLackCloses(model, requests), say.times(group.length));
      yield findingFrom(requests, {
        title: message`${clientsInBrief([client])} disconnected ${times} on receiving a response of ${say.bytes(bytes)}`,
        text: [
          message`${say.client(client)} closed its connection ${times} when a ${say.api(request.apiKey)} response of ${say.bytes(bytes)} arrived`,
          isOversized && message`the client had asked for at most ${say.bytes(maxBytes)}`,
          isOversized && message`a broker returns the first batch whole, even if it exceeds that limit`,
        ],
        probableCause: message`the response is too large for the client`,
        action: message`raise ${limitName(commonLibrary(model, [client]))} in ${say.client(client)} above ${say.number(bytes)} bytes, with room for the largest batch that the topic allows`,
        evidence: { view: 'trace', clients: [client], host: client.host },
        harm: blockedDuring(requests),
        subjects: [client],
      });
    }
  },
};

function limitName(library: LibraryName | null): Message {
  if (library === null) return message`the size limit for responses (receive.message.max.bytes in librdkafka)`;
  return literal(LIMITS[library] ?? 'the memory or size limit for responses');
}
