import type { NonEmpty } from '../../../base/collections.ts';
import { message } from '../../../wording/message.ts';
import { speaksPlaintextKafka } from '../../entities/brokers/kafka-servers.ts';
import { connectionCount } from '../../entities/connections/connection-counts.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { unansweredHellos } from '../../inference/connections/unanswered-hellos.ts';
import type { Model } from '../../model/model.ts';
import { perServer } from '../../wording/connections/per-server.ts';
import { SEND_SERVER_NAME, serverNameSentence } from '../../wording/connections/server-names.ts';

export const tlsToPlain: Rule = {
  code: 'tls-to-plain',
  docs: {
    title: 'TLS client on a plaintext listener',
    what: 'A client began a TLS handshake, and the server closed the connection without a reply.',
    causes: [
      'The listener has no TLS. The broker reads the ClientHello as a request of 369 MB, and logs an InvalidReceiveException.',
      'A proxy has no backend for the server name (SNI), or the client sent none.',
    ],
    routineWhen: 'The client is a port scanner.',
    action:
      "Use the TLS listener's port. Behind a proxy, check the server name and its route. Turn off TLS in the client only if records " +
      'and passwords may travel unencrypted.',
  },
  find: (model) =>
    // `others` leaves out the ClientHellos to listeners that are known to use TLS on other connections.
    perServer(model, unansweredHellos(model).others, ({ server, briefServer, clients, connections }, group) => {
      const isPlaintext = speaksPlaintextKafka(model, group[0].server);
      return {
        title: message`${briefServer} closed ${connections} on receiving a TLS ClientHello`,
        text: [
          message`${clients} began a TLS handshake with ${server}, which closed ${connections} without a reply`,
          isPlaintext && message`other clients use that listener in plaintext, so it has no TLS`,
          serverNameSentence(model, group),
        ],
        ...causeAndAdvice(model, group),
        harm: { kind: 'failed', count: connectionCount(group) },
      };
    }),
};

function causeAndAdvice(model: Model, connections: NonEmpty<CapturedConnection>): Pick<Finding, 'probableCause' | 'action'> {
  const [{ server }] = connections;
  const port = Number(server.port);
  if (speaksPlaintextKafka(model, server)) {
    return {
      action: message`point the client at the port of a TLS listener instead of ${port}. Turn off TLS in the client only if its records and passwords may travel unencrypted`,
    };
  }

  const checkPort = message`check that ${port} is the port of a TLS listener`;
  if (connections.every(({ stream }) => model.network.withoutServerName.has(stream))) {
    return {
      probableCause: message`the listener has no TLS, or is a proxy that needs a server name`,
      action: message`${checkPort}. If a proxy listens there, ${SEND_SERVER_NAME}`,
    };
  }
  return {
    probableCause: message`the listener has no TLS, or is a proxy without a route to the broker`,
    action: message`${checkPort}. If a proxy listens there, check the host name, and that the proxy has a route for it`,
  };
}
