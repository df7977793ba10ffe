import { copyPosition, isLater, sourceOf } from '../../../pipeline/capture/packet.ts';
import { type Call, type Frame, wasLeftWaiting } from '../../../pipeline/kafka/exchange.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../request/instants.ts';
import { QUICK_MILLIS } from '../../model/connections/connections.ts';
import type { Model } from '../../model/model.ts';
import { PathMeter } from '../../model/network.ts';
import type { ConnectionState } from '../connection-state.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import { noteIfLate } from '../requests/late-responses.ts';
import { completeUnanswered, noteUnanswered } from '../requests/unanswered.ts';

/** A heuristic: a smaller response is assumed to be within any client's size limit, so it can't explain why a client disconnects. */
const LARGE_BYTES = 2048;
const LISTED_TOPICS = 4;

/** Responses that are late, missing or out of order, and connections that don't speak Kafka. */
export const connections: Handler = {
  gap: openHole,

  requestFinished(call, connectionState, model) {
    extendCaptureSpan(call, model);
    if (call.reason === 'no-server-packets') openHole(connectionState, model);

    const { connection, apiKey, response, responseState } = call;
    if (response !== null) {
      connectionState.lastResponseAt = response.last ?? response.first;
      connectionState.unanswered = null;
      const server = model.servers.recordResponse(connectionState.server, apiKey, response.first);
      server.isPlaintext ||= connection.tls === undefined;
      server.isOnCapturingHost ||= connection.isInbound ?? server.isOnCapturingHost;
      server.servesWithoutLogin ||= connectionState.hasServedRequest && connectionState.hasNoLogin;
      server.ignoresCertificates ||= connection.tls === undefined || connection.asksNoCertificate === true;
    } else if (wasLeftWaiting(responseState)) {
      noteUnanswered(call, connectionState, model);
    } else if (responseState === 'not-captured') {
      // The server may well have responded, so only its existence is recorded.
      model.servers.ensure(connectionState.server);
    }
  },

  anyApi(exchange, model) {
    const { response } = exchange.decoded.exchange;
    if (response === null) {
      completeUnanswered(exchange);
      return;
    }

    closeHoleIfIntact(exchange, response);
    checkResponseOrder(exchange, model);
    if (response.size >= LARGE_BYTES) noteLargeResponse(exchange, response, model);
    linkResponseToRequest(exchange, response, model);
    noteIfLate(exchange, response, model);
  },

  // With acks=0, a broker reports an error only by closing the connection, so the latest such request may explain a close.
  Produce({ request, requestOutline, connectionState, decoded }, model) {
    if (requestOutline?.acks !== 0) return;

    const topics = requestOutline.topics.slice(0, LISTED_TOPICS).map(({ topic }) => topic);
    const bytes = decoded.exchange.request?.size ?? 0;
    const { unacknowledgedProduces, largestUnacknowledgedBytes } = connectionState;
    model.connections.closeTriggers.set(connectionState.connection.stream, {
      kind: 'acks-0',
      request,
      topics,
      bytes,
      earlierCount: unacknowledgedProduces,
      largestEarlierBytes: largestUnacknowledgedBytes,
    });
    connectionState.unacknowledgedProduces++;
    connectionState.largestUnacknowledgedBytes = Math.max(largestUnacknowledgedBytes, bytes);
  },

  // Connects the model to the TCP analysis, which measures each connection from its packet headers.
  watchConnections(watched, model, isInTimeRange) {
    model.connections.watched = watched;
    watched.openMeter = () => new PathMeter(model.network.resolution);
    // TCP headers are used to measure response times only where no Kafka request could be read.
    const hasKafkaRequests = (stream: number) => model.network.byStream.has(stream);
    watched.timesReply = (stream, at) => !hasKafkaRequests(stream) && isInTimeRange(at);
  },

  notKafka({ client, server }, protocol, at, model, mistake) {
    model.connections.foreign.push({ client, server, protocol, at: copyPosition(at), mistake });
  },

  tls(facts, model) {
    model.connections.recordTlsConnection(facts);
  },
};

/**
 * Begins a hole: a period in which the capture may lack exchanges of a connection. The hole starts at the connection's last response, or
 * else at its opening, and lasts until the next intact exchange.
 */
function openHole(connectionState: ConnectionState, { connections: { holes } }: Model): void {
  connectionState.hole ??= holes.open(
    connectionState.connection.client,
    connectionState.server,
    connectionState.lastResponseAt ?? connectionState.connection.opened ?? null,
  );
}

function closeHoleIfIntact({ decoded, connectionState }: ReadExchange, response: Frame): void {
  const isIntact = decoded.exchange.reason === null && !decoded.response?.error;
  if (connectionState.hole === null || !isIntact) return;

  connectionState.hole.to = response.first;
  connectionState.hole = null;
}

/** Keeps the first and the latest request of each source, such as a file. */
function extendCaptureSpan({ first: packet }: Call, model: Model): void {
  const spans = model.connections.captureSpans;
  const span = spans[sourceOf(packet)];
  if (span === undefined) spans[sourceOf(packet)] = { first: packet, last: packet };
  else if (isLater(packet, span.last)) span.last = packet;
}

/** Records a request that was answered after a later one. */
function checkResponseOrder({ request, decoded, connectionState }: ReadExchange, model: Model): void {
  const { correlationId, request: frame } = decoded.exchange;
  if (frame === null) return;

  const { streamOffset } = frame;
  // Both offsets are positions in the client's TCP stream.
  const wasOvertaken = streamOffset < connectionState.lastAnsweredRequestOffset && !connectionState.hasGap;
  if (wasOvertaken) model.connections.overtaken.push({ request, correlationId });
  connectionState.lastAnsweredRequestOffset = streamOffset;
}

/** A client may close its connection because a response is too large for it. */
function noteLargeResponse(exchange: ReadExchange, response: Frame, model: Model): void {
  const { request, decoded } = exchange;
  const requestFields = (exchange.requestOutline ?? exchange.requestBody) as { maxBytes?: number | null } | null;
  model.connections.closeTriggers.set(decoded.exchange.connection.stream, {
    kind: 'large-response',
    request,
    at: response.first,
    bytes: response.size,
    maxBytes: requestFields?.maxBytes ?? null,
    isCut: request.responseState === 'cut-short',
  });
}

/** Maps a slow response's packets to its request, so that a finding that begins at the response can suggest a `--since` with both. */
function linkResponseToRequest({ request, decoded }: ReadExchange, response: Frame, model: Model): void {
  // Successful Produce responses are left out: a pipelining producer has many slow ones, and no finding begins at one.
  if (request.apiKey === PRODUCE && !decoded.response?.hasErrorCode) return;
  const tookNoticeableTime = elapsed(request.sentAt, request.answeredAt) > QUICK_MILLIS;
  if (!tookNoticeableTime) return;

  const { requestOfSlowResponse } = model.connections;
  requestOfSlowResponse.set(request.answeredAt, request.sentAt);
  if (response.first !== request.answeredAt) requestOfSlowResponse.set(response.first, request.sentAt);
}
