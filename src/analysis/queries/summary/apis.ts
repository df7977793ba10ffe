import { groupBy, sumOf } from '../../../base/collections.ts';
import type { ApiRow, SummaryRow } from '../../../contract/rows.ts';
import { apiFacts, apiNames } from '../../../protocol/schema/api-keys.ts';
import { apiNameOf, codeName } from '../../../protocol/schema/enums.ts';
import { errorNames } from '../../../protocol/schema/error-codes.ts';
import type { PacketNames } from '../../../request/instants.ts';
import { countResponses, type FailurePart, failurePartsOf } from '../../entities/failures.ts';
import { requestsPastTimeout } from '../../inference/brokers/waits.ts';
import { bothWays, type NetworkPath } from '../../inference/network/paths.ts';
import { pathsWithUnknownTransit } from '../../inference/network/transit.ts';
import { routineFailures } from '../../inference/requests/routine-failures.ts';
import { THROTTLED } from '../../model/requests/errors.ts';
import { missingResponses } from '../../model/requests/request-counts.ts';
import type { Scope } from '../../scope/scope.ts';
import { chosenPaths } from '../shared/paths.ts';

/** A heuristic: network paths that together carry at most this share of the TCP segments hardly move a median latency. */
const MINOR_SHARE = 0.1;

/** The counts and latencies of each API, in the order of the API keys. */
export function apiRows(scope: Scope): ApiRow[] {
  const overdueRequests = requestsPastTimeout(scope.model).filter((request) => scope.selectsRequest(request));
  const overdueByApi = groupBy(overdueRequests, ({ apiKey }) => apiKey);
  const retriedByApi = groupBy(routinelyRetriedFailures(scope), ({ request }) => request.apiKey);
  // The transit time is the part of a latency that is spent on the network. `brokerMs` includes it, and `atBrokerMs` subtracts its minimum.
  const isTransitKnown = isTransitMostlyKnown(scope);

  const apis = [...scope.filteredCounts.requests.requests.apis].sort(([oneKey], [otherKey]) => oneKey - otherKey);
  return apis.map(([apiKey, counts]) => {
    const { requests, answered, errors, routineErrors, requestBytes, responseBytes, times, throttled } = counts;
    // The responses of an unknown API can't be decoded, so their errors and throttle times are unknown too.
    const isKnownApi = apiNames.has(apiKey);
    return {
      type: 'api',
      ...apiFields(apiKey),
      requests,
      answered,
      errors: isKnownApi ? errors : null,
      requestBytes,
      responseBytes,
      latencyMs: times?.latency.percentiles() ?? null,
      brokerMs: times?.broker.percentiles() ?? null,
      transferMs: times?.transfer.percentiles() ?? null,
      throttled: isKnownApi ? { ...throttled } : null,
      atBrokerMs: isTransitKnown ? (times?.atBroker.percentiles() ?? null) : null,
      routineErrors: isKnownApi ? routineErrors : null,
      ...retriedErrors(retriedByApi.get(apiKey) ?? []),
      ...missingResponses(counts, overdueByApi.get(apiKey)?.length ?? 0),
    };
  });
}

/** The errors that clients retried as part of normal operation. Throttling is stored with the errors, but a row reports it separately. */
function routinelyRetriedFailures({ model, filteredCounts }: Scope): FailurePart[] {
  const failures = failurePartsOf(model, filteredCounts.requests.errors);
  return failures.filter(({ episode, code }) => code !== THROTTLED && routineFailures(model).has(episode));
}

function retriedErrors(failures: readonly FailurePart[]): Pick<ApiRow, 'retriedErrors'> {
  const byCode = groupBy(failures, ({ code }) => code);
  const counts = Array.from(byCode, ([code, occurrences]) => ({
    errorName: codeName(errorNames, code),
    responses: countResponses(occurrences),
  }));
  return counts.length === 0 ? {} : { retriedErrors: counts };
}

/** Whether the time on the network can be told from the time at the broker for nearly all traffic. */
function isTransitMostlyKnown(scope: Scope): boolean {
  const unmeasuredPaths = pathsWithUnknownTransit(scope.model);
  if (unmeasuredPaths.size === 0) return true;

  const countSegments = (paths: readonly NetworkPath[]) => sumOf(paths, (path) => bothWays(path, 'segments'));
  const matchingPaths = chosenPaths(scope);
  const unmeasuredSegments = countSegments(matchingPaths.filter((path) => unmeasuredPaths.has(path)));
  return unmeasuredSegments <= MINOR_SHARE * countSegments(matchingPaths);
}

/** The requests with an unsupported version, and then those with a version that Kafka 4 has removed. */
export function* versionRows(scope: Scope, packets: PacketNames): Generator<SummaryRow> {
  for (const { request, apiVersion, outcome } of scope.model.requests.unsupported.values()) {
    if (!scope.selectsPacketAndItsResource(request.sentAt)) continue;
    const { client, endpoint, apiKey, sentAt } = request;
    yield {
      type: 'unsupported',
      clientId: client.id,
      client: endpoint,
      ...apiFields(apiKey),
      apiVersion,
      ...packets.ref(sentAt),
      outcome,
    };
  }

  for (const { request, apiVersion, requests } of scope.filteredCounts.requests.requests.belowKafka4.values()) {
    const minimum = apiFacts(request.apiKey)?.minimumInKafka4 ?? null;
    yield { type: 'belowKafka4', clientId: request.client.id, ...apiFields(request.apiKey), apiVersion, minimum, requests };
  }
}

function apiFields(apiKey: number): Pick<ApiRow, 'apiKey' | 'apiName'> {
  return { apiKey, apiName: apiNameOf(apiKey) };
}
