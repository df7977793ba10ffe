import { groupByFields, isNonEmpty, type NonEmpty } from '../../../base/collections.ts';
import { isAfter } from '../../../request/instants.ts';
import { carriesKafka } from '../../entities/brokers/kafka-servers.ts';
import { type CapturedConnection, peerHost, tcpConnections } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { isFrequent } from '../statistics/episodes.ts';
import { type ConnectionEnding, endingOf } from './early-endings.ts';
import { FINISHED_BYTES } from './opaque-tls.ts';

// Finds the connections that keep ending within seconds, and for the same reason. A connection's "peer" is the host that opened it,
// which is the client's host or a proxy.

/** Fewer connections may have ended in the same way by coincidence. */
const MIN_REPEATS = 3;
/**
 * After a refused login, both sides close, and the server is first in about half of the connections. If the server is first in less than
 * this share, the connections are not refused logins.
 */
const MIN_SHARE_CLOSED_BY_SERVER = 0.2;
/** A heuristic: two logins look alike if the server's bytes differ by no more than one small TLS record. */
const SIMILAR_SIZE_BYTES = FINISHED_BYTES;

type ByEnding = Record<ConnectionEnding, CapturedConnection[]>;

/** The groups of connections, one for each TCP peer and server, that repeatedly ended in this way. */
export function shortConnections(model: Model, ending: ConnectionEnding): NonEmpty<CapturedConnection>[] {
  return endingsPerPeerAndServer(model)
    .filter(({ byEnding, connectionCount }) => isRepeated(byEnding[ending], connectionCount))
    .map(({ byEnding }) => byEnding[ending])
    .filter(isNonEmpty);
}

/** The connections of {@link shortConnections}, except groups in which a TLS alert could be read. */
export function unexplainedTls(model: Model, ending: ConnectionEnding): CapturedConnection[] {
  const hasReadableAlert = ({ stream }: CapturedConnection) => model.network.alerted.has(stream);
  return shortConnections(model, ending)
    .filter((group) => !group.some(hasReadableAlert))
    .flat();
}

/** An ending must recur within a short time, unless all the peer's connections had it, as with an hourly job that can never log in. */
function isRepeated(group: readonly CapturedConnection[], connectionCount: number): boolean {
  return group.length >= MIN_REPEATS && (group.length === connectionCount || isFrequent(group, MIN_REPEATS));
}

const endingsPerPeerAndServer = memoized((model) => {
  const kafkaConnections = tcpConnections(model).filter(({ server }) => carriesKafka(model, server));
  return groupByFields(kafkaConnections, (each) => [peerHost(each), each.server])
    .filter((connections) => connections.length >= MIN_REPEATS)
    .map((connections) => ({ byEnding: classify(model, connections), connectionCount: connections.length }));
});

/** `connections` are those of one TCP peer and server, in order of time. */
function classify(model: Model, connections: readonly CapturedConnection[]): ByEnding {
  const byEnding: ByEnding = { rejected: [], 'handshake-aborted': [], 'login-refused': [], completed: [] };
  // At its connection limit, a server rejects new connections while it keeps serving an earlier one.
  let longestKept: CapturedConnection | null = null;
  for (const connection of connections) {
    const ending = endingOf(model, connection, longestKept);
    if (ending !== null) byEnding[ending].push(connection);

    const wasServed = connection.serverBytes > 0;
    if (!wasServed) continue;
    if (longestKept === null || outlives(connection, longestKept)) longestKept = connection;
  }
  return withRefusedLoginsCorrected(byEnding);
}

function outlives(connection: CapturedConnection, other: CapturedConnection): boolean {
  if (other.ended === null) return false;
  return connection.ended === null || isAfter(connection.ended, other.ended);
}

/**
 * After a refused login, either side may close first, but `endingOf` says `completed` whenever the client did. So if refusals repeat,
 * the `completed` connections of a similar size are judged together with them: either all are refused logins, or none is.
 */
function withRefusedLoginsCorrected(byEnding: ByEnding): ByEnding {
  const { 'login-refused': closedByServer, completed } = byEnding;
  const [example] = closedByServer;
  if (example === undefined || closedByServer.length < MIN_REPEATS) return byEnding;

  const hasSimilarSize = ({ serverBytes }: CapturedConnection) => Math.abs(serverBytes - example.serverBytes) <= SIMILAR_SIZE_BYTES;
  const possibleRefusals = [...closedByServer, ...completed.filter(hasSimilarSize)];
  const isServerRarelyFirst = closedByServer.length < MIN_SHARE_CLOSED_BY_SERVER * possibleRefusals.length;
  if (isServerRarelyFirst) return { ...byEnding, 'login-refused': [] };

  const reallyCompleted = completed.filter((each) => !hasSimilarSize(each));
  return { ...byEnding, 'login-refused': possibleRefusals, completed: reallyCompleted };
}
