import { type Message, message } from '../../../wording/message.ts';
import { hasSshOrHttpPort } from '../../entities/connections/connection-sides.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import { unexplainedTls } from '../../inference/connections/short-connections.ts';
import { clientCertificateAdvice } from '../../wording/connections/alert-advice.ts';
import { comparedConnections } from '../../wording/connections/connection-peers.ts';
import { perServer } from '../../wording/connections/per-server.ts';

/**
 * A server that rejects a client certificate responds twice: with its handshake messages, and then with an alert. More responses suggest
 * that the connection got as far as the SASL login.
 */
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
    const refusals = unexplainedTls(model, 'login-refused').filter(({ server }) => !hasSshOrHttpPort(server.address));
    return perServer(model, refusals, ({ server, briefHosts, clients, connections }, group) => {
      const { when, probableCause, action } = diagnose(group, briefHosts);
      return {
        title: message`${briefHosts} lost ${connections} right after the TLS handshake`,
        text: [
          message`${connections} from ${clients} to ${server} ended ${when}`,
          message`without TLS keys, only sizes and times are known`,
          ...comparedConnections(model, group),
        ],
        probableCause,
        action,
      };
    });
  },
};

function diagnose(connections: readonly CapturedConnection[], hosts: Message) {
  const mayHaveReachedSasl = connections.some(({ responses }) => responses > HANDSHAKE_RESPONSES);
  if (mayHaveReachedSasl) {
    return {
      when: message`after the TLS handshake and a few small messages`,
      probableCause: message`the SASL login failed`,
      action: message`check the SASL user name and password, or API key, and the mechanism of the client on ${hosts}. The broker logs why the authentication failed`,
    };
  }
  return {
    when: message`as soon as the TLS handshake was complete`,
    probableCause: message`the server rejected the client certificate`,
    action: clientCertificateAdvice(message`the client on ${hosts}`),
  };
}
