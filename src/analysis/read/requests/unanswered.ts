import { type Call, isClosed } from '../../../pipeline/kafka/exchange.ts';
import { allowedWaitMillis } from '../../../protocol/decode/allowed-wait.ts';
import { apiFacts, apiKeysOf, PRODUCE, preLoginApis } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { ServerState } from '../../model/brokers/servers.ts';
import type { AllowedWait, Unanswered, WrongId } from '../../model/connections/connections.ts';
import type { Model } from '../../model/model.ts';
import { ACKS_ALL } from '../../model/traffic/traffic.ts';
import type { ConnectionState } from '../connection-state.ts';
import type { ReadExchange } from '../handler.ts';

// Records the requests that got no response, with the facts that may explain why.

/** Passed in place of a request of which only the header is known. */
const NOT_DECODED = null;

/**
 * The APIs whose responses may wait for the in-sync replicas (ISR). A coordinator responds once its log is replicated
 * (`CoordinatorRuntime`, `TransactionStateManager`). A leader responds to DeleteRecords once its followers have deleted the records too
 * (`Partition.lowWatermarkIfLeader`).
 */
const replicatedApis = apiKeysOf(
  'OffsetCommit',
  'TxnOffsetCommit',
  'OffsetFetch',
  'Heartbeat',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
  'LeaveGroup',
  'InitProducerId',
  'AddPartitionsToTxn',
  'AddOffsetsToTxn',
  'EndTxn',
  'WriteTxnMarkers',
  'ShareAcknowledge',
  'Produce',
  'DeleteRecords',
  'DeleteGroups',
  'OffsetDelete',
  'AlterShareGroupOffsets',
  'DeleteShareGroupOffsets',
);

/** Records an unanswered request from its header. If its body can be decoded, {@link completeUnanswered} follows. */
export function noteUnanswered(call: Call, connectionState: ConnectionState, model: Model): void {
  const request = connectionState.requestInfo(model.clients, call, call.first);
  model.servers.ensure(connectionState.server);

  const wrongId = wrongIdOf(call, request);
  if (wrongId !== null) {
    model.connections.wrongIds.push(wrongId);
    return;
  }

  const unanswered = unansweredOf(call, request, connectionState.unanswered, connectionState, model);
  const { isUnsupported, isEndedByClose, apiVersion } = unanswered;
  if (isUnsupported && isEndedByClose) model.requests.unsupported.push({ request, apiVersion, outcome: 'closed' });
  connectionState.unanswered = unanswered;
  model.connections.unanswered.push(unanswered);
}

/** Null unless the server responded, but with a wrong correlation id. */
export function wrongIdOf({ correlationId, wrongResponseId }: Call, request: RequestInfo): WrongId | null {
  return wrongResponseId === undefined ? null : { request, correlationId, responseId: wrongResponseId };
}

/** `previous` is the connection's latest unanswered request since its latest response. */
export function unansweredOf(
  call: Call,
  request: RequestInfo,
  previous: Unanswered | null,
  connectionState: ConnectionState,
  model: Model,
): Unanswered {
  const { apiKey, apiVersion, reason } = call;
  const { lastResponseAt, isUnnegotiated, server } = connectionState;
  const isUnsupported = !isSupportedVersion(call, model.servers.of(server).offer);
  return {
    request,
    apiVersion,
    isEndedByClose: isClosed(reason),
    lastResponseAt,
    isUnsupported,
    isUnnegotiated,
    bytes: call.requestBytes,
    isSentWhole: call.last !== null,
    isMalformed: false,
    allowedWait: allowedWaitOf(apiKey, NOT_DECODED),
    dueAfterMillis: allowedWaitMillis(apiKey, NOT_DECODED),
    isOverdue: false,
    // The oldest unanswered request on the connection, behind which all later ones wait.
    queuedBehind: previous?.queuedBehind ?? previous,
    loginProblem: loginProblem(call, connectionState),
  };
}

/** Adds what only the decoded request shows to the entry that {@link noteUnanswered} has just made. */
export function completeUnanswered(exchange: ReadExchange, unanswered = exchange.connectionState.unanswered): void {
  const { request, decoded } = exchange;
  const isSameRequest = unanswered?.request.sentAt.number === request.sentAt.number;
  if (!isSameRequest) return;

  unanswered.isMalformed = decoded.hadMalformedRequest === true;
  unanswered.allowedWait = allowedWaitOf(request.apiKey, exchange);
  unanswered.dueAfterMillis = decoded.dueAfterMillis ?? unanswered.allowedWait.allowedMillis;
  unanswered.isOverdue = decoded.overdueMillis !== undefined;
}

/** Whether the server's ApiVersions response lists a request's version. If that wasn't captured, any version that we know counts. */
function isSupportedVersion({ apiKey, apiVersion }: Call, offer: ServerState['offer']): boolean {
  if (offer === null) {
    const lastVersion = apiFacts(apiKey)?.lastVersion;
    return lastVersion !== undefined && apiVersion >= 0 && apiVersion <= lastVersion;
  }

  const range = offer.versions.get(apiKey);
  return range !== undefined && apiVersion >= range.min && apiVersion <= range.max;
}

/** What about the connection's SASL login may have kept the broker from responding. */
function loginProblem({ apiKey, first }: Call, connectionState: ConnectionState): Unanswered['loginProblem'] {
  const { login, hasNoLogin, hasServedRequest, usesSasl, knowsLifetime, hasGap } = connectionState;
  if (login !== null && elapsed(login.at, first) >= login.lifetimeMillis) return 'expired';

  const mayListenerRequireLogin = hasNoLogin && !hasServedRequest;
  if (mayListenerRequireLogin && !preLoginApis.has(apiKey)) return 'missing';

  if (hasNoLogin || !hasServedRequest || knowsLifetime) return null;

  // Before SaslAuthenticate version 1, a broker can't tell the client its session's lifetime (KIP-368), so it may expire unnoticed.
  return usesSasl && !hasGap ? 'lifetime-unknown' : 'not-captured';
}

/** What the broker may wait for before it responds. Without the exchange, this is judged by the API alone. */
export function allowedWaitOf(apiKey: number, exchange: ReadExchange | null): AllowedWait {
  const request = exchange?.decoded.request ?? null;
  const isDecodedProduce = apiKey === PRODUCE && request?.error === null;
  const produce = isDecodedProduce ? exchange?.requestOutline : null;
  const needsIsr = produce ? produce.acks === ACKS_ALL : replicatedApis.has(apiKey);
  return { allowedMillis: allowedWaitMillis(apiKey, request), needsIsr };
}
