import { groupBy, type NonEmpty } from '../../../base/collections.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../../../request/timings.ts';
import { isTls, type Stall, tcpConnections } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { SILENCE_MILLIS } from '../../model/servers.ts';
import { runsOf } from '../episodes.ts';
import { faultBehind } from '../network/path-faults.ts';
import { stalls } from '../network/paths.ts';
import { outageAt } from './outages.ts';

/** A connection with fewer responses may have done no more than log in and join its group. */
export const MIN_RESPONSES = 10;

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
  const isWaiting = ({ stream, expectsResponse }: Stall) => {
    const connection = connections.get(stream);
    return (
      connection !== undefined &&
      ((expectsResponse && connection.responses >= MIN_RESPONSES) || (connection.serverBytes === 0 && isTls(connection.clientFirstBytes)))
    );
  };
  const unexplained = undecoded.filter((stall) => isServerAtFault(model, stall));
  return [...groupBy(unexplained, ({ server }) => server.address).values()]
    .flatMap((all) => runsOf(all, -EARLY_MILLIS))
    .filter((run) => run.length > 1 && run.some(({ millis }) => millis >= SILENCE_MILLIS) && run.some(isWaiting));
});

/** A response that the network dropped looks like one that was never sent, so a wait doesn't count if a network fault explains it. */
export function isServerAtFault(
  model: Model,
  { client, server, first, millis }: Pick<Stall, 'client' | 'server' | 'first' | 'millis'>,
): boolean {
  return faultBehind(model, { endpoint: client, server }, { seconds: first.seconds + millis / 1000, nanos: first.nanos }, millis) === null;
}
