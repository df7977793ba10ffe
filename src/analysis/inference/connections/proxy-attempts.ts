import { lastWhere } from '../../../base/collections.ts';
import { hasKafkaPort } from '../../../contract/address.ts';
import { elapsed, isBefore } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { isExpectedToBeKafka } from '../../entities/brokers/kafka-servers.ts';
import { type CapturedConnection, peerHost, tcpConnections } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { pathKey } from '../network/paths.ts';

// Checks whether an attempt can belong to a connection.
// A "connection" goes from a client to a local proxy, and an "attempt" from the proxy to a broker.

/** A proxy connects this soon after it accepts a connection, even if it waits for the client's first bytes. */
const CONNECT_MILLIS = 1000;
/** A proxy closes the client's connection this soon after it was refused. */
const CLOSE_MILLIS = 250;

export function mayBeAttemptFor(model: Model, connection: CapturedConnection, attempt: CapturedConnection): boolean {
  const { first, server } = connection;
  const followsPromptly = attempt.first.capture === first.capture && elapsed(first, attempt.first) < CONNECT_MILLIS;
  if (!followsPromptly) return false;

  const hasPlausibleTarget = attempt.server.port === server.port || isLikelyBroker(model, attempt.server);
  if (!hasPlausibleTarget) return false;

  // The client of a redirected connection and its proxy are on one host, so the attempt must have the same source address.
  if (connection.isRedirected) return peerHost(attempt) === peerHost(connection);

  // A proxy only passes responses on. If it ever responded, its broker must have too.
  const { addresses, pathKeys } = whereServersSentData(model);
  const hasProxyResponded = addresses.has(server.address);
  const hasBrokerResponded = pathKeys.has(pathKey(attempt));
  return hasProxyResponded ? hasBrokerResponded : true;
}

const whereServersSentData = memoized((model) => {
  const servedConnections = tcpConnections(model).filter(({ serverBytes }) => serverBytes > 0);
  return { addresses: new Set(servedConnections.map(({ server }) => server.address)), pathKeys: new Set(servedConnections.map(pathKey)) };
});

/** Stricter than {@link isExpectedToBeKafka}, which accepts nearly any address in a capture without Kafka traffic. */
export function isLikelyBroker(model: Model, server: Server): boolean {
  return hasKafkaPort(server.address) || model.servers.of(server).lastResponse !== null || forwardingTargets(model).has(server);
}

/** The servers to which a proxy forwarded Kafka requests. */
const forwardingTargets = memoized((model) => {
  const forwardingConnections = tcpConnections(model).filter(({ stream }) => model.network.forwarded.has(stream));
  return new Set(forwardingConnections.map(({ server }) => server));
});

/** Whether the connection was closed when the attempt, or a retry of it, had failed. */
export function isClosedOnFailure(
  connection: CapturedConnection,
  attempt: CapturedConnection,
  attemptsOnPath: readonly CapturedConnection[],
): boolean {
  const closedAt = connection.ended;
  if (closedAt === null || isBefore(closedAt, attempt.last)) return false;
  // Without a refusal, no packet shows when the proxy gave up.
  if (attempt.outcome !== 'refused') return true;

  const lastRetry = lastWhere(attemptsOnPath, ({ first }) => isBefore(first, closedAt)) ?? attempt;
  return elapsed(lastRetry.last, closedAt) < CLOSE_MILLIS;
}
