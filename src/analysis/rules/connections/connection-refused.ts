import { hostOf } from '../../../printed/address.ts';
import { message } from '../../../printed/message.ts';
import { isForKafka, tcpConnections } from '../../entities/connections.ts';
import { serverAt } from '../../entities/servers.ts';
import { flowsOf } from '../../entities/traffic.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed, spanOf } from '../../instants.ts';
import type { Server } from '../../model/server.ts';
import { isrExits } from '../brokers/shared/isr.ts';
import { isDuring, outageConnections, outages } from '../brokers/shared/outages.ts';
import { perServer } from './shared/per-server.ts';

export const connectionRefused: Rule = {
  code: 'connection-refused',
  docs: {
    what: 'A host refused connections: nothing listens on that port, or a firewall rejects them.',
    routineWhen: 'The broker was starting, and other brokers served meanwhile.',
    action: 'Check that the broker runs, and its listeners and advertised.listeners.',
  },
  causedBy: ['broker-stopped'],
  find(cluster) {
    const all = tcpConnections(cluster);
    const lastAccepted = new Map(all.filter(({ answer }) => answer === 'accepted').map(({ server, first }) => [server, first]));
    const refused = all.filter(
      (each) =>
        each.answer === 'refused' &&
        isForKafka(cluster, each.server) &&
        !lastAccepted.has(serverAt(cluster, otherLocalhost(each.server))) &&
        !outageConnections(cluster).has(each),
    );
    const served = new Set(flowsOf(cluster).map(({ origin }) => origin.client.host));
    return perServer(refused, ({ server, clients, some }, group) => {
      const address = group[0].server;
      const { nodeId } = cluster.brokers.of(address);
      const what = message`${server} refused ${some} of ${clients}`;
      const outage = outages(cluster).find(
        (each) =>
          ((each.kind !== 'unresponsive' && each.nodeId === (nodeId ?? -1)) ||
            each.stops.some((stop) => stop.server.host === address.host)) &&
          group.every((attempt) => isDuring(cluster, each, address, attempt.first)),
      );
      if (outage !== undefined && (nodeId ?? outage.nodeId) === outage.nodeId) return { message: what, harm: null, explainedBy: [outage] };
      const { first, last } = spanOf(group);
      if (elapsed(last, lastAccepted.get(address) ?? null) > 0)
        return { message: message`${what}, and accepted later ones: it was starting, most likely`, harm: null };
      if (nodeId === null && group.every(({ client }) => served.has(hostOf(client))))
        return { message: message`${what}: nothing listens there, most likely; other brokers serve these hosts`, harm: null };
      const exits = isrExits(cluster, address, first, last);
      if (exits.length > 0)
        return {
          message: message`${say.brokerNode(nodeId, address)} was down: it refused ${some} of ${clients}, and left the ISR`,
          subjects: exits,
        };
      const though = nodeId === null ? '' : message`, though ${say.brokerNode(nodeId)} advertises that address (advertised.listeners)`;
      return { message: message`${what}: nothing listens there, most likely${though}` };
    });
  },
};

/** `localhost` has two addresses: a client that is refused at one tries the other. */
function otherLocalhost(server: Server): string {
  const host = server.host;
  return host === '::1' ? `127.0.0.1:${server.port}` : host === '127.0.0.1' ? `[::1]:${server.port}` : '';
}
