import { groupBy } from '../../../base/collections.ts';
import type { Connection } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';

/** The addresses that sent a ServerHello only to clients that gave a server name. */
const servingOnlyNames = memoized(({ connections }) => {
  const answered = Array.from(connections.tls.values(), ({ facts }) => facts).filter(({ version }) => version !== null);
  const byAddress = [...groupBy(answered, ({ server }) => server)];
  return new Set(byAddress.flatMap(([address, all]) => (all.every(({ serverName }) => serverName !== null) ? address : [])));
});

/** Whether a connection's ClientHello had no server name, unlike all those that its address accepted. */
export function lacksUsualServerName(model: Model, { stream, server }: Pick<Connection, 'stream' | 'server'>): boolean {
  return model.network.withoutServerName.has(stream) && servingOnlyNames(model).has(server.address);
}
