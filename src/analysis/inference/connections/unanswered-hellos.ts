import { groupBy } from '../../../base/collections.ts';
import type { TlsReason } from '../../../pipeline/tls/tls-facts.ts';
import type { Server } from '../../../request/server.ts';
import { type Connection, isForKafka, isTls, serverClosedAfter, speaksPlaintextKafka, tcpConnections } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { outageConnections } from '../brokers/outages.ts';
import { proxyFailures } from './proxy-failures.ts';
import { shortConnections } from './short-connections.ts';

/** The reasons which mean that TLS records were seen, but could not be decrypted. */
const ENCRYPTED: readonly (TlsReason | null)[] = ['no-key-log', 'no-secret', 'no-handshake', 'search-limit'];

/** Addresses that replied to a ClientHello, or sent encrypted records. */
const tlsAddresses = memoized(({ connections }) => {
  const all = Array.from(connections.tls.values(), ({ facts }) => facts);
  const encrypted = all.filter(({ version, reason }) => version !== null || ENCRYPTED.includes(reason));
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
  const limited = new Set(shortConnections(model, 'rejected').map(([{ server }]) => server));
  const isPlaintext = ({ server }: Connection) => speaksPlaintextKafka(model, server);
  const closed = tcpConnections(model)
    .filter((each) => serverClosedAfter(isTls, each) && isForKafka(model, each.server) && !outageConnections(model).has(each))
    .filter((each) => !proxyFailures(model).has(each) && (isPlaintext(each) || !limited.has(each.server)));
  const byTls = groupBy(closed, (each) => !isPlaintext(each) && usesTls(model, each.server));
  return { atTlsListeners: byTls.get(true) ?? [], others: byTls.get(false) ?? [] };
});
