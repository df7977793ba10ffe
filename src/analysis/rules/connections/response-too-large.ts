import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { connectionOf } from '../../entities/connections.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, spanOf } from '../../instants.ts';

/** A client closes as soon as it has read the size. */
const CLOSE_MILLIS = 250;
/** librdkafka's `reconnect.backoff.max.ms`. */
const RETRY_MILLIS = 10_000;

export const responseTooLarge: Rule = {
  code: 'response-too-large',
  docs: {
    what: 'A client closed the connection again and again at the same large response.',
    routineWhen: 'Never.',
    action:
      "Raise the client's limit for responses (receive.message.max.bytes in librdkafka). A broker sends the first batch whole, whatever fetch.max.bytes says.",
  },
  *find(cluster) {
    const closed = [...cluster.connections.closeTriggers.values()]
      .filter((each) => each.kind === 'large-response')
      .filter(({ origin, at }) => {
        const connection = connectionOf(cluster, origin);
        // franz-go cancels a fetch by closing, and the response then runs into a reset.
        const millis = elapsed(at, connection?.ended ?? null);
        return connection?.endedBy === 'client' && millis >= 0 && millis < CLOSE_MILLIS;
      });
    for (const group of grouped(closed, ({ origin, bytes }) => [origin.client.serial, origin.apiKey, bytes])) {
      const [{ origin, bytes, maxBytes }] = group;
      const span = spanOf(group.map((each) => each.origin));
      // A broker sends the first batch whole, however little was asked for (KIP-74).
      const isOversized = maxBytes !== null && bytes > maxBytes;
      const wasUnread =
        group.some(({ isCut }) => isCut) || (group.length > 2 && group.every((each) => connectionOf(cluster, each.origin)?.isReset));
      // A tool that runs now and then also closes after the same response, and once may be a shutdown.
      const isRetried = group.length > 1 && elapsed(span.first, span.last) < group.length * RETRY_MILLIS;
      if (!isRetried || !(isOversized || wasUnread)) continue;
      const asked = !isOversized ? '' : message`, larger than the ${say.bytes(maxBytes)} that it asked for`;
      yield {
        message: message`${say.sender(origin)} closed the connection ${say.times(group.length)} at a ${say.api(origin.apiKey)} response of ${say.bytes(bytes)}${asked}: too large for the client, most likely`,
        count: group.length,
        ...span,
        ...sentBy(origin),
        see: see.request(origin),
        harm: { kind: 'blocked', clients: 1, millis: elapsed(span.first, span.last) },
        subjects: [origin.client],
      };
    }
  },
};
