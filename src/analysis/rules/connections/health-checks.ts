import { hostOf } from '../../../printed/address.ts';
import { grouped } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { isForKafka, tcpConnections } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import { perServer } from './shared/per-server.ts';

const MIN_CONNECTIONS = 3;

export const healthChecks: Rule = {
  code: 'health-checks',
  docs: {
    what: 'A host opens connections and closes them without sending a byte.',
    routineWhen: 'It is a load balancer or a liveness probe.',
    action: 'Nothing.',
  },
  find(cluster) {
    const empty = tcpConnections(cluster).filter(
      ({ answer, attempts, clientBytes, serverBytes, endedBy, server }) =>
        answer === 'accepted' && attempts > 0 && clientBytes + serverBytes === 0 && endedBy === 'client' && isForKafka(cluster, server),
    );
    const repeated = grouped(empty, ({ client, server }) => [hostOf(client), server]).filter(({ length }) => length >= MIN_CONNECTIONS);
    return perServer(repeated.flat(), ({ server, clients, some }) => ({
      message: message`${clients} opened ${some} to ${server} and closed them without a request: health checks, most likely`,
      harm: null,
    }));
  },
};
