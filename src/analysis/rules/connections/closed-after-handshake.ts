import { maxOf } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { hasForeignPort } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import { unexplainedTls } from '../../inference/connections/short-connections.ts';
import { comparedConnections } from './shared/connection-peers.ts';
import { perServer } from './shared/per-server.ts';

/** The responses of a handshake that fails: the server's handshake flight, and its alert. */
const HANDSHAKE_RESPONSES = 2;

export const closedAfterHandshake: Rule = {
  code: 'closed-after-handshake',
  docs: {
    title: 'Connection closed after the TLS handshake',
    what: "A server repeatedly closed one host's connections right after the TLS handshake. The capture has no keys for them.",
    causes: [
      'The SASL credentials or the mechanism are wrong.',
      'The listener requires a client certificate, and the client sent none that it trusts.',
      'The listener requires SASL, and the client has security.protocol=SSL.',
    ],
    routineWhen: 'The server is not a Kafka broker, and closes the connection after each response.',
    action: 'Look for "Failed authentication" in the broker\'s log. Check the client\'s credentials, sasl.mechanism and certificate.',
  },
  find(model) {
    const dismissed = unexplainedTls(model, 'dismissed').filter(({ server }) => !hasForeignPort(server.address));
    return perServer(model, dismissed, ({ server, briefHosts, clients, connections }, group) => {
      const mayHaveLoggedIn = maxOf(group, ({ responses }) => responses) > HANDSHAKE_RESPONSES;
      return {
        title: message`${briefHosts} lost ${connections} right after the TLS handshake`,
        text: [
          message`${connections} from ${clients} to ${server} ended ${mayHaveLoggedIn ? 'after the TLS handshake and a few small messages' : 'as soon as the TLS handshake was complete'}`,
          message`without TLS keys, only sizes and times are known`,
          ...comparedConnections(model, group),
        ],
        probableCause: mayHaveLoggedIn ? message`the SASL login failed` : message`the server rejected the client certificate`,
        action: mayHaveLoggedIn
          ? message`check the SASL user name and password, or API key, and the mechanism of the client on ${briefHosts}. The broker logs why the authentication failed`
          : message`give the client on ${briefHosts} a valid certificate from a CA that the broker trusts. The broker logs why the authentication failed`,
      };
    });
  },
};
