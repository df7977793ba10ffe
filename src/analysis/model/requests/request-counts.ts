import type { Call } from '../../../pipeline/kafka/exchange.ts';
import { SIZE_PREFIX_BYTES } from '../../../protocol/schema/headers.ts';

/** The byte counts exclude size prefixes. */
export class RequestCounts {
  requests = 0;
  answered = 0;
  requestBytes = 0;
  responseBytes = 0;
}

export function countCall(counts: RequestCounts, { requestBytes, response, responseState }: Call): void {
  counts.requests++;
  counts.requestBytes += requestBytes - SIZE_PREFIX_BYTES;
  if (response === null) return;
  counts.responseBytes += response.bytes - SIZE_PREFIX_BYTES;
  if (responseState === 'answered') counts.answered++;
}

/** For each state of a request without a whole response, the member of {@link ResponseCounts} that counts it. */
const counterOf = {
  'cut-short': 'unanswered',
  unanswered: 'unanswered',
  'not-expected': 'notExpected',
  'in-flight': 'inFlight',
  'not-captured': 'notCaptured',
} as const;

/** Also counts what became of the requests that were not answered. */
export class ResponseCounts extends RequestCounts {
  /** Includes the requests whose response was cut short. */
  unanswered = 0;
  notExpected = 0;
  inFlight = 0;
  notCaptured = 0;

  count(call: Call): void {
    countCall(this, call);
    if (call.responseState !== 'answered') this[counterOf[call.responseState]]++;
  }
}

/**
 * The counts to print. `overdue` is the number of requests that were in flight when the capture ended, but had already waited too long.
 * They are moved from `inFlight` to `unanswered`.
 */
export function missingResponses(
  { unanswered, inFlight, notCaptured }: Pick<ResponseCounts, 'unanswered' | 'inFlight' | 'notCaptured'>,
  overdue: number,
) {
  const overdueInFlight = Math.min(overdue, inFlight);
  return { unanswered: unanswered + overdueInFlight, inFlight: inFlight - overdueInFlight, notCaptured };
}
