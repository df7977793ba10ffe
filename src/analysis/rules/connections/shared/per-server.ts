import { indexed, type NonEmpty, unique } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../contract/message.ts';
import { brokerAt } from '../../../entities/brokers.ts';
import type { Connection } from '../../../entities/connections.ts';
import type { Finding } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import { elapsed, spanOf } from '../../../instants.ts';
import type { Client } from '../../../model/clients.ts';
import type { Cluster } from '../../../model/cluster.ts';

/** The phrases for some connections to one server. */
export interface ConnectionWords {
  /** `broker 1 (10.0.0.1:9092)`, `server 10.0.0.1:9093` */
  readonly server: Message;
  /** For titles: `broker 1`, `server 10.0.0.1:9093` */
  readonly briefServer: Message;
  /** `client "a" on 10.0.0.9`; `host 10.0.0.9` where no request could be read. */
  readonly clients: Message;
  /** For titles: `host 10.0.0.9`, `3 hosts` */
  readonly briefHosts: Message;
  /** `3 connections` */
  readonly connections: Message;
}

export type Description = Required<Pick<Finding, 'title' | 'text'>> & Partial<Finding>;

/**
 * Groups connections by server, and returns one finding for each. Unless `describe` overrides them, the harm is that the clients were
 * blocked, and the evidence is their trace.
 */
export function perServer(
  cluster: Cluster,
  connections: readonly Connection[],
  describe: (words: ConnectionWords, group: NonEmpty<Connection>) => Description,
): Finding[] {
  return Array.from(
    indexed(connections, ({ server }) => server),
    ([server, group]) => {
      const [{ client, host }] = group;
      const hosts = unique(group, (each) => each.host);
      const clients = [...new Set(group.flatMap(({ stream }) => cluster.network.byStream.get(stream)?.client ?? []))];
      const span = spanOf(group.map(({ first }) => first));
      const words = {
        server: say.listener(cluster, server),
        briefServer: say.listener(cluster, server, 'short'),
        clients: clientsAndHosts(clients, hosts),
        briefHosts: hostsInBrief(hosts),
        connections: say.counted(group.length, 'connection'),
      };
      return {
        count: group.length,
        ...span,
        client,
        server,
        about: { brokers: [brokerAt(cluster, server)], servers: [server], clients, hosts },
        evidence: { view: 'trace', server, host },
        harm: { kind: 'blocked', clients: hosts.length, millis: elapsed(span.first, span.last) },
        ...describe(words, group),
      };
    },
  );
}

/** `clients "a" and "b" on 10.0.0.9`; only the hosts if some of them have no known client. */
export function clientsAndHosts(all: readonly Client[], hosts: readonly string[]): Message {
  // The snapshot length may have truncated a client id, which is then null.
  const clients = all.filter(({ id }) => id !== null);
  const where = say.listed(hosts.map(say.host));
  if (unique(clients, ({ host }) => host).length < hosts.length) return message`${say.plural(hosts.length, 'host')} ${where}`;
  const ids = unique(clients, ({ id }) => id);
  return message`${say.plural(ids.length, 'client')} ${say.listed(ids.map(say.clientId))} on ${where}`;
}

/** `host 10.0.0.9`, `3 hosts` */
export function hostsInBrief(hosts: readonly string[]): Message {
  const [host, ...others] = new Set(hosts);
  return host !== undefined && others.length === 0 ? message`host ${say.host(host)}` : say.counted(others.length + 1, 'host');
}

/** `client "a"`, `3 clients` */
export function clientsInBrief(clients: readonly Client[]): Message {
  const [client, ...others] = new Set(clients);
  if (client === undefined || others.length > 0) return say.counted(others.length + 1, 'client');
  return client.id ? message`client ${say.clientId(client.id)}` : hostsInBrief([client.host]);
}
