// A proxy on the captured host, such as Docker's or a sidecar, accepts a client's connection before it connects to the broker. If that
// attempt fails, it closes the client's connection. No data links the two connections, so they are paired by their times.
//
// In this file, a "connection" goes from the client to the proxy, and an "attempt" from the proxy to the broker.

import { groupBy } from '../../../base/collections.ts';
import { isExpectedToBeKafka } from '../../entities/brokers/kafka-servers.ts';
import { type CapturedConnection, tcpConnections } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { isLikelyBroker } from './proxy-attempts.ts';
import { pairWithProxyAttempts } from './proxy-pairs.ts';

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
