import { grouped, indexed, type NonEmpty } from '../../../../base/collections.ts';
import { uint16 } from '../../../../base/wire/bytes.ts';
import { API_VERSIONS } from '../../../../protocol/schema/api-keys.ts';
import type { Connection } from '../../../entities/connections.ts';
import { carriesKafka, isTls, peerHost, speaksPlaintextKafka, tcpConnections } from '../../../entities/connections.ts';
import { elapsed, isAfter } from '../../../instants.ts';
import { type Cluster, derived } from '../../../model/cluster.ts';
import { TIMEOUT_MILLIS } from '../../../timings.ts';

/** Fewer connections may have ended for reasons of their own. */
const MIN_REPEATS = 3;
/** A broker that is over the creation rate of an address closes after a second at most (KIP-612). */
const REJECTION_MILLIS = 1500;
/** Of a refused client's connections, the server closes about half first. */
const MIN_DISMISSED_SHARE = 0.2;
const TLS_RECORD_HEAD = 5;
/** With their record heads: an encrypted alert, and a Finished with SHA-256 (RFC 8446, sections 4.4.4 and 5.2). */
const [ALERT_BYTES, FINISHED_BYTES] = [24, 58];
/** Two flights of the handshake, a session ticket, ApiVersions, SaslHandshake and the two rounds of SCRAM. */
export const MAX_LOGIN_RESPONSES = 7;
/** With a certificate chain or a Kerberos ticket. */
const MAX_LOGIN_BYTES = 16 << 10;

/**
 * Why a connection ended within seconds, as far as sizes and times tell. `rejected`: by a server that served older ones of that host.
 * `aborted`: by a client that did not finish the TLS handshake. `dismissed`: by the server, no later than a login would end.
 * `done`: by the client, after responses.
 */
type Ending = 'rejected' | 'aborted' | 'dismissed' | 'done';

const byEnding = derived((cluster) => {
  const all = tcpConnections(cluster).filter(({ server }) => carriesKafka(cluster, server));
  const groups = grouped(all, (each) => [peerHost(each), each.server]).flatMap((ofPath) => {
    let older: Connection | null = null;
    const endings = indexed(ofPath, (connection) => {
      const ending = endingOf(cluster, connection, older);
      if (connection.serverBytes > 0 && outlives(connection, older)) older = connection;
      return ending;
    });
    joinRefused(endings);
    return [...endings].filter(([, group]) => group.length >= MIN_REPEATS);
  });
  return indexed(groups, ([ending]) => ending);
});

/** The connections between each TCP peer and server that repeatedly ended in one way. */
export function shortConnections(cluster: Cluster, ending: Ending): NonEmpty<Connection>[] {
  return (
    byEnding(cluster)
      .get(ending)
      ?.map(([, group]) => group) ?? []
  );
}

function outlives({ ended }: Connection, other: Connection | null): boolean {
  return other === null || (other.ended !== null && (ended === null || isAfter(ended, other.ended)));
}

/**
 * A refused client may be the first to close. Its connections are as long as those that the server closed. Where the server closed only a few
 * of these, it refused none.
 */
function joinRefused(endings: Map<Ending | null, NonEmpty<Connection>>): void {
  const [dismissed, done] = [endings.get('dismissed'), endings.get('done')];
  if (dismissed === undefined || done === undefined || dismissed.length < MIN_REPEATS) return;
  const alike = indexed(done, ({ serverBytes }) => Math.abs(serverBytes - dismissed[0].serverBytes) <= FINISHED_BYTES);
  const [same = [], others] = [alike.get(true), alike.get(false)];
  if (dismissed.length < MIN_DISMISSED_SHARE * (dismissed.length + same.length)) {
    endings.delete('dismissed');
    return;
  }
  endings.set('dismissed', [...dismissed, ...same]);
  if (others === undefined) endings.delete('done');
  else endings.set('done', others);
}

/** `older` is the earlier connection from that peer that the server kept open longest. */
function endingOf(cluster: Cluster, connection: Connection, older: Connection | null): Ending | null {
  const { attempts, answer, first, ended, endedBy, serverBytes, clientBegins, serverBegins } = connection;
  const millis = elapsed(first, ended);
  const isShort = attempts > 0 && answer === 'accepted' && millis < TIMEOUT_MILLIS;
  if (!isShort) return null;
  if (serverBytes === 0)
    return older !== null && isRejected(connection, older) && beginsValidly(cluster, connection, older) ? 'rejected' : null;
  if (cluster.network.byStream.has(connection.stream)) return endedBy === 'client' ? 'done' : null;
  return isTls(clientBegins) && isTls(serverBegins) ? encryptedEnding(connection) : null;
}

function bytesAfterHello({ clientBytes, clientBegins }: Connection): number {
  return clientBytes - TLS_RECORD_HEAD - uint16(clientBegins, 3);
}

/** Whether the client began a TLS handshake, and sent too little to have finished it. */
export function isHandshakeUnfinished(connection: Connection): boolean {
  return isTls(connection.clientBegins) && bytesAfterHello(connection) < FINISHED_BYTES;
}

function encryptedEnding(connection: Connection): Ending | null {
  const { clientBytes, endedBy, firstToAlert, responses } = connection;
  if (isHandshakeUnfinished(connection)) return bytesAfterHello(connection) >= ALERT_BYTES ? 'aborted' : null;
  // The FIN that answers a close_notify may come before that of its sender (RFC 8446, section 6.1).
  const closedBy = endedBy === 'server' ? (firstToAlert ?? endedBy) : endedBy;
  // A health check ends with the handshake.
  if (closedBy === 'client') return responses > 3 ? 'done' : null;
  return closedBy === 'server' && responses <= MAX_LOGIN_RESPONSES && clientBytes < MAX_LOGIN_BYTES ? 'dismissed' : null;
}

function isRejected({ first, ended, endedBy }: Connection, older: Connection): boolean {
  // A server that shuts down closes the older ones next.
  const isOlderKept = older.ended === null || elapsed(ended, older.ended) > (older.endedBy === 'server' ? TIMEOUT_MILLIS : 0);
  return endedBy === 'server' && elapsed(first, ended) < REJECTION_MILLIS && isOlderKept;
}

/** Whether the client gave the server no reason to close. */
function beginsValidly(cluster: Cluster, { clientBegins, clientBytes, server }: Connection, older: Connection): boolean {
  if (clientBytes === 0) return true;
  if (!speaksPlaintextKafka(cluster, server)) return isTls(clientBegins);
  // A broker before 0.10 closes at ApiVersions.
  const acceptsApiVersions = older.attempts === 0 || cluster.servers.states.get(server)?.apis.has(API_VERSIONS) === true;
  return acceptsApiVersions && uint16(clientBegins, 0) === 0 && uint16(clientBegins, 4) === API_VERSIONS;
}

/** The same connections, where no TLS alert between their host and server could be read. */
export function unexplainedTls(cluster: Cluster, ending: Ending): Connection[] {
  const { alerted } = cluster.network;
  return shortConnections(cluster, ending).flatMap((group) => (group.some(({ stream }) => alerted.has(stream)) ? [] : group));
}
