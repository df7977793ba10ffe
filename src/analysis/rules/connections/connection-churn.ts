import { maxOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import type { Connection } from '../../entities/connections.ts';
import { hasForeignPort } from '../../entities/connections.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed, spanOf } from '../../instants.ts';
import { clientsOn, serverName } from '../network/shared/path-words.ts';
import { perServer } from './shared/per-server.ts';
import { shortConnections } from './shared/short-connections.ts';

/** So many within a minute are more than a cron job, a probe or a deployment makes. */
const MIN_CONNECTIONS = 30;
const WINDOW_MILLIS = 60_000;

export const connectionChurn: Rule = {
  code: 'connection-churn',
  docs: {
    what: 'A host opens connections again and again, and closes each within seconds. Every one costs handshakes, a login and Metadata.',
    routineWhen: 'It runs many short jobs or command-line tools.',
    action:
      'Reuse clients: one producer or admin client can serve a whole process. A Java consumer is not thread-safe, so keep one for ' +
      'each thread.',
  },
  find(cluster) {
    const churning = shortConnections(cluster, 'done').filter((group) => !hasForeignPort(group[0].server.address) && isFrequent(group));
    return perServer(churning.flat(), ({ some }, group) => {
      const { first, last } = spanOf(group);
      const single = group.filter(({ stream }) => cluster.network.byStream.get(stream)?.produces === 1).length;
      const opened = message`${clientsOn(cluster, group).names} opened ${some} to ${serverName(cluster, group[0].server)}`;
      const longest = say.duration(maxOf(group, (each) => elapsed(each.first, each.ended)));
      return {
        message: say.joined(
          '; ',
          message`${opened} in ${say.duration(elapsed(first, last))}, and closed each within ${longest}`,
          // A producer also connects to bootstrap, and to get its producer id.
          single >= group.length / 3 && message`${single} carried a single Produce: a new producer for each record, most likely`,
        ),
        see: ['summary', '--rows', 'path'],
        harm: null,
      };
    });
  },
};

function isFrequent(group: readonly Connection[]): boolean {
  return group.some(({ first }, index) => elapsed(first, group[index + MIN_CONNECTIONS - 1]?.first ?? null) <= WINDOW_MILLIS);
}
