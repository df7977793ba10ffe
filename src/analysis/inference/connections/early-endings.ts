import { uint16 } from '../../../base/wire/bytes.ts';
import { API_VERSIONS } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import { TIMEOUT_MILLIS } from '../../../request/timings.ts';
import { speaksPlaintextKafka } from '../../entities/brokers/kafka-servers.ts';
import type { CapturedConnection } from '../../entities/connections/connections.ts';
import { isTls } from '../../entities/connections/first-bytes.ts';
import type { Model } from '../../model/model.ts';
import { lacksOneDirection, wouldShowClosing } from '../capture/tcp-coverage.ts';
import { ALERT_BYTES, bytesAfterHello, isHandshakeUnfinished, mayBeOnlyLogin, tlsCloser } from './opaque-tls.ts';
import { proxyFailures } from './proxy-failures.ts';
import { lacksUsualServerName } from './server-names.ts';

/** When an address exceeds its connection creation rate, the broker closes the connection after a second at most (KIP-612). */
const REJECTION_MILLIS = 1500;
/** A health check ends right after the TLS handshake, with at most this many responses. */
const MAX_HEALTH_CHECK_RESPONSES = 3;

/**
 * Why a connection ended within seconds, as far as sizes and times show:
 *
 * - `rejected`: the server closed it without sending data, but kept older connections of that host open.
 * - `handshake-aborted`: the client did not finish the TLS handshake.
 * - `login-refused`: the server closed it after no more data than a login needs.
 * - `completed`: the client closed it after getting responses.
 */
export type ConnectionEnding = 'rejected' | 'handshake-aborted' | 'login-refused' | 'completed';

/** `longestKept` is the earlier connection of the same peer that the server kept open longest. */
export function endingOf(model: Model, connection: CapturedConnection, longestKept: CapturedConnection | null): ConnectionEnding | null {
  const { stream, outcome, serverBytes, clientFirstBytes, serverFirstBytes } = connection;
  if (!isShort(model, connection) || proxyFailures(model).has(connection) || lacksOneDirection(model, connection)) return null;

  if (serverBytes === 0) return isRejected(model, connection, longestKept) ? 'rejected' : null;

  const hasKafkaRequest = model.network.byStream.has(stream);
  if (hasKafkaRequest) return outcome === 'closed-by-client' ? 'completed' : null;

  return isTls(clientFirstBytes) && isTls(serverFirstBytes) ? encryptedEnding(connection) : null;
}

function isShort(model: Model, { synCount, answer, first, last, ended, clientFirstBytes }: CapturedConnection): boolean {
  const beginsWithTlsHandshake = isTls(clientFirstBytes);
  const isStartCaptured = synCount > 0 || beginsWithTlsHandshake;
  // A capture that was filtered on export may have no FINs. The last packet then stands for the end, which is enough to find aborted
  // handshakes.
  const end = wouldShowClosing(model) ? ended : last;
  return isStartCaptured && answer === 'accepted' && elapsed(first, end) < TIMEOUT_MILLIS;
}

/** Whether the server closed a valid new connection at once while it kept the `older` one open, as it does at a connection limit. */
function isRejected(model: Model, connection: CapturedConnection, older: CapturedConnection | null): boolean {
  if (older === null) return false;

  const { first, ended, outcome } = connection;
  const isClosedAtOnce = outcome === 'closed-by-server' && elapsed(first, ended) < REJECTION_MILLIS;

  return isClosedAtOnce && isKeptOpenAfter(older, connection) && beginsValidly(model, connection, older);
}

function isKeptOpenAfter(older: CapturedConnection, closed: CapturedConnection): boolean {
  if (older.ended === null) return true;

  const outlivedByMillis = elapsed(closed.ended, older.ended);
  // A server that is shutting down also closes new connections, but closes the older ones soon afterwards.
  if (older.outcome === 'closed-by-server') return outlivedByMillis > TIMEOUT_MILLIS;
  return outlivedByMillis > 0;
}

/** Whether the client gave the server no reason to close. */
function beginsValidly(model: Model, connection: CapturedConnection, older: CapturedConnection): boolean {
  const { clientFirstBytes, clientBytes, server } = connection;
  if (clientBytes === 0) return true;
  if (!speaksPlaintextKafka(model, server)) return isTls(clientFirstBytes) && !lacksUsualServerName(model, connection);
  if (!isApiVersionsRequest(clientFirstBytes)) return false;

  // ApiVersions is valid only if the broker supports it. A broker before Kafka 0.10 closes the connection on that request.
  const hasAnsweredApiVersions = model.servers.states.get(server)?.apis.has(API_VERSIONS) === true;
  const mayHaveAnsweredBeforeCapture = older.synCount === 0;
  return hasAnsweredApiVersions || mayHaveAnsweredBeforeCapture;
}

/** A request begins with its size in four bytes, of which the upper two are zero for a small one. The API key follows. */
function isApiVersionsRequest(bytes: Uint8Array): boolean {
  return uint16(bytes, 0) === 0 && uint16(bytes, 4) === API_VERSIONS;
}

function encryptedEnding(connection: CapturedConnection): ConnectionEnding | null {
  if (isHandshakeUnfinished(connection)) {
    // A client that aborts a handshake sends an alert. If the alert is encrypted, only its size shows.
    const mayHaveSentAlert = bytesAfterHello(connection) >= ALERT_BYTES;
    return mayHaveSentAlert ? 'handshake-aborted' : null;
  }

  const closedBy = tlsCloser(connection);
  if (closedBy === 'client' && connection.responses > MAX_HEALTH_CHECK_RESPONSES) return 'completed';
  if (closedBy === 'server' && mayBeOnlyLogin(connection)) return 'login-refused';
  return null;
}
