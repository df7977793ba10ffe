import { unique } from '../../../../printed/grouped.ts';
import { type Message, message } from '../../../../printed/message.ts';
import { peerHost, type Stall } from '../../../entities/connections.ts';
import * as say from '../../../findings/say.ts';
import type { Client } from '../../../model/clients.ts';
import type { Cluster } from '../../../model/cluster.ts';
import type { Server } from '../../../model/server.ts';

/** `broker 1 (10.0.0.1:9092)`; `server 10.0.0.1:9093` where nothing proves it a broker. */
export function serverName(cluster: Cluster, server: Server): Message {
  return say.listener(cluster, server);
}

/** `"a" and "b" (10.0.0.9)`, or the hosts alone. */
function clientNames(clients: readonly Client[], hosts: readonly string[]): Message {
  const where = say.listed(hosts.map(say.host));
  // The snapshot length may have cut an id off.
  const ids = clients.flatMap(({ id }) => (id === null ? [] : [say.clientId(id)]));
  return ids.length === 0 ? where : message`${say.listed(ids)} (${where})`;
}

/** The clients of some connections, as far as they can be read. */
export function clientsOn({ network }: Cluster, connections: readonly Pick<Stall, 'stream' | 'client'>[]) {
  const clients = [...new Set(connections.flatMap(({ stream }) => network.byStream.get(stream)?.client ?? []))];
  const hosts = unique(connections, peerHost);
  return { clients, names: clientNames(clients, hosts), count: Math.max(clients.length, hosts.length) };
}
