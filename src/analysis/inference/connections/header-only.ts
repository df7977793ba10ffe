// What TCP headers show of the connections whose requests can't be read. These are facts without a cause: a wait may be a long poll, a
// JoinGroup or replication.

import { groupBy, sumOf } from '../../../base/collections.ts';
import type { Replies, Silence } from '../../../pipeline/tcp/connection-facts.ts';
import { type Connection, carriesKafka, oriented, tcpConnections } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { isServerAtFault, MIN_RESPONSES } from '../brokers/silent-servers.ts';
import { lacksOneDirection } from '../coverage.ts';
import { mayBeOnlyLogin } from './short-connections.ts';

/** A wait is unusual from this many times its connection's median. */
const UNUSUAL_RATIO = 4;
/** A silence in which only one connection waits is usually a JoinGroup, unless the server has this many. */
const MIN_LONE_SILENCES = 3;
/** A median needs no more. A prime doesn't select the same reply of each of many equal connections. */
const MAX_DRAWN = 1009;

export const bytesOf = (connections: readonly Connection[]) =>
  sumOf(connections, ({ clientBytes, serverBytes }) => clientBytes + serverBytes);

/** The established connections without a readable request, at the addresses where such connections carry most of the bytes. */
export const headerOnlyConnections = memoized((model): ReadonlySet<Connection> => {
  const byAddress = groupBy(tcpConnections(model), ({ server }) => server.address);
  const isUnread = (each: Connection) =>
    each.answer === 'accepted' && !model.network.byStream.has(each.stream) && !lacksOneDirection(model, each);
  const undecrypted = new Set(
    [...model.connections.tls.values()].flatMap(({ facts }) => (facts.undecrypted ? oriented(model, facts).server : [])),
  );
  const hidesRequests = (each: Connection) => undecrypted.has(each.server.address) && !mayBeOnlyLogin(each);
  return new Set(
    [...byAddress.values()].flatMap((all) => {
      const unread = carriesKafka(model, all[0].server) ? all.filter(isUnread) : [];
      // Beside readable traffic, the other unread connections are failed logins, health checks or a proxy's copies.
      const isRelevant = !model.capture.record?.connections.kafka || unread.some(hidesRequests);
      return isRelevant && bytesOf(unread) > bytesOf(all) / 2 ? unread : [];
    }),
  );
});

/** Null for a connection with too few replies. */
export function repliesOf({ responses, replies }: Connection): Replies | null {
  return responses >= MIN_RESPONSES ? replies : null;
}

/** The silences that the usual waits of their connections don't explain. */
export const notableSilences = memoized((model): ReadonlySet<Silence> => {
  const byAddress = groupBy(headerOnlyConnections(model), ({ server }) => server.address);
  return new Set(
    [...byAddress.values()].flatMap((connections) => {
      const waits = connections.flatMap((each) => unusualWaits(model, each));
      const silences = [...groupBy(waits, ({ id }) => id).values()];
      return silences.filter(({ length }) => length > 1 || silences.length >= MIN_LONE_SILENCES).flat();
    }),
  );
});

function unusualWaits(model: Model, connection: Connection): Silence[] {
  const { client, server } = connection;
  const replies = repliesOf(connection);
  if (!replies?.silences.length) return [];
  const least = UNUSUAL_RATIO * medianMillis([replies]);
  return replies.silences.filter((each) => each.millis >= least && isServerAtFault(model, { client, server, ...each }));
}

/** Draws evenly from all replies, so that a connection's sample counts in proportion to the number of its replies. */
export function medianMillis(all: readonly Replies[]): number {
  const total = sumOf(all, ({ count }) => count);
  const step = Math.max(1, total / MAX_DRAWN);
  const drawn: number[] = [];
  let next = step / 2;
  for (const { count, sampleMillis } of all) {
    for (; next < count; next += step) drawn.push(sampleMillis[Math.floor((next / count) * sampleMillis.length)] as number);
    next -= count;
  }
  return new Float64Array(drawn).sort()[(drawn.length - 1) >> 1] as number;
}
