import { groupBy, groupByFields, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { elapsed, inOrder, isKnownBefore } from '../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { carriesKafka } from '../../entities/brokers/kafka-servers.ts';
import { type CapturedConnection, tcpConnections } from '../../entities/connections/connections.ts';
import { isTls } from '../../entities/connections/first-bytes.ts';
import { type Model, memoized } from '../../model/model.ts';
import { outageConnections } from '../brokers/outages/outage-connections.ts';
import { failedConnections, isHelloGivenUp } from './failed-attempts.ts';
import { bytesAfterHello } from './opaque-tls.ts';
import { proxyFailures } from './proxy-failures.ts';

/** If no reply follows, this many timeouts in a row are reported even if they are short. Two may be due to one pause of the server. */
const MIN_ATTEMPTS = 3;

/**
 * The connections of hosts that kept giving up on their ClientHellos, with no reply in between, unless an outage or a local proxy explains
 * that.
 */
export function handshakeTimeouts(model: Model): CapturedConnection[] {
  const connections = hellos(model).filter((each) => !outageConnections(model).has(each) && !proxyFailures(model).has(each));

  // TLS hides the client id, so there are three guesses at which connections are one client's retries. Any guess may find timeouts.
  // 1. The same host, server and size of ClientHello. The size tells a failing client from others on its host that do connect.
  // 2. The same host and server, for a client that retries at one server.
  // 3. The same host, for a client that tries each of its bootstrap servers in turn.
  const byHelloSize = groupByFields(connections, (each) => [each.host, `${each.server}`, helloBytesOf(each)]);
  const byHostAndServer = groupByFields(connections, ({ host, server }) => [host, `${server}`]);
  const byHost = groupByFields(connections, ({ host }) => host);

  const timeouts = new Set([...byHelloSize, ...byHostAndServer, ...byHost].flatMap(lastingTimeouts));
  return connections.filter((each) => timeouts.has(each));
}

function helloBytesOf(connection: CapturedConnection): number {
  return connection.clientBytes - bytesAfterHello(connection);
}

/** The connections whose ClientHello either timed out or got a reply, in order of time. */
const hellos = memoized((model) => {
  const tlsConnections = tcpConnections(model).filter(
    ({ clientFirstBytes, server }) => isTls(clientFirstBytes) && carriesKafka(model, server),
  );
  const hasTimedOut = (each: CapturedConnection) => isHelloGivenUp(each) && failedConnections(model).has(each);
  const wasAnswered = (each: CapturedConnection) => !isHelloGivenUp(each) && each.serverBytes > 0;
  return inOrder(tlsConnections.filter((each) => hasTimedOut(each) || wasAnswered(each)));
});

/** The timeouts that a short pause of the server can't explain. A run is a series of timeouts with no answered ClientHello between them. */
function lastingTimeouts(connections: readonly CapturedConnection[]): CapturedConnection[] {
  const lastingRuns: CapturedConnection[][] = [];
  let run: CapturedConnection[] = [];
  for (const connection of connections) {
    if (isHelloGivenUp(connection)) {
      run.push(connection);
    } else {
      if (hasWaitedLong(run)) lastingRuns.push(run);
      run = [];
    }
  }

  // The last run never got a reply, so enough attempts make it count, however short they were.
  if (hasWaitedLong(run) || successiveAttempts(run).length >= MIN_ATTEMPTS) lastingRuns.push(run);
  return lastingRuns.flat();
}

function hasWaitedLong(run: readonly CapturedConnection[]): boolean {
  const attempts = successiveAttempts(run);
  const waitedMillis = sumOf(attempts, ({ first, ended }) => elapsed(first, ended));
  return attempts.length > 1 && waitedMillis >= RECOVERY_MILLIS;
}

/** Connections that wait at the same time count once, since a client may open several and keep only the fastest. */
function successiveAttempts(run: readonly CapturedConnection[]): CapturedConnection[] {
  const attempts: CapturedConnection[] = [];
  for (const connection of run) {
    const previous = attempts.at(-1);
    const beganAfterPreviousEnded = previous === undefined || elapsed(previous.ended, connection.first) >= 0;
    if (beganAfterPreviousEnded) attempts.push(connection);
  }
  return attempts;
}

/** Whether every client host got a reply to a ClientHello after that host's last timeout. All `timeouts` are at one server. */
export function isAnsweredLater(model: Model, timeouts: NonEmpty<CapturedConnection>): boolean {
  const [{ server }] = timeouts;
  const lastTimeouts = lastStartByHost(timeouts);
  const lastAnswered = lastStartByHost(answeredByServer(model).get(server) ?? []);
  return [...lastTimeouts].every(([host, timeoutAt]) => isKnownBefore(timeoutAt, lastAnswered.get(host) ?? null));
}

/** When each host's last connection began. */
function lastStartByHost(sortedConnections: readonly CapturedConnection[]) {
  return new Map(sortedConnections.map(({ host, first }) => [host, first]));
}

const answeredByServer = memoized((model) => {
  const answeredHellos = hellos(model).filter((each) => !isHelloGivenUp(each));
  return groupBy(answeredHellos, ({ server }) => server);
});
