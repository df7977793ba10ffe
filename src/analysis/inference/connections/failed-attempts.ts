import { groupBy } from '../../../base/collections.ts';
import { hasKafkaPort, isLoopback } from '../../../contract/address.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { isExpectedToBeKafka } from '../../entities/brokers/kafka-servers.ts';
import { hasSshOrHttpPort } from '../../entities/connections/connection-sides.ts';
import { brokersOnHost, type CapturedConnection, tcpConnections } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { isNotAccepted } from '../brokers/connection-outcomes.ts';
import { lacksOneDirection } from '../capture/tcp-coverage.ts';
import { isFrequent } from '../statistics/episodes.ts';
import { clientHosts } from './failed-lookups.ts';
import { bytesAfterHello, isHandshakeUnfinished } from './opaque-tls.ts';

/** A server that shows no sign of Kafka counts only if the hosts of brokers or clients failed to reach it this often. */
const MIN_ATTEMPTS_AT_UNKNOWN_PORT = 3;
/**
 * Just under the shortest default connection timeout of any client, which is 1 s in KafkaJS. An earlier close is no timeout: for example,
 * clients close the spare connections that they opened to bootstrap.
 */
export const SHORTEST_TIMEOUT_MILLIS = 900;

/**
 * The connections that failed before they carried a Kafka request. A controller that is down sends nothing and is in no Metadata response,
 * so this includes servers that are not known to be part of the cluster.
 */
export const failedConnections = memoized((model): ReadonlySet<CapturedConnection> => {
  const failures = tcpConnections(model).filter((connection) => hasFailed(model, connection));
  const byServer = groupBy(failures, ({ server }) => server);
  return new Set([...byServer].flatMap(([server, attempts]) => meantForKafka(model, server, attempts)));
});

function hasFailed(model: Model, connection: CapturedConnection): boolean {
  if (isNotAccepted(connection)) return !hasLocalhostFallback(model, connection.server);

  const gotNoReply = isClosedWithoutReply(model, connection) || isHelloGivenUp(connection);
  return gotNoReply && !lacksOneDirection(model, connection);
}

/** `localhost` has two addresses: a client that is refused at one tries the other. */
function hasLocalhostFallback(model: Model, { host, port }: Server): boolean {
  return (host === '::1' || host === '127.0.0.1') && openLocalPorts(model).has(port);
}

const openLocalPorts = memoized((model) => {
  const localConnections = tcpConnections(model).filter(({ answer, server }) => answer === 'accepted' && isLoopback(server.host));
  return new Set(localConnections.map(({ server }) => server.port));
});

/** A proxy refuses a client by accepting its connection and closing it without a reply. */
function isClosedWithoutReply({ network }: Model, { outcome, synCount, serverBytes, stream }: CapturedConnection): boolean {
  const isClosed = outcome === 'closed-by-server' || outcome === 'reset-by-network';
  const isCapturedFromStart = synCount > 0;
  const hasKafkaRequest = network.byStream.has(stream);
  return isClosed && isCapturedFromStart && serverBytes === 0 && !hasKafkaRequest;
}

/** Whether the client timed out and closed the connection while waiting for a reply to its ClientHello. */
export function isHelloGivenUp(connection: CapturedConnection): boolean {
  const { endedBy, first, ended, lastData } = connection;
  const closedWhileWaiting = endedBy === 'client' && lastData?.sender === 'client';
  if (!closedWhileWaiting || !isHandshakeUnfinished(connection)) return false;

  // A reply may arrive after the close. It came in time only if the client went on with the handshake.
  const gotReplyInTime = connection.serverBytes !== 0 && bytesAfterHello(connection) !== 0;
  if (gotReplyInTime) return false;

  // The client's timeout includes the TCP handshake. As a heuristic, at least half of the timeout must have gone on waiting for the reply.
  const connectionMillis = elapsed(first, ended);
  const replyWaitMillis = lastData.millisBeforeEnd;
  return connectionMillis >= SHORTEST_TIMEOUT_MILLIS && replyWaitMillis >= SHORTEST_TIMEOUT_MILLIS / 2;
}

/** Those of a server's failed connections that were probably meant for a broker or controller. */
function meantForKafka(model: Model, server: Server, failures: CapturedConnection[]): CapturedConnection[] {
  if (isExpectedToBeKafka(model, server) || hasKafkaPort(server.address)) return failures;
  if (hasSshOrHttpPort(server.address)) return [];

  const isFromKafkaHost = ({ host }: CapturedConnection) => clientHosts(model).has(host) || brokersOnHost(model, host).length > 0;
  const attempts = failures.filter((each) => isNotAccepted(each) && isFromKafkaHost(each));
  return isFrequent(attempts, MIN_ATTEMPTS_AT_UNKNOWN_PORT) ? attempts : [];
}
