import { groupBy, lastWhere } from '../../../../base/collections.ts';
import { STALL_MILLIS } from '../../../../pipeline/tcp/connection-facts.ts';
import { API_VERSIONS } from '../../../../protocol/schema/api-keys.ts';
import { elapsed, inOrder } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { EARLY_MILLIS, IDLE_MILLIS } from '../../../../request/timings.ts';
import { type CapturedConnection, connectionOf, peerHost, serverClosedAfter } from '../../../entities/connections.ts';
import { isProxyHeader, isTls } from '../../../entities/first-bytes.ts';
import { outageConnections } from '../../../inference/brokers/outages.ts';
import { mayBeEndedByStop } from '../../../inference/brokers/stops.ts';
import { proxyFailures } from '../../../inference/connections/proxy-failures.ts';
import { shortConnections } from '../../../inference/connections/short-connections.ts';
import { wouldShowResponse } from '../../../inference/coverage.ts';
import { faultBehind } from '../../../inference/network/path-faults.ts';
import { pathKey } from '../../../inference/network/paths.ts';
import type { Unanswered } from '../../../model/connections.ts';
import { type Model, memoized } from '../../../model/model.ts';
import { versionKey } from '../../../model/requests.ts';

/** The default of `socket.request.max.bytes`. */
const MAX_REQUEST_BYTES = 100 * 1024 * 1024;
/** The default of `sasl.server.max.receive.size`. A request up to this size is assumed to be within any broker's size limits. */
const LARGE_REQUEST_BYTES = 512 * 1024;

/** Why a server closed a connection. It is inferred; only the server's log is certain. */
export type CloseReason =
  // The server doesn't offer the version of the request.
  | 'version'
  // Kafka 4 removed the version, and no such request got a response.
  | 'old-version'
  // The server had refused ApiVersions, and the client went on regardless.
  | 'unnegotiated'
  | 'login-missing'
  | 'login-expired'
  | 'too-large'
  // The server never responded to any Kafka request.
  | 'not-kafka'
  | 'idle'
  // The connection began before the capture, which has no response on it.
  | 'stale'
  | 'unknown';

/** A request after which the server closed the connection instead of responding. */
export interface UnansweredClose extends Unanswered {
  readonly why: CloseReason;
  /** The time from the request to the close. */
  readonly afterMillis: number;
}

/** The reasons in which nothing about the request itself made the server close. */
export const NOT_CAUSED_BY_REQUEST: readonly CloseReason[] = ['unknown', 'idle', 'stale'];

/** The closings that are not explained by an outage, a local proxy, a network fault, a connection limit or a protocol mismatch. */
export const closings = memoized((model): UnansweredClose[] =>
  closedRequests(model).flatMap((unanswered) => {
    const connection = connectionOf(model, unanswered.request);
    const why = reportableReason(model, unanswered, connection);
    if (why === null) return [];
    return { ...unanswered, why, afterMillis: elapsed(unanswered.request.sentAt, connection?.ended ?? null) };
  }),
);

const closedRequests = memoized(({ connections }) => connections.unanswered.all().filter(({ isEndedByClose }) => isEndedByClose));

/** Null if the close belongs to another finding, or if the capture doesn't prove that the server withheld its response. */
function reportableReason(model: Model, unanswered: Unanswered, connection: CapturedConnection | undefined): CloseReason | null {
  const { request, apiVersion, isUnsupported } = unanswered;
  if (connection && (outageConnections(model).has(connection) || proxyFailures(model).has(connection))) return null;
  if (isUnsupported && !answeredVersions(model).has(serverVersionKey(request, apiVersion))) return 'version';
  if (connection?.outcome !== 'closed-by-server' || hasOtherExplanation(model, request, connection)) return null;

  const why = whyClosed(model, unanswered, connection);
  if (why === 'unknown' && isQueuedBehindCause(model, unanswered, connection)) return null;

  // The broker may have been shutting down, or the capture may have missed the response. Such a close is reported only if something was
  // wrong with the request itself.
  const isDoubtful = mayBeEndedByStop(model, connection) || !wouldShowResponse(model, request, connection.ended);
  return isDoubtful && NOT_CAUSED_BY_REQUEST.includes(why) ? null : why;
}

/** Whether an earlier pending request of the connection already explains the close. */
function isQueuedBehindCause(model: Model, { behind }: Unanswered, connection: CapturedConnection): boolean {
  if (!behind?.isEndedByClose) return false;

  const earlierReason = reportableReason(model, behind, connection);
  return earlierReason !== null && earlierReason !== 'unknown';
}

function serverVersionKey({ server, apiKey }: Pick<RequestInfo, 'server' | 'apiKey'>, apiVersion: number): string {
  return `${server} ${apiKey} ${apiVersion}`;
}

