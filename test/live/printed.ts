import type { KnownExchange } from './request-log.ts';

/** The members that kafka-dissect adds to Kafka's JSON to name numeric codes. */
const NAMES = new Set(['resourceTypeName', 'errorName', 'configSourceName', 'sourceName', 'configTypeName']);

/** An exchange record in kafka-dissect's NDJSON output. */
export interface PrintedExchange extends KnownExchange {
  readonly status: string;
  readonly time: string;
  readonly latencyMs: number;
}

/** Reduces a printed exchange to the fields that the broker's request log also has. */
export function knownOf(printed: PrintedExchange): KnownExchange {
  const { client, server, clientId, correlationId, apiVersion, request, response } = printed;
  return {
    client,
    server,
    clientId,
    correlationId,
    apiVersion,
    request: withoutNames(request),
    response: withoutNames(response),
  };
}

function withoutNames(body: unknown): unknown {
  return JSON.parse(JSON.stringify(body, (member, value: unknown) => (NAMES.has(member) ? undefined : value)));
}

/**
 * Returns the capture time of the last packet of a complete exchange, in milliseconds since the epoch. Assumes that the request fits in one
 * packet.
 */
export function lastPacketTimeMs({ time, latencyMs }: PrintedExchange): number {
  const [, seconds, fraction] = /^(.*)\.(\d+)Z$/.exec(time) as unknown as [string, string, string];
  return Date.parse(`${seconds}Z`) + Number(`0.${fraction}`) * 1000 + latencyMs;
}
