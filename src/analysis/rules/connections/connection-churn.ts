import { grouped, maxOf } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { type Connection, hasForeignPort } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { shortConnections } from '../../inference/connections/short-connections.ts';
import { elapsed, spanOf } from '../../instants.ts';
import { perServer } from './shared/per-server.ts';

/** This many connections within a minute are more than a cron job, a probe or a deployment opens. */
const MIN_CONNECTIONS = 30;
const WINDOW_MILLIS = 60_000;

export const connectionChurn: Rule = {
  code: 'connection-churn',
  docs: {
    title: 'Connection churn',
    what:
      'A host opens many connections, and closes each within seconds. Every connection costs handshakes, a login and a Metadata ' +
      'request.',
    routineWhen: 'The host runs many short jobs or command-line tools.',
    action:
      'Reuse clients. One producer or admin client can serve a whole process. A Java consumer is not thread-safe, so keep one for ' +
      'each thread.',
  },
  find(cluster) {
    const churning = shortConnections(cluster, 'done')
      // One proxy carries the connections of many hosts.
      .flatMap((ofPath) => grouped(ofPath, ({ host }) => host))
      .filter((group) => !hasForeignPort(group[0].server.address) && isFrequent(group));
    return perServer(cluster, churning.flat(), ({ server, briefServer, clients, briefHosts, connections }, group) => {
      const { first, last } = spanOf(group);
      const time = say.duration(elapsed(first, last));
      const single = group.filter(({ stream }) => cluster.network.byStream.get(stream)?.produces === 1).length;
      // A third is enough, because a producer also connects to bootstrap and to get its producer id.
      const isProducerPerRecord = single >= group.length / 3;
      return {
        title: message`${briefHosts} opened ${connections} to ${briefServer} in ${time}`,
        text: [
          message`${clients} opened ${connections} to ${server} in ${time}`,
          message`each was closed within ${say.duration(maxOf(group, (each) => elapsed(each.first, each.ended)))}`,
          isProducerPerRecord && message`of these, ${say.number(single)} carried a single Produce`,
          isProducerPerRecord && message`probably the application creates a new producer for each record`,
        ],
        harm: null,
      };
    });
  },
};

function isFrequent(group: readonly Connection[]): boolean {
  return group.some(({ first }, index) => elapsed(first, group[index + MIN_CONNECTIONS - 1]?.first ?? null) <= WINDOW_MILLIS);
}
