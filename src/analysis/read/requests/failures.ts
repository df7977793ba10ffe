// A "result" is a part of a response that has an error code, such as a partition. Its `struct` is its position in the response.
// A "failure" is the model's entry for an error and its repetitions.

import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import type { Decoded } from '../../../protocol/decode/decoded.ts';
import type { Result } from '../../../protocol/decode/mentions.ts';
import { bodyEntry } from '../../../protocol/decode/walk.ts';
import { DESCRIBE_CONFIGS, PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { effectiveErrorCode, isRefusedDuringDeletion } from '../../../protocol/schema/effective-error.ts';
import { errorCodesOf, UNSUPPORTED_VERSION } from '../../../protocol/schema/error-codes.ts';
import { isProtocolStep } from '../../../protocol/schema/error-table.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { CountingStores } from '../../model/counts.ts';
import type { Model } from '../../model/model.ts';
import type { ErrorDetails, StoredFailure } from '../../model/requests/stored-failure.ts';
import { countsForModel } from '../counts-for-model.ts';
import type { ReadExchange } from '../handler.ts';
import { brokerMessageOf, errorDetailsOf } from './error-details.ts';
import { type BatchesByPartition, resultKey } from './produced-batches.ts';

const redirects = errorCodesOf('NOT_LEADER_OR_FOLLOWER', 'FENCED_LEADER_EPOCH', 'NOT_COORDINATOR');

/** `counts` is the model, or the stores of the user's filter when the exchange is read again for that. */
export function readErrors(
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
  if (failedResults.every((result) => isNormalStep(apiKey, response, result))) statistics.routineErrors++;

  // Only its first failure counts the response, so that a sum over all failures gives the number of failed responses.
  let isFirstFailure = true;
  for (const [code, resultsWithCode] of groupBy(failedResults, (result) => result.code)) {
    const isTopLevel = resultsWithCode[0].struct === bodyEntry(response);
    if (redirects.has(code) && countsForModel(counts, model)) model.servers.recordRedirect(request);
    if (code === UNSUPPORTED_VERSION && isTopLevel)
      counts.requests.unsupported.push({ request, apiVersion: decoded.exchange.apiVersion, outcome: 'error-35' });

    // Outside DescribeConfigs, a normal step of the protocol, such as MEMBER_ID_REQUIRED, is no failure.
    const refusedResults = resultsWithCode.filter((result) => apiKey === DESCRIBE_CONFIGS || !isNormalStep(apiKey, response, result));
    if (refusedResults.length === 0) continue;

    const details = errorDetailsOf(exchange, response, code, isTopLevel);
    for (const resultsOfFailure of groupByFields(refusedResults, (result) => failureKey(apiKey, response, result))) {
      const failure = recordFailure(request, response, resultsOfFailure, details, counts);
      if (isFirstFailure) failure.responsesAsFirstFailure++;
      isFirstFailure = false;
      if (batches !== null) countRefusedBatches(failure, resultsOfFailure, batches, counts);
    }
  }
}

function isNormalStep(apiKey: number, response: Decoded, { code, struct }: Result): boolean {
  return isProtocolStep(apiKey, code) && !isRefusedDuringDeletion(code, brokerMessageOf(response, struct));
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
    const batch = batches.get(resultKey(result));
    if (batch !== undefined) counts.errors.recordRefusedBatch(failure, batch);
  }
}

/** Results with the same error code are one failure if their keys are equal as JSON. Usually, that makes one failure per resource. */
function failureKey(apiKey: number, response: Decoded, { code, resource, struct }: Result): unknown {
  // Results of DescribeConfigs are never merged, so the key is the result's position.
  if (apiKey === DESCRIBE_CONFIGS) return struct;
  // In Produce, one code can have several causes, which only the broker's message tells apart.
  if (apiKey === PRODUCE) return [resource, effectiveErrorCode(code, brokerMessageOf(response, struct))];
  return resource;
}
