import type { TlsReason } from '../../../pipeline/tls/tls-facts.ts';
import type { Server } from '../../../request/server.ts';
import { isExpectedToBeKafka, speaksPlaintextKafka } from '../../entities/brokers/kafka-servers.ts';
import { type CapturedConnection, serverClosedAfter, tcpConnections } from '../../entities/connections/connections.ts';
import { isTls } from '../../entities/connections/first-bytes.ts';
import { type Model, memoized } from '../../model/model.ts';
import { outageConnections } from '../brokers/outages/outage-connections.ts';
import { proxyFailures } from './proxy-failures.ts';
import { shortConnections } from './short-connections.ts';

/** The reasons which mean that TLS records were seen, but could not be decrypted. */
const ENCRYPTED: readonly (TlsReason | null)[] = ['no-key-log', 'no-secret', 'no-handshake', 'search-limit'];

/** Addresses that replied to a ClientHello, or sent encrypted records. */
const tlsAddresses = memoized(({ connections }) => {
  const sessions = Array.from(connections.tls.values(), ({ facts }) => facts);
  const encrypted = sessions.filter(({ version, reason }) => version !== null || ENCRYPTED.includes(reason));
  return new Set(encrypted.map(({ server }) => server));
});

export function usesTls(model: Model, { address }: Server): boolean {
  return tlsAddresses(model).has(address);
}

/**
 * The connections that a server closed after the ClientHello without a reply, unless an outage, a local proxy or a connection limit
 * explains that. `atTlsListeners` went to an address that uses TLS on other connections. `others` may have gone to plaintext listeners.
 */
export const unansweredHellos = memoized((model) => {
  const serversAtConnectionLimit = new Set(shortConnections(model, 'rejected').map(([{ server }]) => server));
  const atTlsListeners: CapturedConnection[] = [];
  const others: CapturedConnection[] = [];

  for (const connection of tcpConnections(model)) {
    const { server } = connection;
    if (!serverClosedAfter(isTls, connection) || !isExpectedToBeKafka(model, server)) continue;
    if (outageConnections(model).has(connection) || proxyFailures(model).has(connection)) continue;

    // A plaintext listener closes at a ClientHello whether or not it is at its limit.
    const isPlaintext = speaksPlaintextKafka(model, server);
    if (!isPlaintext && serversAtConnectionLimit.has(server)) continue;

    if (!isPlaintext && usesTls(model, server)) atTlsListeners.push(connection);
    else others.push(connection);
  }
  return { atTlsListeners, others };
});
