import { groupBy, type NonEmpty, unique } from '../../../../base/collections.ts';
import { elapsed, spanOf } from '../../../../request/instants.ts';
import { message } from '../../../../wording/message.ts';
import { connectionCount } from '../../../entities/connections/connection-counts.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import { aboutServers, type Finding } from '../../../findings/rule.ts';
import { outageConnections } from '../../../inference/brokers/outages/outage-connections.ts';
import { outageAt } from '../../../inference/brokers/outages/outages.ts';
import { proxyFailures } from '../../../inference/connections/proxy-failures.ts';
import { clientsOf } from '../../../inference/network/paths.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { failedConnections } from '../../../wording/connections/per-server.ts';
import { serverNameSentence } from '../../../wording/connections/server-names.ts';

interface ProxyFailure {
  /** A client's connection to the proxy, which the proxy closed. */
  readonly closed: CapturedConnection;
  /** The proxy's failed attempt to reach the broker. */
  readonly attempt: CapturedConnection;
}

/** One finding for each server that a local proxy could not reach, about the connections that the proxy closed for that reason. */
export function closedByProxies(model: Model): Finding[] {
  const failures = Array.from(proxyFailures(model), ([closed, attempt]) => ({ closed, attempt }));
  const unexplainedFailures = failures.filter(({ closed }) => !outageConnections(model).has(closed));
  const byTarget = groupBy(unexplainedFailures, ({ attempt }) => attempt.server);
  return [...byTarget.values()].map((group) => findingOf(model, group));
}

function findingOf(model: Model, failures: NonEmpty<ProxyFailure>): Finding {
  const { closed: firstClosed, attempt: firstAttempt } = failures[0];
  const { server: target, first: firstAttemptAt } = firstAttempt;
  const attempts = failures.map(({ attempt }) => attempt);
  const targetOutage = outageAt(model, target, firstAttemptAt, ({ servers }) => servers.includes(target));

  const closedConnections = failures.map(({ closed }) => closed);
  const clients = clientsOf(model, closedConnections);
  const hosts = unique(closedConnections, ({ host }) => host);
  const proxyListeners = unique(closedConnections, ({ server }) => server);
  const onlyProxyListener = proxyListeners.length === 1 ? firstClosed.server : undefined;
  const span = spanOf(closedConnections.flatMap((each) => [each.first, each.ended ?? each.last]));

  // The output row names one connection, preferably one whose client is known.
  const hasKnownClient = ({ stream }: CapturedConnection) => model.network.byStream.has(stream);
  const example = closedConnections.find(hasKnownClient) ?? firstClosed;
  const [exampleClient] = clientsOf(model, [example]);

  const connections = say.connections(closedConnections);
  const sources = say.list(attempts.map(({ host }) => say.host(host)));
  const verb = firstClosed.isRedirected ? 'intercepted' : 'accepted';
  return {
    title: message`a local proxy could not reach ${say.listener(model, target, 'short')}, and closed ${connections}`,
    text: [
      message`a proxy on the captured host ${verb} ${connections} to ${say.list(proxyListeners.map(say.server))}`,
      message`it closed ${closedConnections.length === 1 ? 'it' : 'each'} after it had failed to connect from ${sources} to ${say.listener(model, target)}`,
      clients.length > 0 && message`${say.clients(clients)} got no response`,
      serverNameSentence(model, closedConnections),
    ],
    action: message`check that ${say.listener(model, target)} is running, and that no firewall or network policy keeps the proxy from reaching it`,
    about: { ...aboutServers(model, [...new Set([...proxyListeners, target])]), clients, hosts },
    variant: 'proxy',
    count: connectionCount(closedConnections),
    ...span,
    client: example.client,
    ...(exampleClient && { clientId: exampleClient.id }),
    server: example.server,
    evidence: { view: 'trace', server: onlyProxyListener, clients },
    course: failedConnections(model, attempts),
    harm: { kind: 'blocked', clients: clients.length || hosts.length, millis: elapsed(span.first, span.last) },
    explainedBy: targetOutage === undefined ? attempts : [...attempts, targetOutage],
  };
}
