import { measuredNanos } from '../../../contract/time.ts';
import type { PacketTime } from '../../../pipeline/capture/packet.ts';
import { heldApis } from '../../../protocol/decode/allowed-wait.ts';
import type { Decoded } from '../../../protocol/decode/decoded.ts';
import { firstError } from '../../../protocol/decode/first-error.ts';
import { controllerApis } from '../../../protocol/schema/api-keys.ts';
import { isProtocolStep } from '../../../protocol/schema/error-table.ts';
import { isAfter, isBefore } from '../../../request/instants.ts';
import type { Counter } from '../../model/statistics/counter.ts';
import { secondsOf } from '../../model/statistics/series.ts';
import type { ChartActivity } from '../../model/traffic/activity.ts';
import type { Handler, ReadExchange } from '../handler.ts';

/** Collects the time series for the charts of `report`. */
export function activityHandler(activity: ChartActivity): Handler {
  return {
    DescribeConfigs: ({ request }) => countEvent(activity.describesByClientId.ensure(request.client.id), request.sentAt),

    anyApi(exchange) {
      const { request, decoded } = exchange;
      if (activity.start === null || isBefore(request.sentAt, activity.start)) activity.start = request.sentAt;
      if (activity.end === null || isAfter(request.answeredAt, activity.end)) activity.end = request.answeredAt;
      if (decoded.exchange.response === null) return;

      const server = activity.servers.ensure(request.server);
      server.isController ||= controllerApis.has(request.apiKey);
      countEvent(server.responses, request.answeredAt);
      server.latency.add(secondsOf(request.sentAt), latencyWithoutWaitNanos(exchange));

      // A malformed response has a latency, but its values may be wrong.
      if (decoded.response === null) return;
      for (const code of distinctErrorCodes(request.apiKey, decoded.response))
        countEvent(activity.errorsByCode.ensure(code), request.answeredAt);
    },
  };
}

/** A Counter sums records and bytes. An event counts as one record without bytes. */
function countEvent(counter: Counter, at: PacketTime): void {
  const records = 1;
  const bytes = 0;
  counter.add(secondsOf(at), records, bytes);
}

/** The error codes in a response, without those that are a normal step of the protocol. */
function distinctErrorCodes(apiKey: number, response: Decoded): number[] {
  const codes: number[] = [];
  const collectAndContinue = (code: number) => {
    if (!isProtocolStep(apiKey, code) && !codes.includes(code)) codes.push(code);
    return false;
  };
  // `firstError` visits each error code until the callback returns true.
  firstError(response, collectAndContinue);
  return codes;
}

/**
 * The latency without the time for which the broker held this request, or the one ahead of it, on purpose (as for Fetch and JoinGroup).
 * A Fetch with a `maxWaitMs` of 500 that took 520 ms counts as 20 ms.
 *
 * Negative or NaN if waiting can't be told from processing. The latency histogram ignores such values.
 */
function latencyWithoutWaitNanos(exchange: ReadExchange): number {
  const { apiKey, request, response, waited } = exchange.decoded.exchange;
  if (!request?.last || !response?.last) return Number.NaN;

  const wasQueuedBehindHeldRequest = waited && heldApis.has(waited.behind);
  const queuedNanos = wasQueuedBehindHeldRequest ? waited.nanos : 0;
  const latencyNanos = measuredNanos(request.last, response.last) - queuedNanos;
  return heldApis.has(apiKey) ? latencyNanos - maxWaitNanos(exchange) : latencyNanos;
}

/** NaN unless the request has a `maxWaitMs` field, as Fetch does. */
function maxWaitNanos(exchange: ReadExchange): number {
  const maxWaitMs = (exchange as ReadExchange<'Fetch'>).requestBody?.maxWaitMs;
  return maxWaitMs === undefined ? Number.NaN : Math.max(0, maxWaitMs) * 1e6;
}
