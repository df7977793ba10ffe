import { literal, message } from '../../../wording/message.ts';
import { carriesKafka } from '../../entities/brokers/kafka-servers.ts';
import { connectionCount } from '../../entities/connections/connection-counts.ts';
import { hasSshOrHttpPort } from '../../entities/connections/connection-sides.ts';
import { type CapturedConnection, serverClosedAfter, tcpConnections } from '../../entities/connections/connections.ts';
import { isTls } from '../../entities/connections/first-bytes.ts';
import { aboutServers, type Finding, type Rule } from '../../findings/rule.ts';
import { unexplainedTls } from '../../inference/connections/short-connections.ts';
import { type AlertedHandshakes, alertedHandshakes } from '../../inference/connections/tls-alerts.ts';
import { workingConnections } from '../../inference/requests/successes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { CHECK_SERVER_CERTIFICATE, diagnoseAlert } from '../../wording/connections/alert-advice.ts';
import { comparedConnections } from '../../wording/connections/connection-peers.ts';
import { perServer, withLaterConnections } from '../../wording/connections/per-server.ts';
import { SEND_SERVER_NAME, serverNameSentence } from '../../wording/connections/server-names.ts';

/** A TLS handshake takes at most two responses of the server. */
const HANDSHAKE_RESPONSES = 2;

export const tlsRefused: Rule = {
  code: 'tls-refused',
  docs: {
    title: 'TLS handshake failed',
    what: 'A TLS handshake failed. The alert shows which side refused, and why. An encrypted alert is recognised by its size.',
    causes: [
      "The client does not trust the server's certificate, or the certificate has expired or lacks the server's name.",
      'The server requires a client certificate that it trusts.',
      'The client has a certificate, but lacks the intermediate certificates that lead to a CA which the server trusts.',
      'The two sides have no TLS version or cipher suite in common.',
    ],
    routineWhen: 'The client is a scanner that tries several protocol versions.',
    action: 'Check certificates, trust stores, ssl.client.auth and the enabled protocols on both sides.',
  },
  find: (model) => [...readableAlerts(model), ...encryptedAlerts(model)],
};

/**
 * Whether the client sent no server name (SNI) to what may be a proxy that routes by that name. Such a proxy may then present its own
 * default certificate instead of the broker's.
 */
function mayGetDefaultCertificate({ network }: Model, { stream, server }: Pick<CapturedConnection, 'stream' | 'server'>): boolean {
  const { name: nameFromOtherClients, isShared: sharesAddressWithOtherServers } = server;
  const mayBeProxy = sharesAddressWithOtherServers || nameFromOtherClients !== null;
  return mayBeProxy && network.withoutServerName.has(stream);
}

function* readableAlerts(model: Model): Generator<Finding> {
  const closedAtHello = tcpConnections(model).filter((each) => serverClosedAfter(isTls, each));
  const serversClosingAtHello = new Set(closedAtHello.map(({ server }) => server));

  for (const handshakes of alertedHandshakes(model)) {
    const { server, alert } = handshakes;
    // A client also sends an alert when a server closes the connection at its ClientHello.
    const isReactionToClose = lacksServerHello(handshakes) && alert.from === 'client' && serversClosingAtHello.has(server);
    const isOtherService = hasSshOrHttpPort(server.address) && !carriesKafka(model, server);
    if (!isReactionToClose && !isOtherService) yield findingOfAlert(model, handshakes);
  }
}

/** The TLS version is known only from a ServerHello. */
function lacksServerHello({ version }: AlertedHandshakes): boolean {
  return version === null;
}

function findingOfAlert(model: Model, handshakes: AlertedHandshakes): Finding {
  const { host, server, alert, first, last, stream, count, hasOtherHosts } = handshakes;
  const { certificateSentence, ...causeAndAction } = diagnoseAlert(model, handshakes);

  const mayBeDefaultCertificate = mayGetDefaultCertificate(model, handshakes);
  const mayHaveRefusedDefaultCertificate = alert.from === 'client' && mayBeDefaultCertificate;
  const isServerNameRelevant = lacksServerHello(handshakes) || mayBeDefaultCertificate;
  // The model doesn't record which other hosts failed, so no host can be presented as a working peer.
  const comparison = hasOtherHosts ? [] : comparedConnections(model, [{ host, server, stream, first, last }]);

  const working = hasOtherHosts ? [] : workingConnections(model, handshakes, HANDSHAKE_RESPONSES);

  const connections = say.pluralize(count, 'connection');
  const clients = hasOtherHosts ? message`several hosts` : say.hosts([host]);
  return {
    title: message`TLS with ${say.listener(model, server, 'short')} failed on ${connections} (${literal(alert.name)})`,
    text: [
      message`TLS failed on ${connections} from ${clients} to ${say.listener(model, server)}`,
      message`the ${alert.from} ${literal(alert.words)} (alert ${literal(alert.name)})`,
      certificateSentence,
      isServerNameRelevant && serverNameSentence(model, [{ stream }]),
      ...comparison,
    ],
    ...(mayHaveRefusedDefaultCertificate ? { action: SEND_SERVER_NAME } : causeAndAction),
    variant: `${alert.from} ${alert.name}`,
    about: { ...aboutServers(model, [server]), hosts: hasOtherHosts ? [] : [host] },
    count,
    first,
    last,
    server,
    // A trace has only the servers that may carry Kafka.
    evidence: carriesKafka(model, server) ? { view: 'trace', server, host } : { view: 'summary', rows: 'tls', server },
    course: [withLaterConnections({ first, last, count, mayBackOff: true }, last, working)],
    harm: { kind: 'failed', count },
  };
}

function encryptedAlerts(model: Model): Finding[] {
  const abortedHandshakes = unexplainedTls(model, 'handshake-aborted');
  return perServer(model, abortedHandshakes, ({ server, briefServer, clients, briefHosts, connections }, group) => {
    const mayNeedServerName = (connection: Pick<CapturedConnection, 'stream' | 'server'>) => mayGetDefaultCertificate(model, connection);
    return {
      title: message`${briefHosts} aborted ${say.connections(group, 'TLS handshake')} with ${briefServer}`,
      text: [
        message`TLS failed on ${connections} from ${clients} to ${server}`,
        message`the client ended each handshake with an encrypted message that has the size of an alert`,
        group.some(mayNeedServerName) && serverNameSentence(model, group),
        ...comparedConnections(model, group),
      ],
      probableCause: message`the client rejected the server's certificate`,
      action: group.every(mayNeedServerName) ? SEND_SERVER_NAME : CHECK_SERVER_CERTIFICATE,
      harm: { kind: 'failed', count: connectionCount(group) },
    };
  });
}
