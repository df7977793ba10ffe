import { groupBy, groupByFields, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { elapsed, inOrder } from '../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { type CapturedConnection, carriesKafka, isTls, tcpConnections } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { outageConnections } from '../brokers/outages.ts';
import { failedConnections, isHelloGivenUp } from './failed-attempts.ts';
import { proxyFailures } from './proxy-failures.ts';
import { bytesAfterHello } from './short-connections.ts';

/** Two timeouts in a row may be one short pause of the server, unless they last as long as {@link RECOVERY_MILLIS}. */
const MIN_ATTEMPTS = 3;

/**
 * The connections of hosts that kept giving up on their ClientHellos, with no reply in between, unless an outage or a local proxy explains
 * that.
 */
export function handshakeTimeouts(model: Model): CapturedConnection[] {
  const connections = hellos(model).filter((each) => !outageConnections(model).has(each) && !proxyFailures(model).has(each));

  // Without a client id, there are three ways to guess which connections are one client's retries. The size of its ClientHello tells it
  // from other clients on its host that do connect. It may retry at one server, or try each of its bootstrap servers in turn.
  const byHelloSize = groupByFields(connections, (each) => [each.host, `${each.server}`, each.clientBytes - bytesAfterHello(each)]);
  const byHostAndServer = groupByFields(connections, ({ host, server }) => [host, `${server}`]);
  const byHost = groupByFields(connections, ({ host }) => host);

  const timeouts = new Set([...byHelloSize, ...byHostAndServer, ...byHost].flatMap(lastingTimeouts));
  return connections.filter((each) => timeouts.has(each));
}

/** The connections whose ClientHello either timed out or got a reply, in order of time. */
const hellos = memoized((model) => {
  const tlsConnections = tcpConnections(model).filter(
    ({ clientFirstBytes, server }) => isTls(clientFirstBytes) && carriesKafka(model, server),
  );
  const hasKnownResult = (each: CapturedConnection) => (isHelloGivenUp(each) ? failedConnections(model).has(each) : each.serverBytes > 0);
  return inOrder(tlsConnections.filter(hasKnownResult));
});

/** Splits a client's connections into runs of timeouts, each ended by a reply, and keeps the runs that are more than a short pause. */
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

  // No reply ends the last run, so it counts even if its attempts were short.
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
    if (previous === undefined || elapsed(previous.ended, connection.first) >= 0) attempts.push(connection);
  }
  return attempts;
}

/** Whether each host of these timeouts at one server got a reply from it after its last one. */
export function isAnsweredLater(model: Model, timeouts: NonEmpty<CapturedConnection>): boolean {
  const lastStartByHost = (connections: readonly CapturedConnection[]) => new Map(connections.map(({ host, first }) => [host, first]));
  const lastTimeouts = lastStartByHost(timeouts);
  const lastSuccesses = lastStartByHost(answeredByServer(model).get(timeouts[0].server) ?? []);
  return [...lastTimeouts].every(([host, timeoutAt]) => elapsed(timeoutAt, lastSuccesses.get(host) ?? null) > 0);
}

const answeredByServer = memoized((model) => {
  const answeredHellos = hellos(model).filter((each) => !isHelloGivenUp(each));
  return groupBy(answeredHellos, ({ server }) => server);
});
