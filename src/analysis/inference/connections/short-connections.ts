import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { uint16 } from '../../../base/wire/bytes.ts';
import { MAX_LOGIN_RESPONSES } from '../../../pipeline/tcp/connection-facts.ts';
import { API_VERSIONS } from '../../../protocol/schema/api-keys.ts';
import { elapsed, isAfter } from '../../../request/instants.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { type Connection, carriesKafka, isTls, peerHost, speaksPlaintextKafka, tcpConnections } from '../../entities/connections.ts';
import { type Model, memoized } from '../../model/model.ts';
import { lacksOneDirection, wouldShowClosing } from '../coverage.ts';
import { isFrequent } from '../episodes.ts';
import { proxyFailures } from './proxy-failures.ts';
import { lacksUsualServerName } from './server-names.ts';

/** Fewer connections may have ended in the same way by coincidence. */
const MIN_REPEATS = 3;
/** When an address exceeds its connection creation rate, the broker closes the connection after a second at most (KIP-612). */
const REJECTION_MILLIS = 1500;
/**
 * The server must have been the first to close in at least this fraction of the connections. When it refuses a login, it is first in about
 * half.
 */
const MIN_DISMISSED_SHARE = 0.2;
const TLS_RECORD_HEADER_BYTES = 5;
/** The sizes of an encrypted alert and of a Finished with SHA-256, including their record headers (RFC 8446, sections 4.4.4 and 5.2). */
const ALERT_BYTES = 24;
const FINISHED_BYTES = 58;
/** The most bytes that a client sends to log in, allowing for a certificate chain or a Kerberos ticket. */
const MAX_LOGIN_BYTES = 16 << 10;

/**
 * Why a connection ended within seconds, as far as sizes and times show:
 *
 * - `rejected`: the server closed it without sending data, but kept older connections of that host open.
 * - `aborted`: the client did not finish the TLS handshake.
 * - `dismissed`: the server closed it after no more data than a login needs.
 * - `done`: the client closed it after getting responses.
 */
type Ending = 'rejected' | 'aborted' | 'dismissed' | 'done';

const byEnding = memoized((model) => {
  const all = tcpConnections(model).filter(({ server }) => carriesKafka(model, server));
  const groups = groupByFields(all, (each) => [peerHost(each), each.server]).flatMap((ofPath) => {
    let older: Connection | null = null;
    const endings = groupBy(ofPath, (connection) => {
      const ending = endingOf(model, connection, older);
      if (connection.serverBytes > 0 && outlives(connection, older)) older = connection;
      return ending;
    });
    mergeRefusedLogins(endings);
    return [...endings].filter(([ending, group]) => ending !== null && isRepeated(group, ofPath));
  });
  return groupBy(groups, ([ending]) => ending);
});

/** The groups of connections, one for each TCP peer and server, that repeatedly ended in this way. */
export function shortConnections(model: Model, ending: Ending): NonEmpty<Connection>[] {
  return (byEnding(model).get(ending) ?? []).map(([, group]) => group);
}

/** A rare ending counts only if all connections of that peer had it, as with an hourly job that can never log in. */
function isRepeated(group: readonly Connection[], ofPath: readonly Connection[]): boolean {
  return group.length >= MIN_REPEATS && (group.length === ofPath.length || isFrequent(group, MIN_REPEATS));
}

function outlives({ ended }: Connection, other: Connection | null): boolean {
  return other === null || (other.ended !== null && (ended === null || isAfter(ended, other.ended)));
}

/**
 * Moves refused logins from `done` to `dismissed`. A refused client may be the first to close; such connections are recognized by having
 * about as many server bytes as those that the server closed. If the server closed only a few of all these, it refused no login.
 */
function mergeRefusedLogins(endings: Map<Ending | null, NonEmpty<Connection>>): void {
  const dismissed = endings.get('dismissed');
  const done = endings.get('done');
  if (dismissed === undefined || done === undefined || dismissed.length < MIN_REPEATS) return;
  const alike = groupBy(done, ({ serverBytes }) => Math.abs(serverBytes - dismissed[0].serverBytes) <= FINISHED_BYTES);
  const same = alike.get(true) ?? [];
  const others = alike.get(false);
  if (dismissed.length < MIN_DISMISSED_SHARE * (dismissed.length + same.length)) {
    endings.delete('dismissed');
    return;
  }
  endings.set('dismissed', [...dismissed, ...same]);
  if (others === undefined) endings.delete('done');
  else endings.set('done', others);
}

