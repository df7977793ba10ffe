import { indexed, type NonEmpty } from '../../../../base/collections.ts';
import { isTls, type Stall, tcpConnections } from '../../../entities/connections.ts';
import { derived } from '../../../model/cluster.ts';
import { SILENCE_MILLIS } from '../../../model/servers.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../../../timings.ts';
import { faultBehind, runsOf } from '../../network/shared/path-faults.ts';
import { stalls } from '../../network/shared/paths.ts';
import { outageAt } from './outages.ts';

/** A producer with acks=0 gets no more responses than those of its handshake, login and first Metadata. */
const MIN_RESPONSES = 10;

/** Addresses whose Kafka can't be read, and that sent nothing to anybody while several connections waited. */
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
  return [...indexed(unread.filter(isServersTurn), ({ server }) => server.address).values()]
    .flatMap((all) => runsOf(all, -EARLY_MILLIS))
    .filter((run) => run.length > 1 && run.some(({ millis }) => millis >= SILENCE_MILLIS) && run.some(expectsResponse));
});
