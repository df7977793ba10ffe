// A proxy on the captured host, such as Docker's or a sidecar, accepts a client's connection before it connects to the broker. If that
// attempt fails, it closes the client's connection. No data links the two connections, so they are paired by their times.

import { countWhile, groupBy, lastWhere } from '../../../base/collections.ts';
import { hasKafkaPort } from '../../../contract/address.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import type { Server } from '../../../request/server.ts';
import { type Connection, isForKafka, peerHost, tcpConnections } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { pathKey } from '../network/paths.ts';

/** A proxy connects this soon after it accepts a connection, even if it waits for the client's first bytes. */
const CONNECT_MILLIS = 1000;
/** A proxy closes the client's connection this soon after it was refused. */
const CLOSE_MILLIS = 250;
/** How often a proxy may try for one client. HAProxy retries three times by default. */
const MAX_TRIES = 4;
/** The most attempts that are compared with one connection, which bounds the time. */
const MAX_COMPARED = 32;

/** Maps each connection that a local proxy closed without sending data to the proxy's failed attempt to reach the broker. */
export const proxyFailures = memoized((model): ReadonlyMap<Connection, Connection> => {
  const mayBeKafka = ({ stream, server }: Connection) => model.network.byStream.has(stream) || isForKafka(model, server);
  const closed = tcpConnections(model).filter((each) => endsLocally(each) && isClosedWithoutData(each) && mayBeKafka(each));
  if (closed.length === 0) return new Map();
  const failed = tcpConnections(model).filter(
    (each) => !endsLocally(each) && hasFailed(each) && (isLikelyBroker(model, each.server) || isForKafka(model, each.server)),
  );
  const byPath = groupBy(failed, pathKey);
  const fits = (connection: Connection, attempt: Connection) =>
    mayBeAttemptFor(model, connection, attempt) && endsWith(connection, attempt, byPath.get(pathKey(attempt)) ?? []);
  // A process that retries on its own makes many more attempts than those that coincide with a closed connection.
  const coinciding = groupBy(paired(closed, failed, fits).values(), pathKey);
  const isOfProxy = (path: string) => (coinciding.get(path)?.length ?? 0) * MAX_TRIES >= (byPath.get(path)?.length ?? 0);
  const pairs = paired(closed, failed, (each, attempt) => fits(each, attempt) && (each.isRedirected || isOfProxy(pathKey(attempt))));
  // If the server closed most connections without such an attempt, the rest are coincidences.
  for (const all of groupBy(closed, ({ server }) => server).values()) {
    if (2 * all.filter((each) => pairs.has(each)).length < all.length) for (const each of all) pairs.delete(each);
  }
  return pairs;
});

function endsLocally({ server, isRedirected }: Connection): boolean {
  return server.isLoopback || isRedirected;
}

function isClosedWithoutData({ attempts, outcome, serverBytes }: Connection): boolean {
  return attempts > 0 && outcome === 'closed-by-server' && serverBytes === 0;
}

/** One SYN without a reply counts too: a proxy may give up before the first retransmission, or get an ICMP error. */
function hasFailed({ attempts, answer, clientBytes }: Connection): boolean {
  return attempts > 0 && answer !== 'accepted' && clientBytes === 0;
}

/** Gives each connection the first attempt that fits and is still free, preferably one to the same address or port. Both are in order. */
function paired(
  closed: readonly Connection[],
  failed: readonly Connection[],
  fits: (connection: Connection, attempt: Connection) => boolean,
): Map<Connection, Connection> {
  const pairs = new Map<Connection, Connection>();
  const taken = new Set<Connection | undefined>();
  let next = 0;
  for (const connection of closed) {
    const earlier = countWhile(failed, ({ first }) => !isAfter(first, connection.first));
    next = Math.max(next, earlier);
    while (taken.has(failed[next])) next++;
    const possible = failed.slice(next, next + MAX_COMPARED).filter((each) => !taken.has(each) && fits(connection, each));
    const attempt =
      possible.find(({ server }) => server.address === connection.server.address) ??
      possible.find(({ server }) => server.port === connection.server.port) ??
      possible[0];
    if (attempt === undefined) continue;
    pairs.set(connection, attempt);
    taken.add(attempt);
  }
  return pairs;
}

const servingAddresses = memoized(
  (model) => new Set(tcpConnections(model).flatMap(({ serverBytes, server }) => (serverBytes > 0 ? server.address : []))),
);
const servedPaths = memoized((model) => new Set(tcpConnections(model).flatMap((each) => (each.serverBytes > 0 ? pathKey(each) : []))));

const forwardedTo = memoized(
  (model) => new Set(tcpConnections(model).flatMap(({ stream, server }) => (model.network.forwarded.has(stream) ? server : []))),
);

/** Stricter than `isForKafka`, which accepts any address if no broker responded. An attempt to another port needs this. */
function isLikelyBroker(model: Model, server: Server): boolean {
  return hasKafkaPort(server.address) || model.servers.of(server).lastResponse !== null || forwardedTo(model).has(server);
}

function mayBeAttemptFor(model: Model, connection: Connection, attempt: Connection): boolean {
  const { first, server } = connection;
  if (attempt.first.capture !== first.capture || !(elapsed(first, attempt.first) < CONNECT_MILLIS)) return false;
  if (attempt.server.port !== server.port && !isLikelyBroker(model, attempt.server)) return false;
  if (connection.isRedirected) return peerHost(attempt) === peerHost(connection);
  // A proxy can only pass on responses. If this server ever responded, the attempt's destination must have responded too.
  return !servingAddresses(model).has(server.address) || servedPaths(model).has(pathKey(attempt));
}

/** Whether the connection was closed when the attempt, or a retry of it, had failed. `ofPath` are the attempts with the same hosts. */
function endsWith({ ended }: Connection, attempt: Connection, ofPath: readonly Connection[]): boolean {
  if (ended === null || isAfter(attempt.last, ended)) return false;
  if (attempt.outcome !== 'refused') return true;
  const latest = lastWhere(ofPath, ({ first }) => isAfter(ended, first)) ?? attempt;
  return elapsed(latest.last, ended) < CLOSE_MILLIS;
}
