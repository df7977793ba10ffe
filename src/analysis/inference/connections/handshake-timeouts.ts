import { groupBy, groupByFields, type NonEmpty, sumOf } from '../../../base/collections.ts';
import { elapsed, inOrder } from '../../../request/instants.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { type Connection, carriesKafka, isTls, tcpConnections } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { outageConnections } from '../brokers/outages.ts';
import { failedConnections, isHelloGivenUp } from './failed-attempts.ts';
import { proxyFailures } from './proxy-failures.ts';
import { bytesAfterHello } from './short-connections.ts';

/** Two timeouts in a row may be one short pause of the server, unless they last as long as {@link RECOVERY_MILLIS}. */
const MIN_ATTEMPTS = 3;

/** The connections on which a client sent a ClientHello, and that show whether it got a reply in time. In order of time. */
const hellos = memoized((model) => {
  const all = tcpConnections(model).filter(({ clientFirstBytes, server }) => isTls(clientFirstBytes) && carriesKafka(model, server));
  return inOrder(all.filter((each) => (isHelloGivenUp(each) ? failedConnections(model).has(each) : each.serverBytes > 0)));
});

/**
 * The connections of hosts that kept giving up on their ClientHellos, with no reply in between, unless an outage or a local proxy explains
 * that. A client may retry at one server, or try each of its bootstrap servers in turn. The size of its ClientHello tells it from
 * other clients on its host that do connect.
 */
export function handshakeTimeouts(model: Model): Connection[] {
  const all = hellos(model).filter((each) => !outageConnections(model).has(each) && !proxyFailures(model).has(each));
  const series = [
    ...groupByFields(all, (each) => [each.host, `${each.server}`, each.clientBytes - bytesAfterHello(each)]),
    ...groupByFields(all, ({ host, server }) => [host, `${server}`]),
    ...groupByFields(all, ({ host }) => host),
  ];
  const lasting = new Set(series.flatMap(lastingTimeouts));
  return all.filter((each) => lasting.has(each));
}

const answeredByServer = memoized((model) =>
  groupBy(
    hellos(model).filter((each) => !isHelloGivenUp(each)),
    ({ server }) => server,
  ),
);

/** Whether each host of these timeouts at one server got a reply from it after its last one. */
export function isAnsweredLater(model: Model, timeouts: NonEmpty<Connection>): boolean {
  const lastByHost = (all: readonly Connection[]) => new Map(all.map(({ host, first }) => [host, first]));
  const replies = lastByHost(answeredByServer(model).get(timeouts[0].server) ?? []);
  return [...lastByHost(timeouts)].every(([host, at]) => elapsed(at, replies.get(host) ?? null) > 0);
}

function lastingTimeouts(series: readonly Connection[]): Connection[] {
  const runs: Connection[][] = [[]];
  for (const connection of series) {
    if (isHelloGivenUp(connection)) runs.at(-1)?.push(connection);
    else runs.push([]);
  }
  return runs.filter((run) => isLasting(run, run !== runs.at(-1))).flat();
}

function isLasting(run: readonly Connection[], hasEnded: boolean): boolean {
  const attempts = successiveAttempts(run);
  const waitedMillis = sumOf(attempts, ({ first, ended }) => elapsed(first, ended));
  if (attempts.length > 1 && waitedMillis >= RECOVERY_MILLIS) return true;
  return attempts.length >= MIN_ATTEMPTS && !hasEnded;
}

/** Connections that wait at the same time count once, since a client may open several and keep only the fastest. */
function successiveAttempts(run: readonly Connection[]): Connection[] {
  const attempts: Connection[] = [];
  for (const connection of run) {
    const previous = attempts.at(-1);
    if (previous === undefined || elapsed(previous.ended, connection.first) >= 0) attempts.push(connection);
  }
  return attempts;
}
