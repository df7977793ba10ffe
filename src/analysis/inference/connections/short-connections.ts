import { groupByFields, isNonEmpty, type NonEmpty } from '../../../base/collections.ts';
import { uint16 } from '../../../base/wire/bytes.ts';
import { MAX_LOGIN_RESPONSES } from '../../../pipeline/tcp/connection-facts.ts';
import { API_VERSIONS } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type CapturedConnection, peerHost, tcpConnections } from '../../entities/connections.ts';
import { isTls } from '../../entities/first-bytes.ts';
import { carriesKafka, speaksPlaintextKafka } from '../../entities/kafka-servers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { lacksOneDirection, wouldShowClosing } from '../coverage.ts';
import { isFrequent } from '../episodes.ts';
import { proxyFailures } from './proxy-failures.ts';
import { lacksUsualServerName } from './server-names.ts';

// Classifies connections that ended within seconds, and finds the endings that repeat. A connection's "peer" is the host that opened it,
// which is the client's host or a proxy.

/** Fewer connections may have ended in the same way by coincidence. */
const MIN_REPEATS = 3;
/** When an address exceeds its connection creation rate, the broker closes the connection after a second at most (KIP-612). */
const REJECTION_MILLIS = 1500;
/**
 * After a refused login, both sides close, and the server is first in about half of the connections. If the server is first in less than
 * this share, the connections are not refused logins.
 */
const MIN_SHARE_CLOSED_BY_SERVER = 0.2;
/** A health check ends right after the TLS handshake, with at most this many responses. */
const MAX_HEALTH_CHECK_RESPONSES = 3;
const TLS_RECORD_HEADER_BYTES = 5;
const TLS_RECORD_LENGTH_OFFSET = 3;
/** The sizes of an encrypted alert and of a Finished with SHA-256, including their record headers (RFC 8446, sections 4.4.4 and 5.2). */
const ALERT_BYTES = 24;
const FINISHED_BYTES = 58;
/** A heuristic: two logins look alike if the server's bytes differ by no more than one small TLS record. */
const SIMILAR_SIZE_BYTES = FINISHED_BYTES;
/** The most bytes that a client sends to log in, allowing for a certificate chain or a Kerberos ticket. */
const MAX_LOGIN_BYTES = 16 * 1024;

/**
 * Why a connection ended within seconds, as far as sizes and times show:
 *
 * - `rejected`: the server closed it without sending data, but kept older connections of that host open.
 * - `handshake-aborted`: the client did not finish the TLS handshake.
 * - `login-refused`: the server closed it after no more data than a login needs.
 * - `completed`: the client closed it after getting responses.
 */
type Ending = 'rejected' | 'handshake-aborted' | 'login-refused' | 'completed';

type ByEnding = Record<Ending, CapturedConnection[]>;

/** The groups of connections, one for each TCP peer and server, that repeatedly ended in this way. */
export function shortConnections(model: Model, ending: Ending): NonEmpty<CapturedConnection>[] {
  return classifiedPaths(model)
    .filter(({ byEnding, connectionCount }) => isRepeated(byEnding[ending], connectionCount))
    .map(({ byEnding }) => byEnding[ending])
    .filter(isNonEmpty);
}

/** The connections of {@link shortConnections}, except groups in which a TLS alert could be read. */
export function unexplainedTls(model: Model, ending: Ending): CapturedConnection[] {
  const hasReadableAlert = ({ stream }: CapturedConnection) => model.network.alerted.has(stream);
  return shortConnections(model, ending)
    .filter((group) => !group.some(hasReadableAlert))
    .flat();
}

/** An ending must recur within a short time, unless all the peer's connections had it, as with an hourly job that can never log in. */
function isRepeated(group: readonly CapturedConnection[], connectionCount: number): boolean {
  return group.length >= MIN_REPEATS && (group.length === connectionCount || isFrequent(group, MIN_REPEATS));
}

/** One item for each TCP peer and server with enough connections for an ending to repeat. */
const classifiedPaths = memoized((model) => {
  const kafkaConnections = tcpConnections(model).filter(({ server }) => carriesKafka(model, server));
  return groupByFields(kafkaConnections, (each) => [peerHost(each), each.server])
    .filter((connections) => connections.length >= MIN_REPEATS)
    .map((connections) => ({ byEnding: withRefusedLoginsCorrected(classify(model, connections)), connectionCount: connections.length }));
});

/** `connections` are those of one TCP peer and server, in order of time. */
function classify(model: Model, connections: readonly CapturedConnection[]): ByEnding {
  const byEnding: ByEnding = { rejected: [], 'handshake-aborted': [], 'login-refused': [], completed: [] };
  // Of the connections so far on which the server sent data, the one that ends last.
  let longestKept: CapturedConnection | null = null;
  for (const connection of connections) {
    const ending = endingOf(model, connection, longestKept);
    if (ending !== null) byEnding[ending].push(connection);
    if (connection.serverBytes > 0 && (longestKept === null || outlives(connection, longestKept))) longestKept = connection;
  }
  return byEnding;
}

function outlives(connection: CapturedConnection, other: CapturedConnection): boolean {
  if (other.ended === null) return false;
  return connection.ended === null || isAfter(connection.ended, other.ended);
}

/**
 * A client whose login is refused may be the first to close, so that its connection looks completed. Such connections are recognized by
 * having about as many server bytes as those that the server closed. If the server closed only a few of all these, it refused no login.
 */
