// A proxy on the captured host, such as Docker's or a sidecar, accepts a client's connection before it connects to the broker. If that
// attempt fails, it closes the client's connection. No data links the two connections, so they are paired by their times.
//
// In this file, a "connection" goes from the client to the proxy, and an "attempt" from the proxy to the broker.

import { countWhile, groupBy, lastWhere } from '../../../base/collections.ts';
import { hasKafkaPort } from '../../../contract/address.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { type CapturedConnection, peerHost, tcpConnections } from '../../entities/connections.ts';
import { isExpectedToBeKafka } from '../../entities/kafka-servers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { pathKey } from '../network/paths.ts';

/** A proxy connects this soon after it accepts a connection, even if it waits for the client's first bytes. */
const CONNECT_MILLIS = 1000;
/** A proxy closes the client's connection this soon after it was refused. */
const CLOSE_MILLIS = 250;
/** How often a proxy may try for one client. HAProxy retries three times by default. */
const MAX_TRIES = 4;
/** At most this many attempts are compared with one connection, to limit the running time. */
const MAX_COMPARED = 32;

/** Maps each connection that a local proxy closed without sending data to the proxy's failed attempt to reach the broker. */
export const proxyFailures = memoized((model): ReadonlyMap<CapturedConnection, CapturedConnection> => {
  const connections = tcpConnections(model).filter((each) => mayBeClosedByProxy(model, each));
  if (connections.length === 0) return new Map();

  const attempts = tcpConnections(model).filter((each) => isFailedAttemptAtBroker(model, each));
  const pairs = pairWithProxyAttempts(model, connections, attempts);

  // If a server closed most connections without such an attempt, its remaining pairs are coincidences.
  for (const serverConnections of groupBy(connections, ({ server }) => server).values()) {
    const pairedCount = serverConnections.filter((each) => pairs.has(each)).length;
    if (pairedCount >= serverConnections.length / 2) continue;
    for (const connection of serverConnections) pairs.delete(connection);
  }
  return pairs;
});

function mayBeClosedByProxy(model: Model, connection: CapturedConnection): boolean {
  const { synCount, outcome, serverBytes, stream, server } = connection;
  const isClosedWithoutData = synCount > 0 && outcome === 'closed-by-server' && serverBytes === 0;
  if (!goesToCapturedHost(connection) || !isClosedWithoutData) return false;

  const hasKafkaRequest = model.network.byStream.has(stream);
  return hasKafkaRequest || isExpectedToBeKafka(model, server);
}

/** `isRedirected` means that the captured host diverts the connection, so a local process may accept it in place of `server`. */
function goesToCapturedHost({ server, isRedirected }: CapturedConnection): boolean {
  return server.isLoopback || isRedirected;
}

function isFailedAttemptAtBroker(model: Model, attempt: CapturedConnection): boolean {
  const { synCount, answer, clientBytes, server } = attempt;
  // One SYN without a reply counts too: a proxy may give up before the first retransmission, or get an ICMP error.
  const hasFailed = synCount > 0 && answer !== 'accepted' && clientBytes === 0;
  if (goesToCapturedHost(attempt) || !hasFailed) return false;
  return isLikelyBroker(model, server) || isExpectedToBeKafka(model, server);
}

/**
 * Pairs connections with attempts, but leaves out the attempts of unrelated processes, which may coincide with a connection by chance.
 *
 * A trial pairing reveals such processes, because a proxy makes at most MAX_TRIES attempts for each connection. For example, if a path
 * (source host and server) has 100 attempts and 3 of them get paired, a proxy explains at most 12. The final pairing ignores that path.
 */
function pairWithProxyAttempts(
  model: Model,
  connections: readonly CapturedConnection[],
  attempts: readonly CapturedConnection[],
): Map<CapturedConnection, CapturedConnection> {
  const attemptsByPath = groupBy(attempts, pathKey);
  const attemptsOnPathOf = (attempt: CapturedConnection) => attemptsByPath.get(pathKey(attempt)) ?? [];
  const coincide = (connection: CapturedConnection, attempt: CapturedConnection) =>
    mayBeAttemptFor(model, connection, attempt) && isClosedOnFailure(connection, attempt, attemptsOnPathOf(attempt));

  const trialPairs = pairUp(connections, attempts, coincide);
  const pairedAttemptsByPath = groupBy(trialPairs.values(), pathKey);
  const isOnProxyPath = (attempt: CapturedConnection) => {
    const pairedCount = pairedAttemptsByPath.get(pathKey(attempt))?.length ?? 0;
    return attemptsOnPathOf(attempt).length <= pairedCount * MAX_TRIES;
  };

  // A redirect by the captured host is itself evidence of a proxy.
  return pairUp(
    connections,
    attempts,
    (connection, attempt) => coincide(connection, attempt) && (connection.isRedirected || isOnProxyPath(attempt)),
  );
}

