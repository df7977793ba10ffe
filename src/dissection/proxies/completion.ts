// Completes an exchange with the request or the response that the capture has only in its copy. If the packet with the response to the
// client is lost, but the capture has the broker's response to the proxy, the user gets one complete exchange on the client's connection.

import type { Call, Exchange, Frame, KafkaConnection, Original } from '../../pipeline/kafka/exchange.ts';
import { recordApis } from '../../protocol/schema/api-keys.ts';

/**
 * What is passed on for one exchange of a connection: its headers (`call`), and its frames (`exchange`). A lone response, whose request is
 * not in the capture, has no call. An API that is neither printed nor analysed has no exchange.
 */
export interface LegOutput {
  readonly call: Call | null;
  readonly exchange: Exchange | null;
}

/** Whether the capture lacks bytes of the request, or of a response that the client may have got. */
export function isIncomplete(output: LegOutput): boolean {
  return lacksWholeRequest(output) || isResponseLost(output);
}

function lacksWholeRequest({ call, exchange }: LegOutput): boolean {
  return call === null || (exchange !== null && exchange.request?.damage !== null);
}

/**
 * Whether the capture lacks all or part of a response that the client may have got. False if the capture shows that the client got no
 * response, or only a part: the copy's response would then hide a real failure.
 */
function isResponseLost({ call }: LegOutput): boolean {
  if (call === null || call.reason === null) return false;
  return call.responseState === 'answered' || call.responseState === 'not-captured' || call.responseState === 'in-flight';
}

export function hasWholeResponse({ call }: LegOutput): boolean {
  return call === null || call.reason === null;
}

/** The exchange on the original's connection, with the more complete request and response of the two. */
export function completed(original: LegOutput, copy: LegOutput): LegOutput {
  const takesRequest = lacksWholeRequest(original) && !lacksWholeRequest(copy);
  const takesResponse = isResponseLost(original) && hasWholeResponse(copy);
  // The copy has no frames yet if it ended before the last byte of its request. The call must agree with the frames, so neither is changed.
  const lacksFrames = original.exchange !== null && copy.exchange === null;
  if ((!takesRequest && !takesResponse) || lacksFrames) return original;

  const exchange = original.exchange && copy.exchange && completedExchange(original.exchange, copy.exchange, takesRequest, takesResponse);
  return { call: completedCall(original, copy, takesResponse), exchange };
}

function completedCall(original: LegOutput, copy: LegOutput, takesResponse: boolean): Call | null {
  if (original.call !== null) return takesResponse ? withResponseOf(original.call, copy) : original.call;
  if (copy.call === null || original.exchange === null) return null;

  // The original is a lone response, so its call is made from the copy's.
  const { connection, correlationId } = original.exchange;
  return withResponseOf({ ...copy.call, connection, correlationId }, original);
}

function withResponseOf(call: Call, answered: LegOutput): Call {
  const frame = answered.exchange?.response;
  const response = frame ? { bytes: 4 + frame.size, first: frame.first, last: frame.last } : (answered.call?.response ?? null);
  return { ...call, response, responseState: 'answered', wrongResponseId: undefined, reason: null };
}

function completedExchange(borrowedOriginal: Exchange, borrowedCopy: Exchange, takesRequest: boolean, takesResponse: boolean): Exchange {
  const original = owned(borrowedOriginal);
  const copy = owned(borrowedCopy);
  const withRequest = takesRequest ? copy : original;
  const { response, responseState, queue, wrongResponseId, reason } = takesResponse ? copy : original;

  return {
    ...withRequest,
    connection: original.connection,
    correlationId: original.correlationId,
    response,
    responseState,
    queue,
    wrongResponseId,
    reason: response === null ? reason : (response.damage ?? withRequest.request?.damage ?? null),
    parts: [...partsOf(original), ...partsOf(copy)],
  };
}

export function markedAsCopy({ call, exchange }: LegOutput, duplicateOf: Original): LegOutput {
  return { call: call && { ...call, duplicateOf }, exchange: exchange && { ...exchange, duplicateOf } };
}

/** Returns a copy as if it had been captured on `connection`, so that it can take the place of an original that the capture lacks. */
export function movedTo(connection: KafkaConnection, { call, exchange }: LegOutput): LegOutput {
  return { call: call && { ...call, connection }, exchange: exchange && { ...exchange, connection, parts: partsOf(exchange) } };
}

function partsOf(exchange: Exchange): readonly Exchange[] {
  return exchange.parts ?? [exchange];
}

/**
 * Returns the exchange in a form that is safe to keep. The bytes of a Produce or Fetch lie in a reused buffer, so they are copied, unless
 * {@link completed} has already copied them.
 */
export function owned(exchange: Exchange): Exchange {
  if (!recordApis.has(exchange.apiKey) || exchange.parts !== undefined) return exchange;

  const ownedFrame = (frame: Frame | null) => frame && { ...frame, bytes: new Uint8Array(frame.bytes) };
  return { ...exchange, request: ownedFrame(exchange.request), response: ownedFrame(exchange.response) };
}
