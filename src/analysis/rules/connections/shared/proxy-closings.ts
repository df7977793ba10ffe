import { groupBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import { elapsed, spanOf } from '../../../../request/instants.ts';
import { message } from '../../../../wording/message.ts';
import { connectionCount } from '../../../entities/connection-counts.ts';
import type { Connection } from '../../../entities/connections.ts';
import { atServers, type Finding } from '../../../findings/rule.ts';
import { outageAt, outageConnections } from '../../../inference/brokers/outages.ts';
import { proxyFailures } from '../../../inference/connections/proxy-failures.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../wording/say.ts';
import { serverNameSentence } from './server-names.ts';

type Pair = readonly [closed: Connection, attempt: Connection];

/** One finding for each server that a local proxy could not reach, about the connections that the proxy closed for that reason. */
export function closedByProxies(model: Model): Finding[] {
  const pairs: Pair[] = [...proxyFailures(model)].filter(([closed]) => !outageConnections(model).has(closed));
  return Array.from(groupBy(pairs, ([, attempt]) => attempt.server).values(), (group) => findingOf(model, group));
}

function findingOf(model: Model, pairs: NonEmpty<Pair>): Finding {
  const [[first, { server: target, first: triedAt }]] = pairs;
  const closed = pairs.map(([connection]) => connection);
  const attempts = pairs.map(([, attempt]) => attempt);
  const clientOf = ({ stream }: Connection) => model.network.byStream.get(stream)?.client;
  const clients = unique(closed, clientOf).filter((client) => client !== undefined);
  const servers = unique(closed, ({ server }) => server);
  const hosts = unique(closed, ({ host }) => host);
  const connections = say.connections(closed);
  const sources = say.list(attempts.map(({ host }) => say.host(host)));
  const span = spanOf(closed.flatMap((each) => [each.first, each.ended ?? each.last]));
  const outage = outageAt(model, target, triedAt, (each) => each.servers.includes(target));
  const named = closed.find(clientOf) ?? first;
  const client = clientOf(named);
  const verb = first.isRedirected ? message`intercepted` : message`accepted`;
  return {
    title: message`a local proxy could not reach ${say.listener(model, target, 'short')}, and closed ${connections}`,
    text: [
      message`a proxy on the captured host ${verb} ${connections} to ${say.list(servers.map(say.server))}`,
      message`it closed ${closed.length === 1 ? 'it' : 'each'} after it had failed to connect from ${sources} to ${say.listener(model, target)}`,
      clients.length > 0 && message`${say.clients(clients)} got no response`,
      serverNameSentence(model, closed),
    ],
    action: message`check that ${say.listener(model, target)} is running, and that no firewall or network policy keeps the proxy from reaching it`,
    about: { ...atServers(model, [...new Set([...servers, target])]), clients, hosts },
    variant: 'proxy',
    count: connectionCount(closed),
    ...span,
    client: named.client,
    ...(client && { clientId: client.id }),
    server: named.server,
    evidence: { view: 'trace', server: servers.length === 1 ? first.server : undefined, clients },
    harm: { kind: 'blocked', clients: clients.length || hosts.length, millis: elapsed(span.first, span.last) },
    explainedBy: outage === undefined ? attempts : [...attempts, outage],
  };
}
