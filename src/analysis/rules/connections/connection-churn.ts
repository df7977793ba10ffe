import { grouped, maxOf } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import { elapsed, spanOf } from '../../../origin/instants.ts';
import { type Connection, hasForeignPort, tcpConnections } from '../../entities/connections.ts';
import type { Finding, Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { shortConnections } from '../../inference/connections/short-connections.ts';
import { wouldShowClosing } from '../../inference/coverage.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ConnectionUse } from '../../model/network.ts';
import { perServer } from './shared/per-server.ts';

/** This many connections within a minute are more than a cron job, a probe or a deployment opens. */
const MIN_CONNECTIONS = 30;
const WINDOW_MILLIS = 60_000;

export const connectionChurn: Rule = {
  code: 'connection-churn',
  docs: {
    title: 'Connection churn',
    what:
      'A host opens many connections, and closes them within seconds or leaves them open after a single Produce. Every connection costs ' +
      'handshakes, a login and a Metadata request, and an open one holds a file descriptor of the broker.',
    causes: ['The application creates a new client for each record or request.', "The client's connections.max.idle.ms is very low."],
    routineWhen: 'The host runs many short jobs or command-line tools.',
    action:
      'Reuse clients. One producer or admin client can serve a whole process. A Java consumer is not thread-safe, so keep one for ' +
      'each thread.',
  },
  find(cluster) {
    const short = new Set(shortConnections(cluster, 'done').flat());
    const opened = tcpConnections(cluster).filter(({ attempts, serverBytes }) => attempts > 0 && serverBytes > 0);
    const churning = grouped(opened, ({ host, server }) => [host, server]).flatMap((all) => {
      const brief = all.filter((each) => short.has(each) || (isLeftOpen(cluster, each) && hasOneProduce(cluster, each)));
      if (hasForeignPort(all[0].server.address) || !isFrequent(brief)) return [];
      // The finding counts all connections of these clients, however they ended.
      const clients = new Set(brief.map((each) => useOf(cluster, each)?.client));
      return all.filter((each) => clients.has(useOf(cluster, each)?.client));
    });
    return perServer(cluster, churning, ({ server, briefServer, clients, briefHosts, connections }, group) => {
      const { first, last } = spanOf(group.map((each) => each.first));
      const time = say.duration(elapsed(first, last));
      const { text, probableCause } = describeUse(cluster, group, short);
      return {
        title: message`${briefHosts} opened ${connections} to ${briefServer} in ${time}`,
        text: [message`${clients} opened ${connections} to ${server} in ${time}`, ...text],
        probableCause,
        harm: null,
      };
    });
  },
};

function describeUse(
  cluster: Cluster,
  all: readonly Connection[],
  short: ReadonlySet<Connection>,
): Pick<Finding, 'text' | 'probableCause'> {
  const closed = all.filter((each) => short.has(each));
  const open = all.filter((each) => isLeftOpen(cluster, each));
  const single = all.filter((each) => hasOneProduce(cluster, each));
  const some = ({ length }: readonly Connection[]) =>
    length === all.length ? message`each was` : message`${say.number(length)} of them ${length === 1 ? 'was' : 'were'}`;
  // A third is enough, because a producer also connects to bootstrap and to get its producer id.
  const isCommon = ({ length }: readonly Connection[]) => length >= all.length / 3;
  const isLeak = isCommon(single.filter((each) => isLeftOpen(cluster, each)));
  // A producer also reconnects when the server or the network ends its connection.
  const isByChoice = isCommon(single.filter((each) => short.has(each) || isLeftOpen(cluster, each)));
  const text = [
    closed.length > 0 && message`${some(closed)} closed within ${say.duration(maxOf(closed, ({ first, ended }) => elapsed(first, ended)))}`,
    open.length > 0 && message`${some(open)} still open at the end of the capture`,
    isCommon(single) && message`${say.counted(single.length, 'connection')} carried a single Produce`,
  ];
  const cause = message`the application creates a new producer each time it writes${isLeak ? ', and does not close it' : ''}`;
  return { text, probableCause: isByChoice && cause };
}

function useOf({ network }: Cluster, { stream }: Connection): ConnectionUse | undefined {
  return network.byStream.get(stream);
}

function hasOneProduce(cluster: Cluster, connection: Connection): boolean {
  return useOf(cluster, connection)?.produces === 1;
}

function isLeftOpen(cluster: Cluster, { outcome }: Connection): boolean {
  return outcome === 'open' && wouldShowClosing(cluster);
}

function isFrequent(group: readonly Connection[]): boolean {
  return group.some(({ first }, index) => elapsed(first, group[index + MIN_CONNECTIONS - 1]?.first ?? null) <= WINDOW_MILLIS);
}