function withRefusedLoginsCorrected(byEnding: ByEnding): ByEnding {
  const { 'login-refused': closedByServer, completed } = byEnding;
  const [example] = closedByServer;
  if (example === undefined || closedByServer.length < MIN_REPEATS) return byEnding;

  const hasSimilarSize = ({ serverBytes }: CapturedConnection) => Math.abs(serverBytes - example.serverBytes) <= SIMILAR_SIZE_BYTES;
  const refusals = [...closedByServer, ...completed.filter(hasSimilarSize)];
  if (closedByServer.length < MIN_SHARE_CLOSED_BY_SERVER * refusals.length) return { ...byEnding, 'login-refused': [] };
  return { ...byEnding, 'login-refused': refusals, completed: completed.filter((each) => !hasSimilarSize(each)) };
}

/** `older` is the earlier connection of the same peer that the server kept open longest. */
function endingOf(model: Model, connection: CapturedConnection, older: CapturedConnection | null): Ending | null {
  const { stream, outcome, serverBytes, clientFirstBytes, serverFirstBytes } = connection;
  if (!isShort(model, connection) || proxyFailures(model).has(connection) || lacksOneDirection(model, connection)) return null;

  if (serverBytes === 0) return older !== null && isRejected(model, connection, older) ? 'rejected' : null;

  const hasKafkaRequest = model.network.byStream.has(stream);
  if (hasKafkaRequest) return outcome === 'closed-by-client' ? 'completed' : null;

  return isTls(clientFirstBytes) && isTls(serverFirstBytes) ? encryptedEnding(connection) : null;
}

function isShort(model: Model, { synCount, answer, first, last, ended, clientFirstBytes }: CapturedConnection): boolean {
  const isStartCaptured = synCount > 0 || isTls(clientFirstBytes);
  // A capture that was filtered on export may have no FINs. The last packet then stands for the end, which is enough to find aborted
  // handshakes.
  const end = wouldShowClosing(model) ? ended : last;
  return isStartCaptured && answer === 'accepted' && elapsed(first, end) < TIMEOUT_MILLIS;
}

/** Whether the server closed a valid new connection at once while it kept the `older` one open, as it does at a connection limit. */
function isRejected(model: Model, connection: CapturedConnection, older: CapturedConnection): boolean {
  const { first, ended, outcome } = connection;
  const isClosedAtOnce = outcome === 'closed-by-server' && elapsed(first, ended) < REJECTION_MILLIS;

  // A server that is shutting down also closes new connections, but closes the older ones soon afterwards. So if the server closed the
  // older connection, that must have been much later. Otherwise, the older connection only has to outlast the new one.
  const minKeptMillis = older.outcome === 'closed-by-server' ? TIMEOUT_MILLIS : 0;
  const isOlderKept = older.ended === null || elapsed(ended, older.ended) > minKeptMillis;
  return isClosedAtOnce && isOlderKept && beginsValidly(model, connection, older);
}

/** Whether the client gave the server no reason to close. */
function beginsValidly(model: Model, connection: CapturedConnection, older: CapturedConnection): boolean {
  const { clientFirstBytes, clientBytes, server } = connection;
  if (clientBytes === 0) return true;
  if (!speaksPlaintextKafka(model, server)) return isTls(clientFirstBytes) && !lacksUsualServerName(model, connection);

  // Clients begin with ApiVersions, but a broker before Kafka 0.10 closes the connection on that request. To rule this out, the broker must
  // have answered an ApiVersions request. That is not required if the capture lacks the start of the older connection, where the answer
  // would have been.
  const hasAnsweredApiVersions = model.servers.states.get(server)?.apis.has(API_VERSIONS) === true;
  const lacksOlderStart = older.synCount === 0;
  return isApiVersionsRequest(clientFirstBytes) && (hasAnsweredApiVersions || lacksOlderStart);
}

/** A request begins with its size in four bytes, of which the upper two are zero for a small one. The API key follows. */
function isApiVersionsRequest(bytes: Uint8Array): boolean {
  return uint16(bytes, 0) === 0 && uint16(bytes, 4) === API_VERSIONS;
}

function encryptedEnding(connection: CapturedConnection): Ending | null {
  // A client aborts a handshake with an alert. So after its ClientHello it sent enough bytes for an alert, but too few for a Finished.
  if (isHandshakeUnfinished(connection)) return bytesAfterHello(connection) >= ALERT_BYTES ? 'handshake-aborted' : null;

  const closedBy = tlsCloser(connection);
  if (closedBy === 'client' && connection.responses > MAX_HEALTH_CHECK_RESPONSES) return 'completed';
  if (closedBy === 'server' && mayBeOnlyLogin(connection)) return 'login-refused';
  return null;
}

/** Whether the client began a TLS handshake, and sent too little to have finished it. */
export function isHandshakeUnfinished(connection: CapturedConnection): boolean {
  return isTls(connection.clientFirstBytes) && bytesAfterHello(connection) < FINISHED_BYTES;
}

/** The bytes that the client sent after its first TLS record, the ClientHello. */
export function bytesAfterHello({ clientBytes, clientFirstBytes }: CapturedConnection): number {
  return clientBytes - TLS_RECORD_HEADER_BYTES - uint16(clientFirstBytes, TLS_RECORD_LENGTH_OFFSET);
}

/**
 * Who closed a TLS connection. The server's FIN may only be its answer to the client's close_notify alert (RFC 8446, section 6.1), so the
 * first alert decides.
 */
export function tlsCloser({ endedBy, firstToAlert }: CapturedConnection): CapturedConnection['endedBy'] {
  return endedBy === 'server' ? (firstToAlert ?? endedBy) : endedBy;
}

export function mayBeOnlyLogin({ responses, clientBytes }: CapturedConnection): boolean {
  return responses <= MAX_LOGIN_RESPONSES && clientBytes < MAX_LOGIN_BYTES;
}
