import { FilterError } from '../errors.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { Status } from '../pipeline/kafka/exchange.ts';
import { isMalformed } from '../protocol/decode/malformed.ts';

/** `overdue` and `malformed` exist only as values of `--status`. An exchange that matches them still has an ordinary `Status`. */
type StatusFilter = Status | 'overdue' | 'malformed';
export const STATUSES: readonly string[] = ['complete', 'partial', 'unanswered', 'overdue', 'malformed'] satisfies readonly StatusFilter[];

/** Parses the value of `--status`. */
export function parseStatuses(asked: string): ReadonlySet<string> {
  const statuses = asked.split(',').map((part) => part.trim());
  for (const status of statuses) {
    if (!STATUSES.includes(status)) throw new FilterError(`--status takes ${STATUSES.join(', ')} or several of them, not ${status}`);
  }
  return new Set(statuses);
}

export function hasStatus(decoded: DecodedExchange, statuses: ReadonlySet<string>): boolean {
  if (statuses.has(decoded.status)) return true;
  if (statuses.has('overdue') && decoded.overdueMillis !== undefined) return true;
  return statuses.has('malformed') && isMalformedExchange(decoded);
}

function isMalformedExchange({ reason, request, response, context, hadMalformedRequest, hadMalformedResponse }: DecodedExchange): boolean {
  // `reason` is also `malformed` if the response could not be found after an invalid size prefix, so that there is no message to test.
  if (reason === 'malformed' || isMalformed(request) || isMalformed(response)) return true;
  if ([request, response].some((message) => message && context?.malformedConsumerData(message))) return true;

  // In `trace`, `withoutMalformed` replaces malformed messages with null before the filter runs, and sets these flags.
  return hadMalformedRequest === true || hadMalformedResponse === true;
}
