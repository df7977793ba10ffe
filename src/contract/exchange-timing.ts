import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { Waited } from '../pipeline/kafka/exchange.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from '../protocol/decode/walk.ts';
import type { ExchangeTiming } from './exchange-detail.ts';
import { millisBetween } from './time.ts';

export function exchangeTiming({ exchange, response: decoded }: DecodedExchange): ExchangeTiming {
  const { request, response } = exchange;
  const responseFirst = response?.first ?? null;
  const responseLast = response?.last ?? null;
  return {
    requestFirst: request.first,
    requestLast: request.last,
    responseFirst,
    responseLast,
    requestMs: millisBetween(request.first, request.last),
    brokerMs: withoutQueueTime(millisBetween(request.last, responseFirst), exchange.waited),
    responseMs: millisBetween(responseFirst, responseLast),
    latencyMs: millisBetween(request.last, responseLast),
    throttleMs: decoded === null ? null : throttleMillis(decoded),
  };
}

/** Subtracts the time that a request was queued behind others, which is not the broker's processing time. */
function withoutQueueTime(millis: number | null, waited: Waited | null | undefined): number | null {
  return millis === null || !waited ? millis : millis - waited.nanos / 1e6;
}

function throttleMillis(response: NonNullable<DecodedExchange['response']>): number | null {
  const entry = memberEntry(response, bodyEntry(response), 'throttleTimeMs');
  return entry === NO_ENTRY ? null : auxAt(response, entry);
}