/** `older` is the earlier connection of the same peer that the server kept open longest. */
function endingOf(model: Model, connection: Connection, older: Connection | null): Ending | null {
  const { attempts, answer, first, last, ended, outcome, serverBytes, clientFirstBytes, serverFirstBytes } = connection;
  // An export without FINs still shows an aborted handshake. The other endings depend on who closed.
  const millis = elapsed(first, wouldShowClosing(model) ? ended : last);
  const hasStart = attempts > 0 || isTls(clientFirstBytes);
  const isShort = hasStart && answer === 'accepted' && millis < TIMEOUT_MILLIS;
  if (!isShort || proxyFailures(model).has(connection) || lacksOneDirection(model, connection)) return null;
  if (serverBytes === 0)
    return older !== null && isRejected(connection, older) && beginsValidly(model, connection, older) ? 'rejected' : null;
  if (model.network.byStream.has(connection.stream)) return outcome === 'closed-by-client' ? 'done' : null;
  return isTls(clientFirstBytes) && isTls(serverFirstBytes) ? encryptedEnding(connection) : null;
}

export function bytesAfterHello({ clientBytes, clientFirstBytes }: Connection): number {
  return clientBytes - TLS_RECORD_HEADER_BYTES - uint16(clientFirstBytes, 3);
}

/** Whether the client began a TLS handshake, and sent too little to have finished it. */
export function isHandshakeUnfinished(connection: Connection): boolean {
  return isTls(connection.clientFirstBytes) && bytesAfterHello(connection) < FINISHED_BYTES;
}

/** The FIN that answers a close_notify may come before the FIN of the alert's sender (RFC 8446, section 6.1), so the first alert decides. */
export function tlsCloser({ endedBy, firstToAlert }: Connection): Connection['endedBy'] {
  return endedBy === 'server' ? (firstToAlert ?? endedBy) : endedBy;
}

export function mayBeOnlyLogin({ responses, clientBytes }: Connection): boolean {
  return responses <= MAX_LOGIN_RESPONSES && clientBytes < MAX_LOGIN_BYTES;
}

function encryptedEnding(connection: Connection): Ending | null {
  const { responses } = connection;
  if (isHandshakeUnfinished(connection)) return bytesAfterHello(connection) >= ALERT_BYTES ? 'aborted' : null;
  const closedBy = tlsCloser(connection);
  // A health check ends right after the handshake, with fewer responses.
  if (closedBy === 'client') return responses > 3 ? 'done' : null;
  return closedBy === 'server' && mayBeOnlyLogin(connection) ? 'dismissed' : null;
}

function isRejected({ first, ended, outcome }: Connection, older: Connection): boolean {
  // A server that is shutting down closes the older connections soon afterwards.
  const isOlderKept = older.ended === null || elapsed(ended, older.ended) > (older.outcome === 'closed-by-server' ? TIMEOUT_MILLIS : 0);
  return outcome === 'closed-by-server' && elapsed(first, ended) < REJECTION_MILLIS && isOlderKept;
}

/** Whether the client gave the server no reason to close. */
function beginsValidly(model: Model, connection: Connection, older: Connection): boolean {
  const { clientFirstBytes, clientBytes, server } = connection;
  if (clientBytes === 0) return true;
  if (!speaksPlaintextKafka(model, server)) return isTls(clientFirstBytes) && !lacksUsualServerName(model, connection);
  // A broker before Kafka 0.10 closes the connection when it receives ApiVersions.
  const acceptsApiVersions = older.attempts === 0 || model.servers.states.get(server)?.apis.has(API_VERSIONS) === true;
  return acceptsApiVersions && uint16(clientFirstBytes, 0) === 0 && uint16(clientFirstBytes, 4) === API_VERSIONS;
}

/** The connections of {@link shortConnections}, except groups in which a TLS alert could be read. */
export function unexplainedTls(model: Model, ending: Ending): Connection[] {
  const { alerted } = model.network;
  return shortConnections(model, ending).flatMap((group) => (group.some(({ stream }) => alerted.has(stream)) ? [] : group));
}
