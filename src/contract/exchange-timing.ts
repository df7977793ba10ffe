import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import type { Waited } from '../pipeline/kafka/exchange.ts';
import { allowedWaitMillis } from '../protocol/decode/allowed-wait.ts';
import { isMalformed } from '../protocol/decode/malformed.ts';
import { auxAt, bodyEntry, memberEntry, NO_ENTRY } from '../protocol/decode/walk.ts';
import type { ExchangeTiming } from './exchange-detail.ts';
import { measuredMillis, measuredNanos } from './time.ts';

/** A response with this delay or more is late. */
export const LATE_MILLIS = 1000;

/**
 * The delay of a response: its latency, less the wait that its request allowed. A response that was cut short counts until its first
 * packet. Null without a response or its time, and if the allowed wait has no known limit, as in a rebalance.
 */
export function delayMillis({ exchange: { apiKey, request, response }, request: body }: DecodedExchange): number | null {
  if (!request?.last || response === null) return null;
  const nanos = measuredNanos(request.last, response.last ?? response.first) - Math.max(0, allowedWaitMillis(apiKey, body)) * 1e6;
  return Number.isFinite(nanos) ? Math.max(0, nanos) / 1e6 : null;
}

/** The part of the delay that the server caused: without the time behind earlier requests, and the time that the response took to arrive. */
export function serverDelayMillis({ exchange: { apiKey, request, response, waited }, request: body }: DecodedExchange): number {
  return (withoutQueueTime(measuredMillis(request?.last ?? null, response?.first ?? null), waited) ?? 0) - allowedWaitMillis(apiKey, body);
}

export function exchangeTiming({ exchange, response: decoded }: DecodedExchange): ExchangeTiming {
  const { request, response } = exchange;
  const requestFirst = request?.first ?? null;
  const requestLast = request?.last ?? null;
  const responseFirst = response?.first ?? null;
  const responseLast = response?.last ?? null;
  return {
    requestFirst,
    requestLast,
    responseFirst,
    responseLast,
    requestMs: measuredMillis(requestFirst, requestLast),
    brokerMs: withoutQueueTime(measuredMillis(requestLast, responseFirst), exchange.waited),
    responseMs: measuredMillis(responseFirst, responseLast),
    latencyMs: measuredMillis(requestLast, responseLast),
    throttleMs: decoded === null ? null : throttleMillis(decoded),
  };
}

/** Subtracts the time that a request was queued behind others, which is not the broker's processing time. */
function withoutQueueTime(millis: number | null, waited: Waited | null | undefined): number | null {
  return millis === null || !waited ? millis : millis - waited.nanos / 1e6;
}

/** Null if the response has no throttle time, or is malformed. */
export function throttleMillis(response: NonNullable<DecodedExchange['response']>): number | null {
  const entry = memberEntry(response, bodyEntry(response), 'throttleTimeMs');
  return entry === NO_ENTRY || isMalformed(response) ? null : auxAt(response, entry);
}
