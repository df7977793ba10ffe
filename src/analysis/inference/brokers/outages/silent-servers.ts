import { groupBy, type NonEmpty } from '../../../../base/collections.ts';
import { EARLY_MILLIS, RECOVERY_MILLIS } from '../../../../request/timings.ts';
import { type CapturedConnection, type TcpStall, tcpConnections } from '../../../entities/connections/connections.ts';
import { isTls } from '../../../entities/connections/first-bytes.ts';
import { SILENCE_MILLIS } from '../../../model/brokers/servers.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { faultBehind } from '../../network/fault-behind.ts';
import { stalls } from '../../network/paths.ts';
import { splitAtGaps } from '../../statistics/episodes.ts';
import type { Outage } from './outage.ts';
import { outageAt } from './outages.ts';

/** A connection with fewer responses may have done no more than log in and join its group. */
export const MIN_RESPONSES = 10;

/** Stalls count as simultaneous if they overlap by this much. */
export const MIN_OVERLAP_MILLIS = EARLY_MILLIS;

/**
 * Finds frozen servers by TCP alone, where their Kafka traffic can't be decoded. An unanswered stall is a period in which a client had sent
 * data on a connection and got none back. Each result is a group of simultaneous such stalls at one address.
 */
export const serverSilences = memoized((model): NonEmpty<TcpStall>[] => {
  const candidates = stalls(model)
    .filter((stall) => stall.kind === 'unanswered' && isUndecoded(model, stall))
    .filter((stall) => !isInKnownOutage(model, stall) && isServerAtFault(model, stall));
  if (candidates.length === 0) return [];

  const connectionsByStream = new Map(tcpConnections(model).map((connection) => [connection.stream, connection]));
  const isLong = (stall: TcpStall) => stall.millis >= SILENCE_MILLIS;
  const isOwedResponse = (stall: TcpStall) => isResponseDue(stall, connectionsByStream.get(stall.stream));
  return groupSimultaneous(candidates).filter((group) => group.length > 1 && group.some(isLong) && group.some(isOwedResponse));
});

function groupSimultaneous(candidates: readonly TcpStall[]): NonEmpty<TcpStall>[] {
  // An overlap is a negative pause between the end of one stall and the start of the next.
  const maxPauseMillis = -MIN_OVERLAP_MILLIS;
  const byAddress = groupBy(candidates, ({ server }) => server.address);
  return [...byAddress.values()].flatMap((stallsOfAddress) => splitAtGaps(stallsOfAddress, maxPauseMillis));
}

function isUndecoded(model: Model, { server }: TcpStall): boolean {
  // If the snapshot length truncated a request, we don't know how long it allows the broker to wait.
  const hasTruncatedPackets = model.capture.record?.unread.some(({ diagnostic }) => diagnostic === 'tcp-snaplen');
  return hasTruncatedPackets || model.servers.of(server).apis.size === 0;
}

function isInKnownOutage(model: Model, { server, last }: TcpStall): boolean {
  const isFreezeOfServer = ({ kind, servers }: Outage) => kind === 'unresponsive' && servers.includes(server);
  return outageAt(model, server, last, isFreezeOfServer, RECOVERY_MILLIS) !== undefined;
}

/**
 * Whether the server owed a prompt response. Silence is normal for a producer with acks=0, which `expectsResponse` rules out, and for a new
 * connection that is waiting in JoinGroup, which MIN_RESPONSES rules out.
 */
function isResponseDue({ expectsResponse }: TcpStall, connection: CapturedConnection | undefined): boolean {
  if (connection === undefined) return false;

  const awaitsTlsHandshake = connection.serverBytes === 0 && isTls(connection.clientFirstBytes);
  return awaitsTlsHandshake || (expectsResponse === true && connection.responses >= MIN_RESPONSES);
}

/** A response that the network dropped looks like one that was never sent, so a wait doesn't count if a network fault explains it. */
export function isServerAtFault(
  model: Model,
  { client, server, first, millis }: Pick<TcpStall, 'client' | 'server' | 'first' | 'millis'>,
): boolean {
  const stallEnd = { seconds: first.seconds + millis / 1000, nanos: first.nanos };
  const networkFault = faultBehind(model, { endpoint: client, server }, stallEnd, millis);
  return networkFault === null;
}