/**
 * The API versions to which each server responded, if only with UNSUPPORTED_VERSION (error 35, KIP-511). If a server responds to a version
 * elsewhere, that version doesn't explain why it closed a connection.
 */
const answeredVersions = memoized(({ requests, profiles }) => {
  const refused = [...requests.unsupported.values()].filter(({ outcome }) => outcome === 'error-35');
  const keys = new Set(refused.map(({ request, apiVersion }) => serverVersionKey(request, apiVersion)));
  for (const { served } of profiles.all())
    for (const [server, versions] of served ?? [])
      for (const [apiKey, version] of versions) keys.add(serverVersionKey({ server, apiKey }, version));
  return keys;
});

function hasOtherExplanation(model: Model, request: RequestInfo, connection: CapturedConnection): boolean {
  if (isPassedOnByProxy(model, request, connection)) return true;

  const waitMillis = elapsed(request.sentAt, connection.ended);
  const isNetworkFault = waitMillis >= STALL_MILLIS && faultBehind(model, request, connection.ended, waitMillis) !== null;
  const isConnectionLimit = connection.serverBytes === 0 && pathsAtConnectionLimit(model).has(pathKey(connection));
  const isPlaintextToTls = isTls(connection.serverFirstBytes) && !isTls(connection.clientFirstBytes);
  return isNetworkFault || isConnectionLimit || isPlaintextToTls || serverClosedAfter(isProxyHeader, connection);
}

const pathsAtConnectionLimit = memoized((model) => new Set(shortConnections(model, 'rejected').map(([first]) => pathKey(first))));

/** The requests that ended in a close, by the TCP peer that sent them, sorted by time. */
const closedRequestsByHost = memoized((model) =>
  groupBy(inOrder(closedRequests(model).map(({ request }) => request)), ({ endpoint }) => peerHost({ client: endpoint })),
);

/**
 * Whether the server is a proxy that closed the client's connection because a broker had closed the proxy's own connection. That is assumed
 * if the server's host itself sent a request that ended in a close, between the client's request and the end of the client's connection
 * (give or take EARLY_MILLIS). Then only the proxy's request is reported.
 */
function isPassedOnByProxy(model: Model, { sentAt }: RequestInfo, connection: CapturedConnection): boolean {
  const { server, ended } = connection;
  // If the client runs on the server's host, its own request would be mistaken for the proxy's.
  if (peerHost(connection) === server.host) return false;

  const isLongAfterClose = (request: RequestInfo) => elapsed(ended, request.sentAt) > EARLY_MILLIS;
  const isLongBeforeRequest = (request: RequestInfo) => elapsed(request.sentAt, sentAt) > EARLY_MILLIS;

  const proxyRequests = closedRequestsByHost(model).get(server.host) ?? [];
  const proxyRequest = lastWhere(proxyRequests, (request) => !isLongAfterClose(request));
  return proxyRequest !== undefined && !isLongBeforeRequest(proxyRequest);
}

/** The first reason that fits. Those with stronger evidence are tried first. */
function whyClosed(model: Model, unanswered: Unanswered, connection: CapturedConnection): CloseReason {
  const { request, apiVersion, bytes, isSentWhole, answeredAt: lastResponseAt } = unanswered;
  const server = model.servers.of(request.server);
  const isLarge = bytes > LARGE_REQUEST_BYTES;

  // When a SASL session has expired, a broker also drops the pending responses to earlier requests (KIP-368).
  if (endpointsWithExpiredLogin(model).has(request.endpoint)) return 'login-expired';
  if (model.requests.belowKafka4.get(versionKey(request, apiVersion))?.answered === 0) return 'old-version';

  // A broker closes the connection as soon as it has read an excessive size (`NetworkReceive`).
  if (bytes > MAX_REQUEST_BYTES || (isLarge && !isSentWhole)) return 'too-large';

  const areServerVersionsUnknown = server.offer === null;
  if (unanswered.isUnnegotiated && areServerVersionsUnknown && request.apiKey !== API_VERSIONS) return 'unnegotiated';
  if (unanswered.login === 'missing' && !server.servesWithoutLogin) return 'login-missing';

  const isOldestPendingRequest = unanswered.behind === null;
  const workedUntilThisRequest = lastResponseAt !== null && isOldestPendingRequest;
  if (isLarge && workedUntilThisRequest) return 'too-large';

  const beganBeforeCapture = connection.synCount === 0;
  if (beganBeforeCapture && lastResponseAt === null) return 'stale';
  if (connection.serverBytes === 0 && server.apis.size === 0) return 'not-kafka';
  return elapsed(lastResponseAt, request.sentAt) >= IDLE_MILLIS ? 'idle' : 'unknown';
}

const endpointsWithExpiredLogin = memoized((model) => {
  const lateRequests = closedRequests(model).filter(({ login }) => login === 'expired');
  return new Set(lateRequests.map(({ request }) => request.endpoint));
});
