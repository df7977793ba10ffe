import { firstError } from '../../../protocol/decode/first-error.ts';
import { mentionsOf, type Result } from '../../../protocol/decode/mentions.ts';
import { partialViewOf } from '../../../protocol/decode/views.ts';
import { NO_ENTRY } from '../../../protocol/decode/walk.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import type { CountingStores } from '../../model/counts.ts';
import { THROTTLED } from '../../model/requests/errors.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import { type AnyRequest, NO_DETAILS } from './error-details.ts';
import { readErrors } from './failures.ts';
import { type BatchesByPartition, producedBatches, resultKey } from './produced-batches.ts';

/**
 * Reads errors, throttles, and the successes that end them, in the responses of all APIs. A "result" is a part of a response that has an
 * error code, such as a partition. A "failure" is the model's entry for an error and its repetitions.
 *
 * `counts` is normally the model itself. An exchange that matches the user's filter is read a second time, with the filter's own stores as
 * `counts`.
 */
export const errors: Handler = {
  anyApi(exchange, model, counts = model) {
    const { request, decoded } = exchange;
    const { response } = decoded;
    if (response === null) return;

    // The field has the same name in all APIs, so the view of any response can read it.
    const throttleMillis = exchange.responseOutline?.throttleTimeMs ?? partialViewOf<'MetadataResponse'>(response).throttleTimeMs ?? 0;
    if (throttleMillis > 0) readThrottle(exchange, throttleMillis, counts);
    else counts.errors.recordUnthrottled(request);

    const hasError = firstError(response) !== NO_ENTRY;
    if (!hasError && !mayShowRecovery(exchange, counts)) return;

    const { results } = mentionsOf(response);
    const failedResults = results.filter(({ code }) => code !== 0);
    const batches = request.apiKey === PRODUCE ? producedBatches(exchange) : null;
    readSuccesses(exchange, results, failedResults, batches, counts);
    if (hasError) readErrors(exchange, response, failedResults, batches, model, counts);
  },
};

/** Whether a response without errors is worth reading, because it may end an earlier failure of its client. */
function mayShowRecovery({ request, decoded }: ReadExchange, counts: CountingStores): boolean {
  if (counts.errors.isFailing(request)) return true;
  // A Produce also matters if it may hold a batch as large as one that was refused for its size, since that size is now accepted.
  return request.apiKey === PRODUCE && counts.errors.mayRepeatSize(request, decoded.exchange.request?.size ?? 0);
}

function readSuccesses(
  { request, requestBody }: ReadExchange,
  results: readonly Result[],
  failedResults: readonly Result[],
  batches: BatchesByPartition | null,
  counts: CountingStores,
): void {
  // A response can have both outcomes for one key, as DescribeLogDirs has for two directories. That is no success.
  const failedKeys = new Set(failedResults.map(resultKey));
  const group = (requestBody as AnyRequest | null)?.groupId ?? null;

  for (const result of results) {
    const { resource, partition } = result;
    const key = resultKey(result);
    if (!failedKeys.has(key))
      counts.errors.recordSuccess(request, { resource, partition, group, batchBytes: batches?.get(key)?.bytes ?? 0 });
  }
}

function readThrottle({ request }: ReadExchange, millis: number, counts: CountingStores): void {
  const { throttled } = counts.requests.ensureApi(request.apiKey);
  throttled.responses++;
  throttled.maxMs = Math.max(throttled.maxMs, millis);

  // A throttle is stored like an error, but concerns no resource or partition.
  const resource = null;
  const partitions: number[] = [];
  const failure = counts.errors.recordError(request, THROTTLED, resource, partitions, NO_DETAILS);
  counts.errors.recordThrottleTime(failure, request, millis);
}