/** Gives each connection a later attempt that fits and is still free. Both lists are in order of time. */
function pairUp(
  connections: readonly CapturedConnection[],
  attempts: readonly CapturedConnection[],
  fits: (connection: CapturedConnection, attempt: CapturedConnection) => boolean,
): Map<CapturedConnection, CapturedConnection> {
  const pairs = new Map<CapturedConnection, CapturedConnection>();
  const takenAttempts = new Set<CapturedConnection | undefined>();
  let firstFreeIndex = 0;

  for (const connection of connections) {
    // Skip the attempts that began before this connection, and then those that are already paired.
    const earlierAttemptCount = countWhile(attempts, ({ first }) => !isAfter(first, connection.first));
    firstFreeIndex = Math.max(firstFreeIndex, earlierAttemptCount);
    while (takenAttempts.has(attempts[firstFreeIndex])) firstFreeIndex++;

    const nextAttempts = attempts.slice(firstFreeIndex, firstFreeIndex + MAX_COMPARED);
    const candidates = nextAttempts.filter((each) => !takenAttempts.has(each) && fits(connection, each));
    const attempt = bestCandidate(candidates, connection.server);
    if (attempt === undefined) continue;

    pairs.set(connection, attempt);
    takenAttempts.add(attempt);
  }
  return pairs;
}

/** Prefers an attempt to the address that the client used, then one to its port. */
function bestCandidate(candidates: readonly CapturedConnection[], { address, port }: Server): CapturedConnection | undefined {
  return (
    candidates.find(({ server }) => server.address === address) ?? candidates.find(({ server }) => server.port === port) ?? candidates[0]
  );
}

function mayBeAttemptFor(model: Model, connection: CapturedConnection, attempt: CapturedConnection): boolean {
  const { first, server } = connection;
  const followsPromptly = attempt.first.capture === first.capture && elapsed(first, attempt.first) < CONNECT_MILLIS;
  if (!followsPromptly) return false;
  // An attempt at another port than the client used needs evidence that it goes to a broker.
  if (attempt.server.port !== server.port && !isLikelyBroker(model, attempt.server)) return false;
  // The client of a redirected connection and its proxy are on one host, so the attempt must have the same source address.
  if (connection.isRedirected) return peerHost(attempt) === peerHost(connection);

  // A proxy can only pass on responses. So if the supposed proxy ever sent data to a client, the broker must have sent data on the
  // attempt's path at some time.
  const { addresses, pathKeys } = whereServersSentData(model);
  const hasProxyResponded = addresses.has(server.address);
  return !hasProxyResponded || pathKeys.has(pathKey(attempt));
}

const whereServersSentData = memoized((model) => {
  const servedConnections = tcpConnections(model).filter(({ serverBytes }) => serverBytes > 0);
  return { addresses: new Set(servedConnections.map(({ server }) => server.address)), pathKeys: new Set(servedConnections.map(pathKey)) };
});

/** Stricter than {@link isExpectedToBeKafka}, which accepts nearly any address in a capture without Kafka traffic. */
function isLikelyBroker(model: Model, server: Server): boolean {
  return hasKafkaPort(server.address) || model.servers.of(server).lastResponse !== null || forwardingTargets(model).has(server);
}

/** The servers to which a proxy forwarded Kafka requests. */
const forwardingTargets = memoized((model) => {
  const forwardingConnections = tcpConnections(model).filter(({ stream }) => model.network.forwarded.has(stream));
  return new Set(forwardingConnections.map(({ server }) => server));
});

/** Whether the connection was closed when the attempt, or a retry of it, had failed. */
function isClosedOnFailure(
  { ended }: CapturedConnection,
  attempt: CapturedConnection,
  attemptsOnPath: readonly CapturedConnection[],
): boolean {
  if (ended === null || isAfter(attempt.last, ended)) return false;
  // Without a refusal, no packet shows when the proxy gave up.
  if (attempt.outcome !== 'refused') return true;

  // The last attempt on the path that began before the connection was closed.
  const lastRetry = lastWhere(attemptsOnPath, ({ first }) => isAfter(ended, first)) ?? attempt;
  return elapsed(lastRetry.last, ended) < CLOSE_MILLIS;
}
