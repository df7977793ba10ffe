import type { TlsAlert } from '../../../pipeline/tls/tls-facts.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { connectionCount } from '../../entities/connection-counts.ts';
import {
  type Connection,
  carriesKafka,
  hasForeignPort,
  isTls,
  resolved,
  serverClosedAfter,
  tcpConnections,
} from '../../entities/connections.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import { atServers } from '../../findings/rule.ts';
import { unexplainedTls } from '../../inference/connections/short-connections.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { comparedConnections } from './shared/connection-peers.ts';
import { perServer } from './shared/per-server.ts';
import { SEND_SERVER_NAME, serverNameSentence } from './shared/server-names.ts';

const CHECK_SERVER_CERTIFICATE = message`check the server's certificate with openssl s_client. It must not have expired, must cover the name that the client connects to, and must come from a CA in the client's trust store`;

export const tlsRefused: Rule = {
  code: 'tls-refused',
  docs: {
    title: 'TLS handshake failed',
    what: 'A TLS handshake failed. The alert shows which side refused, and why. An encrypted alert is recognised by its size.',
    causes: [
      "The client does not trust the server's certificate, or the certificate has expired or lacks the server's name.",
      'The server requires a client certificate that it trusts.',
      'The two sides have no TLS version or cipher suite in common.',
    ],
    routineWhen: 'The client is a scanner that tries several protocol versions.',
    action: 'Check certificates, trust stores, ssl.client.auth and the enabled protocols on both sides.',
  },
  find: (model) => [...readableAlerts(model), ...encryptedAlerts(model)],
};

/** A proxy that routes by server name may answer a ClientHello without one with a certificate of its own. */
function mayGetDefaultCertificate({ network }: Model, { stream, server }: Pick<Connection, 'stream' | 'server'>): boolean {
  return network.withoutServerName.has(stream) && (server.isShared || server.name !== null);
}

function* readableAlerts(model: Model): Generator<Finding> {
  // A client also sends an alert when a server closes the connection at its ClientHello.
  const closing = new Set(tcpConnections(model).flatMap((each) => (serverClosedAfter(isTls, each) ? each.server : [])));
  for (const { facts, connections: count, last, hasOtherHosts } of model.connections.tls.values()) {
    const { host, server, version, alert, first, stream } = resolved(model, facts);
    if (alert === null || (version === null && alert.from === 'client' && closing.has(server))) continue;
    const isTraced = carriesKafka(model, server);
    if (hasForeignPort(server.address) && !isTraced) continue;
    const connections = say.pluralize(count, 'connection');
    const clients = hasOtherHosts ? message`several hosts` : say.hosts([host]);
    yield {
      title: message`TLS with ${say.listener(model, server, 'short')} failed on ${connections} (${literal(alert.name)})`,
      text: [
        message`TLS failed on ${connections} from ${clients} to ${say.listener(model, server)}`,
        message`the ${alert.from} ${literal(alert.words)} (alert ${literal(alert.name)})`,
        (version === null || mayGetDefaultCertificate(model, { stream, server })) && serverNameSentence(model, [{ stream }]),
        // The model doesn't record which other hosts failed, so no host can be presented as a working peer.
        ...(hasOtherHosts ? [] : comparedConnections(model, [{ host, server, stream, first, last }])),
      ],
      action: alert.from === 'client' && mayGetDefaultCertificate(model, { stream, server }) ? SEND_SERVER_NAME : alertAdvice(alert),
      about: { ...atServers(model, [server]), hosts: hasOtherHosts ? [] : [host] },
      count,
      first,
      last,
      server,
      evidence: isTraced ? { view: 'trace', server, host } : { view: 'summary', rows: 'tls', server },
      harm: { kind: 'failed', count },
    };
  }
}

function alertAdvice({ from, name, words }: TlsAlert): Message {
  const owner = from === 'client' ? 'server' : 'client';
  switch (name) {
    case 'unknown_ca':
      return message`if you trust the CA of the ${owner}'s certificate, add it to the ${from}'s trust store. Check that the ${owner} also sends its intermediate certificates`;
    case 'certificate_expired':
      return message`renew the ${owner}'s certificate. If its dates are valid, correct the ${from}'s clock`;
    case 'certificate_revoked':
      return message`find out why the ${owner}'s certificate was revoked before you issue a new one`;
    case 'protocol_version':
      return message`enable TLS 1.2 or 1.3 on the side that lacks it, or upgrade its TLS library. The broker's versions are in ssl.enabled.protocols`;
    case 'unrecognized_name':
      return message`correct the host name that the client connects to, or add that name to the server or its proxy`;
  }
  // The name is not enough: TLS 1.2 also reports a missing client certificate as handshake_failure.
  if (words.includes('certificate'))
    return from === 'client'
      ? CHECK_SERVER_CERTIFICATE
      : message`give the client a valid certificate and its key, from a CA in the broker's trust store`;
  if (name === 'handshake_failure' || name === 'insufficient_security')
    return message`enable a cipher suite that both sides support (ssl.cipher.suites in the broker), and check that the broker's key store has its private key`;
  return message`read the ${from}'s log at that time, since that side ended the handshake`;
}

function encryptedAlerts(model: Model): Finding[] {
  return perServer(model, unexplainedTls(model, 'aborted'), ({ server, briefServer, clients, briefHosts, connections }, group) => {
    return {
      title: message`${briefHosts} aborted ${say.connections(group, 'TLS handshake')} with ${briefServer}`,
      text: [
        message`TLS failed on ${connections} from ${clients} to ${server}`,
        message`the client ended each handshake with an encrypted message that has the size of an alert`,
        group.some((each) => mayGetDefaultCertificate(model, each)) && serverNameSentence(model, group),
        ...comparedConnections(model, group),
      ],
      probableCause: message`the client rejected the server's certificate`,
      action: group.every((each) => mayGetDefaultCertificate(model, each)) ? SEND_SERVER_NAME : CHECK_SERVER_CERTIFICATE,
      harm: { kind: 'failed', count: connectionCount(group) },
    };
  });
}
