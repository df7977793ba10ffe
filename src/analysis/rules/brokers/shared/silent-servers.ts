import { grouped, indexed, maxOf, type NonEmpty, unique } from '../../../../printed/grouped.ts';
import { message } from '../../../../printed/message.ts';
import type { Stall } from '../../../entities/connections.ts';
import { isTls, tcpConnections } from '../../../entities/connections.ts';
import type { Finding } from '../../../findings/rule.ts';
import * as say from '../../../findings/say.ts';
import { inOrder, spanOf } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { SILENCE_MILLIS } from '../../../model/servers.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../../../timings.ts';
import { faultBehind, runsOf } from '../../network/shared/path-faults.ts';
import { clientsOn, serverName } from '../../network/shared/path-words.ts';
import { pathKey, stalls } from '../../network/shared/paths.ts';
import { outageAt } from './outages.ts';

/** A producer with acks=0 gets no more responses than those of its handshake, login and first Metadata. */
const MIN_RESPONSES = 10;

/** Servers whose Kafka can't be read, and that sent nothing to anybody while several connections waited. */
export const serverSilences = derived((cluster): NonEmpty<Stall>[] => {
  // A request that the snapshot length cut doesn't say how long it may wait.
  const isCut = cluster.capture.record?.lost['tcp-snaplen'] !== undefined;
  const isKnown = ({ server, last }: Stall) =>
    outageAt(cluster, server, last, ({ kind, servers }) => kind === 'unresponsive' && servers.includes(server), RECOVERY_MILLIS);
  const isUnread = ({ server }: Stall) => isCut || cluster.servers.of(server).apis.size === 0;
  const unread = stalls(cluster).filter((stall) => stall.kind === 'unanswered' && isUnread(stall) && !isKnown(stall));
  if (unread.length === 0) return [];
  const connections = new Map(tcpConnections(cluster).map((connection) => [connection.stream, connection]));
  const expectsResponse = ({ stream }: Stall) => {
    const connection = connections.get(stream);
    return (
      connection !== undefined &&
      (connection.responses >= MIN_RESPONSES || (connection.serverBytes === 0 && isTls(connection.clientBegins)))
    );
  };
  // A response that can't get here looks like one that was never sent.
  const isServersTurn = ({ client, server, first, millis }: Stall) =>
    faultBehind(cluster, { endpoint: client, server }, { seconds: first.seconds + millis / 1000, nanos: first.nanos }, millis) === null;
  return [...indexed(unread.filter(isServersTurn), ({ server }) => server).values()]
    .flatMap((all) => runsOf(all, -EARLY_MILLIS))
    .filter((run) => run.length > 1 && run.some(({ millis }) => millis >= SILENCE_MILLIS) && run.some(expectsResponse));
});

export function silentServers(cluster: Cluster): Finding[] {
  // Listeners of one host that fall silent together are one broker.
  const byHost = grouped(inOrder(serverSilences(cluster).flat()), ({ server }) => server.host);
  return byHost
    .flatMap((all) => runsOf(all, -EARLY_MILLIS))
    .map((run) => {
      const [{ server }] = run;
      const servers = unique(run, (stall) => stall.server);
      const millis = maxOf(run, (stall) => stall.millis);
      const { names, count: clients } = clientsOn(cluster, run);
      const silence = message`${say.listed(servers.map((each) => serverName(cluster, each)))} sent no data to anybody in the capture for ${say.duration(millis)}`;
      const waiting = message`though it had acknowledged data on ${say.counted(run.length, 'connection')} of ${names}`;
      // All requests of one host may be JoinGroups, or have acks=all.
      const why = unique(run, pathKey).length > 1 ? 'frozen, most likely' : 'frozen, or waiting for a follower or a rebalance';
      return {
        message: say.joined(
          '; ',
          message`${silence}, ${waiting}: ${why} (inferred from TCP alone)`,
          run.some(({ outcome }) => outcome === 'recovered') && message`then it recovered`,
        ),
        count: 1,
        ...spanOf(run),
        server,
        see: ['trace', '--server', server.address],
        harm: { kind: 'blocked', clients, millis },
        subjects: servers,
      };
    });
}
