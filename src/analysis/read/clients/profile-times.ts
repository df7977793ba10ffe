// Adds to a client's profile how long its Produce and Fetch requests take.

import { NANOS_PER_MILLI } from '../../../contract/time.ts';
import type { Outline } from '../../../protocol/decode/outline.ts';
import { FETCH } from '../../../protocol/schema/api-keys.ts';
import type { Profile, ProfiledConnection } from '../../model/clients/profile.ts';
import { type ConnectionTimer, RequestTimeBreakdown } from '../../model/clients/time-breakdown.ts';
import type { Model } from '../../model/model.ts';
import type { ReadExchange } from '../handler.ts';

/**
 * A Fetch that took this share of `fetch.max.wait.ms`, such as 475 of 500 ms, counts as having waited in full. The broker's timer isn't
 * exact, and in a capture taken at the broker no network delay makes up for a timer that fires early.
 */
const WHOLE_WAIT_SHARE = 0.95;
/** The allowed wait of a request that is no long poll. */
export const NO_WAIT_MILLIS = 0;

/**
 * Adds the times of an exchange to the profile. `allowedWaitMillis` is how long the broker may wait for records. Returns how
 * many milliseconds the broker held the request; 0 without a response.
 */
export function recordExchangeTime(exchange: ReadExchange, profile: Profile, timer: ConnectionTimer, allowedWaitMillis: number): number {
  const { request, decoded, connectionState, requestOutline, responseOutline } = exchange;
  const { response, waited: queueWait } = decoded.exchange;
  const requestEnd = decoded.exchange.request?.last;
  const responseEnd = response?.last;
  const expectsResponse = requestOutline?.acks !== 0;
  if (!requestEnd || (expectsResponse && !responseEnd)) {
    timer.forgetPreviousResponse();
    return 0;
  }

  const { transitTime } = connectionState;
  // Time in the queue behind a Fetch counts as allowed wait, because a broker serves a connection's requests in order.
  const isBehindFetch = queueWait?.behind === FETCH && request.apiKey !== FETCH;
  const queuedMillis = isBehindFetch ? queueWait.nanos / NANOS_PER_MILLI : 0;
  return timer.add(timeBreakdownOf(profile, request.apiKey), request, {
    requestEnd,
    responseStart: response?.first ?? null,
    allowedWaitMillis: allowedWaitMillis + queuedMillis,
    // A tap is a capture point. The network delay has a part between the taps, if there are several, and a part on to the server.
    roundTripMillis: transitTime === null ? 0 : transitTime.betweenTapsMillis + transitTime.toServerMillis,
    throttleMillis: responseOutline?.throttleTimeMs ?? 0,
  });
}

/** Adds the times of a Fetch to the profile, and counts the response if it delivered records. */
export function recordFetchTime(
  exchange: ReadExchange<'Fetch'>,
  { minBytes, maxWaitMs }: Outline,
  connection: ProfiledConnection,
  model: Model,
): void {
  const { request, connectionState } = exchange;
  const { profile } = connection;

  // The handler `fetches` has already recorded what the response held, unless it skipped this exchange as incomplete.
  const fetcher = model.fetchers.of(connectionState.connection.stream);
  const isResponseRecorded = fetcher?.latestRound.request === request;
  const hasRecords = isResponseRecorded && fetcher.hasRecords;
  const hasBacklog = isResponseRecorded && fetcher.hasBacklog;

  // If more records were available than the response holds, the broker had nothing to wait for.
  const allowedWaitMillis = hasBacklog || minBytes <= 0 ? NO_WAIT_MILLIS : maxWaitMs;
  const heldMillis = recordExchangeTime(exchange, profile, connection.fetches, allowedWaitMillis);
  if (!hasRecords) return;

  profile.firstDelivery ??= request;
  profile.latestDelivery = request;
  const breakdown = timeBreakdownOf(profile, FETCH);
  breakdown.withRecords++;
  const waitedInFull = allowedWaitMillis > 0 && heldMillis >= allowedWaitMillis * WHOLE_WAIT_SHARE;
  // The broker held records back because there were fewer than `fetch.min.bytes`. With the default of 1, any record ends the wait.
  if (minBytes > 1 && waitedInFull) breakdown.heldWithRecords++;
}

function timeBreakdownOf({ timeBreakdowns }: Profile, apiKey: number): RequestTimeBreakdown {
  let breakdown = timeBreakdowns.get(apiKey);
  if (breakdown === undefined) {
    breakdown = new RequestTimeBreakdown();
    timeBreakdowns.set(apiKey, breakdown);
  }
  return breakdown;
}
