import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../../../request/timings.ts';
import { isTls, type Stall, tcpConnections } from '../../entities/connections.ts';
import { memoized } from '../../model/model.ts';
import { SILENCE_MILLIS } from '../../model/servers.ts';
import { faultBehind, runsOf } from '../network/path-faults.ts';
import { stalls } from '../network/paths.ts';
import { outageAt } from './outages.ts';

/**
 * With this many responses, a connection is not that of an acks=0 producer, which gets responses only to its handshake, login and first
 * Metadata.
 */
const MIN_RESPONSES = 10;

/**
 * Groups of stalls at addresses whose Kafka traffic can't be decoded, and that sent nothing to any client while several connections waited.
 */
export const serverSilences = memoized((model): NonEmpty<Stall>[] => {
  // If the snapshot length truncated a request, we don't know how long it allows the broker to wait.
  const isTruncated = model.capture.record?.lost['tcp-snaplen'] !== undefined;
  const isKnownOutage = ({ server, last }: Stall) =>
    outageAt(model, server, last, ({ kind, servers }) => kind === 'unresponsive' && servers.includes(server), RECOVERY_MILLIS);
  const isUndecoded = ({ server }: Stall) => isTruncated || model.servers.of(server).apis.size === 0;
  const undecoded = stalls(model).filter((stall) => stall.kind === 'unanswered' && isUndecoded(stall) && !isKnownOutage(stall));
  if (undecoded.length === 0) return [];
  const connections = new Map(tcpConnections(model).map((connection) => [connection.stream, connection]));
  const expectsResponse = ({ stream }: Stall) => {
    const connection = connections.get(stream);
    return (
      connection !== undefined &&
      (connection.responses >= MIN_RESPONSES || (connection.serverBytes === 0 && isTls(connection.clientFirstBytes)))
    );
  };
  // A response that the network dropped looks like one that was never sent, so exclude the stalls that a network fault explains.
  const isServerAtFault = ({ client, server, first, millis }: Stall) =>
    faultBehind(model, { endpoint: client, server }, { seconds: first.seconds + millis / 1000, nanos: first.nanos }, millis) === null;
  return [...groupBy(undecoded.filter(isServerAtFault), ({ server }) => server.address).values()]
    .flatMap((all) => runsOf(all, -EARLY_MILLIS))
    .filter((run) => run.length > 1 && run.some(({ millis }) => millis >= SILENCE_MILLIS) && run.some(expectsResponse));
});
