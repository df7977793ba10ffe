import { groupBy } from '../../../base/collections.ts';
import { hasKafkaPort, isLoopback } from '../../../contract/address.ts';
import { elapsed } from '../../../request/instants.ts';
import { brokersOnHost, type Connection, hasForeignPort, isForKafka, tcpConnections } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { isNotAccepted } from '../brokers/stops.ts';
import { lacksOneDirection } from '../coverage.ts';
import { isFrequent } from '../episodes.ts';
import { bytesAfterHello, isHandshakeUnfinished } from './short-connections.ts';

/** A server that shows no sign of Kafka counts only if the hosts of brokers or clients failed to reach it this often. */
const MIN_ATTEMPTS_AT_UNKNOWN_PORT = 3;
/** Just under the shortest default timeout, which is 1 s in KafkaJS. Clients close their spare bootstrap connections sooner. */
export const SHORTEST_TIMEOUT_MILLIS = 900;

/**
 * The connections that failed before they carried a Kafka request. A controller that is down sends nothing and is in no Metadata response,
 * so this includes servers that are not known to be part of the cluster.
 */
export const failedConnections = memoized((model): ReadonlySet<Connection> => {
  const all = tcpConnections(model);
  // `localhost` has two addresses: a client that is refused at one tries the other.
  const openLocalPorts = new Set(
    all.flatMap(({ answer, server }) => (answer === 'accepted' && isLoopback(server.host) ? server.port : [])),
  );
  const isFallback = ({ server }: Connection) => ['::1', '127.0.0.1'].includes(server.host) && openLocalPorts.has(server.port);
  const clientHosts = new Set(Array.from(model.profiles.all(), ({ client }) => client.host));
  const isFromKafkaHost = ({ host }: Connection) => clientHosts.has(host) || brokersOnHost(model, host).length > 0;
  const failed = all.filter((each) =>
    isNotAccepted(each) ? !isFallback(each) : (isClosedInSilence(model, each) || isHelloGivenUp(each)) && !lacksOneDirection(model, each),
  );
  return new Set(
    [...groupBy(failed, ({ server }) => server)].flatMap(([server, attempts]) => {
      if (isForKafka(model, server) || hasKafkaPort(server.address)) return attempts;
      const own = attempts.filter((each) => isNotAccepted(each) && isFromKafkaHost(each));
      return isFrequent(own, MIN_ATTEMPTS_AT_UNKNOWN_PORT) && !hasForeignPort(server.address) ? own : [];
    }),
  );
});

/** A proxy refuses a client by accepting its connection and closing it without a reply. */
function isClosedInSilence({ network }: Model, { outcome, attempts, serverBytes, stream }: Connection): boolean {
  const isClosed = outcome === 'closed-by-server' || outcome === 'reset-by-network';
  return isClosed && attempts > 0 && serverBytes === 0 && network.byStream.get(stream)?.client === undefined;
}

/** Whether the client closed the connection after waiting for a reply to its ClientHello. Its timeout also covers the TCP handshake. */
export function isHelloGivenUp(connection: Connection): boolean {
  const { endedBy, first, ended, lastData } = connection;
  if (endedBy !== 'client' || lastData?.sender !== 'client' || !isHandshakeUnfinished(connection)) return false;
  const isUnanswered = connection.serverBytes === 0 || bytesAfterHello(connection) === 0;
  return isUnanswered && elapsed(first, ended) >= SHORTEST_TIMEOUT_MILLIS && lastData.millisBeforeEnd >= SHORTEST_TIMEOUT_MILLIS / 2;
}
