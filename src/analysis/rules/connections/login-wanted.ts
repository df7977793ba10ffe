import { sumOf } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { memoized } from '../../model/model.ts';
import { closedFor } from './shared/closings.ts';

const OCCASION = message`that had not authenticated with SASL`;

export const loginWanted: Rule = {
  code: 'login-wanted',
  docs: {
    title: 'SASL authentication required',
    what: 'A client did not log in, and the listener closed the connection at the first request after ApiVersions.',
    causes: ['The listener requires SASL. The broker then logs "Unexpected Kafka request of type METADATA during SASL handshake".'],
    routineWhen: 'The client is a port scanner.',
    action: "Set the client's security.protocol to SASL_PLAINTEXT or SASL_SSL, and configure a mechanism and credentials.",
  },
  find: (model) =>
    closedFor(model, 'login-missing', ([{ request }]) => {
      const usesSasl = saslServers(model).has(request.server);
      return {
        occasion: OCCASION,
        cause: [
          usesSasl
            ? message`the listener requires a SASL login, and the client had not authenticated`
            : message`the client had not authenticated`,
        ],
        probableCause: !usesSasl && message`the listener requires a SASL login`,
      };
    }),
  sumUp(findings) {
    const [first, ...others] = findings;
    const closed = (some: readonly Finding[], noun: string) =>
      message`${say.brokers(some.flatMap(({ about }) => about.brokers ?? []))} closed ${say.pluralize(
        sumOf(some, ({ count }) => count),
        noun,
      )}`;
    const clients = others.flatMap(({ about }) => about.clients ?? []);
    return {
      title: message`${closed(findings, 'connection')} ${OCCASION}`,
      text: [...first.text, message`similarly, ${closed(others, 'more connection')} of ${say.clients(clients)}`],
    };
  },
};

/** A listener that accepts a SASL login requires one on every connection. */
const saslServers = memoized(({ logins }) => new Set(Array.from(logins.all(), ({ request }) => request.server)));
