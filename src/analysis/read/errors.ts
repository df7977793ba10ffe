import { groupBy, groupByFields, type NonEmpty } from '../../base/collections.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { firstError } from '../../protocol/decode/first-error.ts';
import { mentionsOf, type Result } from '../../protocol/decode/mentions.ts';
import type { Batches } from '../../protocol/decode/records/batch-headers.ts';
import { partialViewOf } from '../../protocol/decode/views.ts';
import { bodyEntry, NO_ENTRY } from '../../protocol/decode/walk.ts';
import { DESCRIBE_CONFIGS, PRODUCE } from '../../protocol/schema/api-keys.ts';
import { effectiveErrorCode } from '../../protocol/schema/effective-error.ts';
import { errorCodesOf, UNSUPPORTED_VERSION } from '../../protocol/schema/error-codes.ts';
import { isProtocolStep } from '../../protocol/schema/error-table.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { CountingStores } from '../model/counts.ts';
import { THROTTLED } from '../model/errors.ts';
import type { Model } from '../model/model.ts';
import type { ErrorDetails, StoredFailure } from '../model/stored-failure.ts';
import { type AnyRequest, brokerMessageOf, errorDetailsOf, NO_DETAILS } from './error-details.ts';
import type { Handler, ReadExchange } from './handler.ts';
import { batchesOf } from './partitions.ts';

const redirects = errorCodesOf('NOT_LEADER_OR_FOLLOWER', 'FENCED_LEADER_EPOCH', 'NOT_COORDINATOR');

/** The batches of a Produce request, by {@link keyOf} their partition. */
type BatchesByPartition = ReadonlyMap<string, Batches>;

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
  return request.apiKey === PRODUCE && counts.errors.mayRepeatSize(request, decoded.exchange.request.size);
}

function readSuccesses(
  { request, requestBody }: ReadExchange,
  results: readonly Result[],
  failedResults: readonly Result[],
  batches: BatchesByPartition | null,
  counts: CountingStores,
): void {
  // A response can have both outcomes for one key, as DescribeLogDirs has for two directories. That is no success.
  const failedKeys = new Set(failedResults.map(keyOf));
  const group = (requestBody as AnyRequest | null)?.groupId ?? null;

  for (const result of results) {
    const { resource, partition } = result;
    const key = keyOf(result);
    if (!failedKeys.has(key))
      counts.errors.recordSuccess(request, { resource, partition, group, batchBytes: batches?.get(key)?.bytes ?? 0 });
  }
}

function keyOf({ partition, resource }: Result): string {
  return `${partition} ${resource?.name}`;
}

function readThrottle({ request }: ReadExchange, millis: number, counts: CountingStores): void {
  const { throttled } = counts.requests.ensureApi(request.apiKey);
  throttled.responses++;
  throttled.maxMs = Math.max(throttled.maxMs, millis);

  // A throttle is stored like an error, but concerns no resource or partition.
  const resource = null;
  const partitions: number[] = [];
  const failure = counts.errors.recordError(request, THROTTLED, resource, partitions, NO_DETAILS);
  failure.longestThrottleMillis = Math.max(failure.longestThrottleMillis, millis);
}

function readErrors(
  exchange: ReadExchange,
  response: Decoded,
  failedResults: readonly Result[],
  batches: BatchesByPartition | null,
  model: Model,
  counts: CountingStores,
): void {
  const { request, decoded } = exchange;
  const { apiKey } = request;
  const statistics = counts.requests.ensureApi(apiKey);
  statistics.errors++;
  if (failedResults.every(({ code }) => isProtocolStep(apiKey, code))) statistics.routineErrors++;

  // With a filter, an exchange is read a second time for the filter's own counts. Only the first pass may write to the model.
  const isFirstPass = counts === model;
  let isFirstFailure = true;
  for (const [code, resultsWithCode] of groupBy(failedResults, (result) => result.code)) {
    // `struct` is the position of a result in the response. The result of a top-level error is the body itself.
    const isTopLevel = resultsWithCode[0].struct === bodyEntry(response);
    if (redirects.has(code) && isFirstPass) model.servers.recordRedirect(request);
    if (code === UNSUPPORTED_VERSION && isTopLevel)
      counts.requests.unsupported.push({ request, apiVersion: decoded.exchange.apiVersion, outcome: 'error-35' });

    // An error that is a normal step of the protocol, such as MEMBER_ID_REQUIRED, is no failure. Only for DescribeConfigs is every error
    // code recorded.
    if (isProtocolStep(apiKey, code) && apiKey !== DESCRIBE_CONFIGS) continue;

    const details = errorDetailsOf(exchange, response, code, isTopLevel);
    for (const resultsOfFailure of groupByFields(resultsWithCode, (result) => failureKey(apiKey, response, result))) {
      const failure = recordFailure(request, response, resultsOfFailure, details, counts);
      // Only one failure counts this response, so that a sum over failures gives the number of failed responses.
      if (isFirstFailure) failure.firstInResponses++;
      isFirstFailure = false;
      if (batches !== null) countRefusedBatches(failure, resultsOfFailure, batches, counts);
    }
  }
}

function recordFailure(
  request: RequestInfo,
  response: Decoded,
  results: NonEmpty<Result>,
  details: ErrorDetails,
  counts: CountingStores,
): StoredFailure {
  const { code, resource, struct } = results[0];
  const message = brokerMessageOf(response, struct);
  const partitions = results.map(({ partition }) => partition);
  return counts.errors.recordError(request, code, resource, partitions, message === null ? details : { ...details, message });
}

function countRefusedBatches(
  failure: StoredFailure,
  results: readonly Result[],
  batches: BatchesByPartition,
  counts: CountingStores,
): void {
  for (const result of results) {
    const batch = batches.get(keyOf(result));
    if (batch !== undefined) counts.errors.recordRefusedBatch(failure, batch);
  }
}

/** The results of a response that have the same code and the same key are one failure. */
function failureKey(apiKey: number, response: Decoded, { code, resource, struct }: Result): unknown {
  // `struct` is the result's position in the response, so each result of DescribeConfigs is a failure of its own.
  if (apiKey === DESCRIBE_CONFIGS) return struct;
  // In Produce, one code can have several causes, which only the broker's message tells apart.
  if (apiKey === PRODUCE) return [resource, effectiveErrorCode(code, brokerMessageOf(response, struct))];
  return resource;
}

function producedBatches({ requestOutline, decoded }: ReadExchange): BatchesByPartition {
  const batches = new Map<string, Batches>();
  for (const { topic, partitions } of requestOutline?.topics ?? []) {
    for (const outline of partitions) batches.set(`${outline.partition} ${topic}`, batchesOf(decoded, 'request', outline));
  }
  return batches;
}
