import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import { isMalformed } from '../protocol/decode/malformed.ts';

/** Why the lack of a response shows no fault of the server; null if it may, or if there is a response. */
export function benignCause({ exchange: { responseState }, overdueMillis }: DecodedExchange) {
  if (responseState === 'in-flight') return overdueMillis === undefined ? 'inFlight' : null;
  if (responseState === 'not-captured') return 'notCaptured';
  return responseState === 'not-expected' ? 'notExpected' : null;
}

/** Whether a response was due, and the capture shows that none came. */
export function isUnanswered(decoded: DecodedExchange): boolean {
  return decoded.exchange.response === null && benignCause(decoded) === null;
}

/** Whether an exchange lacks something, other than a response that wasn't expected or wasn't due yet. */
export function isDefective(decoded: DecodedExchange): boolean {
  const cause = benignCause(decoded);
  return decoded.reason !== null && cause !== 'inFlight' && cause !== 'notExpected';
}

/** The exchange with null for each malformed message, for code that draws conclusions. The same object if it has none. */
export function withoutMalformed(decoded: DecodedExchange): DecodedExchange {
  const request = isMalformed(decoded.request) ? null : decoded.request;
  const response = isMalformed(decoded.response) ? null : decoded.response;
  if (request === decoded.request && response === decoded.response) return decoded;

  return {
    ...decoded,
    request,
    response,
    hadMalformedRequest: request !== decoded.request,
    hadMalformedResponse: response !== decoded.response,
  };
}
