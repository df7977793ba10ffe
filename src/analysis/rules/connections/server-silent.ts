import { sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { isForKafka, isIgnored, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { outageConnections } from '../brokers/shared/outages.ts';
import { pathKey, paths } from '../network/shared/paths.ts';
import { perServer } from './shared/per-server.ts';

export const serverSilent: Rule = {
  code: 'server-silent',
  docs: {
    what: 'Connection attempts to an address got no reply at all.',
    routineWhen: 'It is an old entry in bootstrap.servers, and clients reach another.',
    action: 'Check routes and firewalls, and advertised.listeners if a broker advertises that address.',
  },
  causedBy: ['never-acknowledged'],
  find(cluster) {
    const ignored = tcpConnections(cluster).filter(
      (each) => isIgnored(each) && isForKafka(cluster, each.server) && !outageConnections(cluster).has(each),
    );
    return perServer(ignored, ({ server, clients, some }, group) => {
      const { nodeId } = cluster.brokers.of(group[0].server);
      const why =
        nodeId === null
          ? ''
          : message`: ${say.brokerNode(nodeId)} advertises that address (advertised.listeners), and is down or unreachable from there`;
      return {
        subjects: group.flatMap((connection) => paths(cluster).get(pathKey(connection)) ?? []),
        message: message`${server} gave no reply to ${sumOf(group, ({ attempts }) => attempts)} SYNs of ${clients}, for ${some}${why}`,
      };
    });
  },
};
