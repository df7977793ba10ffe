import { sumOf } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { isAdvertised } from '../../entities/brokers.ts';
import { isForKafka, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { outageConnections } from '../../inference/brokers/outages.ts';
import { pathKey, paths } from '../../inference/network/paths.ts';
import { comparedConnections } from './shared/connection-peers.ts';
import { perServer } from './shared/per-server.ts';

export const serverSilent: Rule = {
  code: 'server-silent',
  docs: {
    title: 'No reply to connection attempts',
    what: 'Connection attempts (SYNs) to an address got no reply at all.',
    routineWhen: 'The address is an old entry in bootstrap.servers, and clients reach another one.',
    action: 'Check routes and firewalls. If a broker advertises the address, also check its advertised.listeners.',
  },
  causedBy: ['never-acknowledged'],
  find(cluster) {
    const ignored = tcpConnections(cluster).filter(
      (each) => each.outcome === 'unanswered' && isForKafka(cluster, each.server) && !outageConnections(cluster).has(each),
    );
    return perServer(cluster, ignored, ({ server, briefServer, clients, briefHosts, connections }, group) => {
      const [{ server: silent, broker }] = group;
      const advertises = isAdvertised(cluster, silent);
      const syns = sumOf(group, ({ attempts }) => attempts);
      return {
        title: message`${briefHosts} got no reply when connecting to ${briefServer}`,
        text: [
          message`${clients} sent ${say.counted(syns, 'SYN')} for ${connections} to ${server}, and got no reply`,
          advertises && message`${say.broker(broker)} advertises that address (advertised.listeners)`,
          broker.nodeId !== null && message`either the broker was down, or the address was unreachable from ${briefHosts}`,
          ...comparedConnections(cluster, group),
        ],
        showValuesOf: advertises ? ['advertised.listeners'] : [],
        subjects: group.flatMap((connection) => paths(cluster).get(pathKey(connection)) ?? []),
      };
    });
  },
};
