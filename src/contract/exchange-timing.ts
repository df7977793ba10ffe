import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { Waited } from '../pipeline/kafka/exchange.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from '../protocol/decode/walk.ts';
import type { ExchangeTiming } from './exchange-detail.ts';
import { millisBetween } from './time.ts';

/** When an exchange's bytes passed, and how long what took. */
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
    brokerMs: without(millisBetween(request.last, responseFirst), exchange.waited),
    responseMs: millisBetween(responseFirst, responseLast),
    latencyMs: millisBetween(request.last, responseLast),
    throttleMs: decoded === null ? null : throttleMillis(decoded),
  };
}

/** What a request waited for its turn isn't the broker's. */
function without(millis: number | null, waited: Waited | null | undefined): number | null {
  return millis === null || !waited ? millis : millis - waited.nanos / 1e6;
}

function throttleMillis(response: NonNullable<DecodedExchange['response']>): number | null {
  const entry = memberEntry(response, bodyEntry(response), 'throttleTimeMs');
  return entry === NO_ENTRY ? null : auxAt(response, entry);
}
