import { groupBy } from '../../../base/collections.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';

/** The addresses that sent a ServerHello only to clients that gave a server name. */
const servingOnlyNames = memoized(({ connections }) => {
  // The TLS version is known only from a ServerHello.
  const answeredHellos = Array.from(connections.tls.values(), ({ facts }) => facts).filter(({ version }) => version !== null);

  const addresses = new Set<string>();
  for (const [address, hellos] of groupBy(answeredHellos, ({ server }) => server)) {
    if (hellos.every(({ serverName }) => serverName !== null)) addresses.add(address);
  }
  return addresses;
});

/** Whether a connection's ClientHello had no server name (SNI), while every ClientHello that the server answered had one. */
export function lacksUsualServerName(model: Model, { stream, server }: Pick<CapturedConnection, 'stream' | 'server'>): boolean {
  return model.network.withoutServerName.has(stream) && servingOnlyNames(model).has(server.address);
}
