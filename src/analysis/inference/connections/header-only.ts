// What TCP headers show of the connections whose requests can't be read, as under TLS without keys. No cause is inferred here: a wait may
// be a long poll, a JoinGroup or replication.
//
// A silence is a period in which a server sent no data although clients were waiting. Each waiting connection has its own record of the
// silence, and these records share an id.

import { groupBy, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { Replies, Silence } from '../../../pipeline/tcp/connection-facts.ts';
import { withCorrectSides } from '../../entities/connection-sides.ts';
import { type CapturedConnection, tcpConnections } from '../../entities/connections.ts';
import { carriesKafka } from '../../entities/kafka-servers.ts';
import { type Model, memoized } from '../../model/model.ts';
import { isServerAtFault, MIN_RESPONSES } from '../brokers/silent-servers.ts';
import { lacksOneDirection } from '../coverage.ts';
import { mayBeOnlyLogin } from './short-connections.ts';

/** A wait is unusual from this many times its connection's median. */
const UNUSUAL_RATIO = 4;
/** A silence in which only one connection waits is usually a JoinGroup. It counts only if the server has at least this many silences. */
const MIN_LONE_SILENCES = 3;
/**
 * This many reply times are enough for a median. The number is a prime so that the step between draws doesn't line up with connections of
 * equal length: 1,000 draws from 1,000 connections with 10 replies each would always take the sixth reply.
 */
const MAX_DRAWN = 1009;

/** The established connections without a readable request, at the addresses where such connections carry most of the bytes. */
export const headerOnlyConnections = memoized((model): ReadonlySet<CapturedConnection> => {
  const byAddress = groupBy(tcpConnections(model), ({ server }) => server.address);
  return new Set([...byAddress.values()].flatMap((connections) => headerOnlyAmong(model, connections)));
});

/** `connections` are all those to one address. */
function headerOnlyAmong(model: Model, connections: NonEmpty<CapturedConnection>): CapturedConnection[] {
  const [{ server }] = connections;
  if (!carriesKafka(model, server)) return [];

  const unreadConnections = connections.filter((each) => isUnread(model, each));
  if (bytesOf(unreadConnections) <= bytesOf(connections) / 2) return [];

  const hasReadableKafka = Boolean(model.capture.record?.connections.kafka);
  if (!hasReadableKafka) return unreadConnections;

  // The capture has readable Kafka traffic too. Unreadable connections are then usually failed logins, health checks or a proxy's copies of
  // readable ones. They count only if the address has undecrypted TLS, and some connection carried more than a login.
  const hidesRequests = undecryptedAddresses(model).has(server.address) && !unreadConnections.every(mayBeOnlyLogin);
  return hidesRequests ? unreadConnections : [];
}

function isUnread(model: Model, connection: CapturedConnection): boolean {
  const hasKafkaRequest = model.network.byStream.has(connection.stream);
  return connection.answer === 'accepted' && !hasKafkaRequest && !lacksOneDirection(model, connection);
}

export function bytesOf(connections: readonly CapturedConnection[]): number {
  return sumOf(connections, ({ clientBytes, serverBytes }) => clientBytes + serverBytes);
}

const undecryptedAddresses = memoized((model) => {
  const undecrypted = [...model.connections.tls.values()].filter(({ facts }) => facts.undecrypted);
  return new Set(undecrypted.map(({ facts }) => withCorrectSides(model, facts).server));
});

/** The statistics of a connection's reply times; null if the server responded too few times for them to be meaningful. */
export function repliesOf({ responses, replies }: CapturedConnection): Replies | null {
  return responses >= MIN_RESPONSES ? replies : null;
}

/** The silences that the usual waits of their connections don't explain. */
export const notableSilences = memoized((model): ReadonlySet<Silence> => {
  const byAddress = groupBy(headerOnlyConnections(model), ({ server }) => server.address);
  return new Set([...byAddress.values()].flatMap((connections) => notableSilencesAmong(model, connections)));
});

function notableSilencesAmong(model: Model, connections: readonly CapturedConnection[]): Silence[] {
  const waits = connections.flatMap((each) => unusualWaits(model, each));
  const waitsBySilence = [...groupBy(waits, ({ id }) => id).values()];
  if (waitsBySilence.length >= MIN_LONE_SILENCES) return waitsBySilence.flat();
  return waitsBySilence.filter((simultaneousWaits) => simultaneousWaits.length > 1).flat();
}

function unusualWaits(model: Model, connection: CapturedConnection): Silence[] {
  const { client, server } = connection;
  const replies = repliesOf(connection);
  if (!replies?.silences.length) return [];

  const unusualMillis = UNUSUAL_RATIO * medianMillis([replies]);
  return replies.silences.filter((each) => each.millis >= unusualMillis && isServerAtFault(model, { client, server, ...each }));
}

/**
 * The median reply time of several connections. Each connection keeps only a sample of its reply times, which must be weighted by its
 * number of replies. So this steps evenly through the replies of all connections, and draws the corresponding sample value at each step.
 *
 * For example, with 10,000 replies on one connection and 90 on another, the step is 10. Replies 5, 15, 25 and so on are drawn, which gives
 * 1,000 values from the first connection's sample and 9 from the second's.
 */
export function medianMillis(repliesByConnection: readonly Replies[]): number {
  const totalReplies = sumOf(repliesByConnection, ({ count }) => count);
  const step = Math.max(1, totalReplies / MAX_DRAWN);

  const drawnMillis: number[] = [];
  let replyIndex = step / 2;
  for (const { count, sampleMillis } of repliesByConnection) {
    for (; replyIndex < count; replyIndex += step) {
      const sampleIndex = Math.floor((replyIndex / count) * sampleMillis.length);
      drawnMillis.push(sampleMillis[sampleIndex] as number);
    }
    // The rest of the last step carries over to the next connection.
    replyIndex -= count;
  }

  const sortedMillis = new Float64Array(drawnMillis).sort();
  return sortedMillis[Math.floor((sortedMillis.length - 1) / 2)] as number;
}
