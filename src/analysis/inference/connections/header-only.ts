// What TCP headers show of the connections whose requests can't be read, as under TLS without keys. No cause is inferred here: a wait may
// be a long poll, a JoinGroup or replication.

import { groupBy, type NonEmpty, sumOf } from '../../../base/collections.ts';
import type { WaitInSilence } from '../../../pipeline/tcp/connection-facts.ts';
import { carriesKafka } from '../../entities/brokers/kafka-servers.ts';
import { withCorrectSides } from '../../entities/connections/connection-sides.ts';
import { type CapturedConnection, tcpConnections } from '../../entities/connections/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { isServerAtFault } from '../brokers/outages/silent-servers.ts';
import { lacksOneDirection } from '../capture/tcp-coverage.ts';
import { mayBeOnlyLogin } from './opaque-tls.ts';
import { medianMillis, repliesOf } from './reply-times.ts';

/** A wait is unusual from this many times its connection's median. */
const UNUSUAL_RATIO = 4;
const MIN_RECURRING_SILENCES = 3;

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

  // Beside readable Kafka traffic, unreadable connections are usually failed logins, health checks or a proxy's copies of readable ones.
  const hasUndecryptedTls = undecryptedAddresses(model).has(server.address);
  if (!hasUndecryptedTls) return [];
  return unreadConnections.every(mayBeOnlyLogin) ? [] : unreadConnections;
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

/**
 * The silences that the usual waits of their connections don't explain. A silence is a period in which a server sent no data although
 * clients were waiting. Each waiting connection has its own record of the silence, and these records share an id.
 */
export const notableSilences = memoized((model): ReadonlySet<WaitInSilence> => {
  const byAddress = groupBy(headerOnlyConnections(model), ({ server }) => server.address);
  return new Set([...byAddress.values()].flatMap((connections) => notableSilencesAmong(model, connections)));
});

function notableSilencesAmong(model: Model, connections: readonly CapturedConnection[]): WaitInSilence[] {
  const waits = connections.flatMap((each) => unusualWaitsOf(model, each));
  const waitsBySilence = [...groupBy(waits, ({ id }) => id).values()];
  if (waitsBySilence.length >= MIN_RECURRING_SILENCES) return waitsBySilence.flat();

  // An occasional silence counts only if several connections waited in it, because a single wait is usually a JoinGroup.
  return waitsBySilence.filter((simultaneousWaits) => simultaneousWaits.length > 1).flat();
}

function unusualWaitsOf(model: Model, connection: CapturedConnection): WaitInSilence[] {
  const { client, server } = connection;
  const replies = repliesOf(connection);
  if (!replies?.silences.length) return [];

  const unusualMillis = UNUSUAL_RATIO * medianMillis([replies]);
  return replies.silences.filter(
    ({ first, millis }) => millis >= unusualMillis && isServerAtFault(model, { client, server, first, millis }),
  );
}
