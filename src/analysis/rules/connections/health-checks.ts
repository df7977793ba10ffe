import { grouped } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { isForKafka, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { perServer } from './shared/per-server.ts';

const MIN_CONNECTIONS = 3;

export const healthChecks: Rule = {
  code: 'health-checks',
  docs: {
    title: 'TCP health checks',
    what: 'A host opens connections and closes them without sending any data.',
    routineWhen: 'The host is a load balancer or a liveness probe.',
    action: 'No action is needed.',
  },
  find(cluster) {
    const empty = tcpConnections(cluster).filter(
      ({ answer, attempts, clientBytes, serverBytes, outcome, server }) =>
        answer === 'accepted' &&
        attempts > 0 &&
        clientBytes + serverBytes === 0 &&
        outcome === 'closed-by-client' &&
        isForKafka(cluster, server),
    );
    const repeated = grouped(empty, ({ host, server }) => [host, server]).filter(({ length }) => length >= MIN_CONNECTIONS);
    return perServer(cluster, repeated.flat(), ({ server, briefServer, clients, briefHosts, connections }, { length }) => ({
      title: message`${briefHosts} opened ${say.counted(length, 'empty connection')} to ${briefServer}`,
      text: [
        message`${clients} opened ${connections} to ${server}, and closed them without a request`,
        message`these are probably health checks`,
      ],
      harm: null,
    }));
  },
};
