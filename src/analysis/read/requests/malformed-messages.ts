import { int16 } from '../../../base/wire/bytes.ts';
import { mayBeOversized } from '../../../pipeline/kafka/exchange.ts';
import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { isMalformed } from '../../../protocol/decode/malformed.ts';
import { API_VERSIONS } from '../../../protocol/schema/api-keys.ts';
import { UNSUPPORTED_VERSION } from '../../../protocol/schema/error-codes.ts';
import type { MessageSide } from '../../../protocol/schema/schemas.ts';
import { faultPlaceText } from '../../../wording/encoding-notes.ts';
import type { Model } from '../../model/model.ts';
import type { Handler, ReadExchange } from '../handler.ts';

/** In an ApiVersions response of any version, the error code follows the size prefix and the correlation id. */
const ERROR_CODE_OFFSET = 8;

/** The messages that violate their schema or their size prefix. It reads where they do, and none of their values. */
export const malformedMessages: Handler = {
  readsMalformed: true,

  anyApi(exchange, model) {
    if (exchange.decoded.status === 'complete') return;

    recordIfMalformed(exchange, 'request', model);
    recordIfMalformed(exchange, 'response', model);
  },
};

function recordIfMalformed(exchange: ReadExchange, side: MessageSide, model: Model): void {
  const { request, decoded, connectionState } = exchange;
  const fault = faultOf(exchange, side);
  if (fault === null) return;

  const { connection, apiVersion } = decoded.exchange;
  const message = decoded[side];
  if (side === 'response') connectionState.hasMalformedResponse = true;
  model.connections.malformed.push({
    request,
    side,
    apiVersion,
    fault,
    isPadded: message !== null && isPadded(message),
    mayFollowLoss: !connection.fromStart || connectionState.hasGap,
    connectionState,
  });
}

function faultOf(exchange: ReadExchange, side: MessageSide): string | null {
  const message = exchange.decoded[side];
  const frame = exchange.decoded.exchange[side];
  if (frame === null) return side === 'response' && isUnframed(exchange) ? 'does not begin with a valid size prefix and header' : null;

  const isCaptured = frame.damage === null || mayBeOversized(frame.damage);
  if (message === null || !isMalformed(message) || !isCaptured || refusesVersion(message)) return null;
  return faultPlaceText(message);
}

/**
 * Whether the bytes in place of the response are no frame. Only the first such response of a connection counts, since one mistake can hide
 * all later ones. A server that has sent no valid response may not be a broker at all.
 */
function isUnframed({ decoded, connectionState: { hasGap, hasMalformedResponse, lastResponseAt } }: ReadExchange): boolean {
  return decoded.exchange.reason === 'malformed' && lastResponseAt !== null && !hasGap && !hasMalformedResponse;
}

/** A server that doesn't know the version of an ApiVersions request can't respond in it, and clients then need only the error (KIP-511). */
function refusesVersion({ plan, bytes, origin }: Decoded): boolean {
  return plan.apiKey === API_VERSIONS && plan.side === 'response' && int16(bytes, origin + ERROR_CODE_OFFSET) === UNSUPPORTED_VERSION;
}

function isPadded({ bytes, origin, length, trailingBytes }: Decoded): boolean {
  const end = origin + length;
  return trailingBytes > 0 && bytes.subarray(end - trailingBytes, end).every((byte) => byte === 0);
}
