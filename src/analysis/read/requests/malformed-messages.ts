import { int16 } from '../../../base/wire/bytes.ts';
import type { Frame, Reason } from '../../../pipeline/kafka/exchange.ts';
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
/** With these, the bytes end where the sender's did. A size prefix that is too large makes the receiver wait until one of them. */
const ENDS_OF_STREAM: readonly Reason[] = ['connection-closed', 'connection-reset', 'capture-ended'];

/** The messages that violate their schema or their size prefix. It reads where they do, and none of their values. */
export const malformedMessages: Handler = {
  readsMalformed: true,

  anyApi(exchange, model) {
    if (exchange.decoded.status === 'complete') return;

    recordIfMalformed(exchange, 'request', model);
    recordIfMalformed(exchange, 'response', model);
  },
};

function recordIfMalformed({ request, decoded, connectionState }: ReadExchange, side: MessageSide, model: Model): void {
  const message = decoded[side];
  const { connection, apiVersion, [side]: frame } = decoded.exchange;
  if (message === null || frame === null || !isMalformed(message) || !isCapturedWhole(frame) || refusesVersion(message)) return;

  model.connections.malformed.push({
    request,
    side,
    apiVersion,
    fault: faultPlaceText(message),
    isPadded: isPadded(message),
    mayFollowLoss: !connection.fromStart || connectionState.hasGap,
    connectionState,
  });
}

function isCapturedWhole({ damage }: Frame): boolean {
  return damage === null || ENDS_OF_STREAM.includes(damage);
}

/** A server that doesn't know the version of an ApiVersions request can't respond in it, and clients then need only the error (KIP-511). */
function refusesVersion({ plan, bytes, origin }: Decoded): boolean {
  return plan.apiKey === API_VERSIONS && plan.side === 'response' && int16(bytes, origin + ERROR_CODE_OFFSET) === UNSUPPORTED_VERSION;
}

function isPadded({ bytes, origin, length, trailingBytes }: Decoded): boolean {
  const end = origin + length;
  return trailingBytes > 0 && bytes.subarray(end - trailingBytes, end).every((byte) => byte === 0);
}
