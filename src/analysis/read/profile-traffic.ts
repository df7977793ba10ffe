// Adds to a client's profile what its Produce, Fetch and ShareFetch requests show: its settings, and how it spends its time.

import type { Outline } from '../../protocol/decode/outline.ts';
import { FETCH } from '../../protocol/schema/api-keys.ts';
import type { Model } from '../model/model.ts';
import type { Profile, ProfiledConnection } from '../model/profiles.ts';
import { type ConnectionTimer, RequestTimeBreakdown } from '../model/time-breakdown.ts';
import { ACKS_ALL } from '../model/traffic.ts';
import { recordSettings } from './client-settings.ts';
import { READ_COMMITTED } from './fetch-positions.ts';
import { followerIdOf, type ReadExchange } from './handler.ts';
import { batchesOf } from './partitions.ts';

/** `FetchMetadata.FINAL_EPOCH`, with which a client closes its fetch session (KIP-227). */
const FINAL_EPOCH = -1;
/**
 * A Fetch that took this share of `fetch.max.wait.ms`, such as 475 of 500 ms, counts as having waited in full. The broker's timer isn't
 * exact, and in a capture taken at the broker no network delay makes up for a timer that fires early.
 */
const WHOLE_WAIT_SHARE = 0.95;
/** The allowed wait of a request that is no long poll. */
const NO_WAIT_MILLIS = 0;

export function profileProduce(exchange: ReadExchange<'Produce'>, connection: ProfiledConnection, model: Model): void {
  const { requestOutline } = exchange;
  if (requestOutline === null || requestOutline.acks === null) return;

  const { profile } = connection;
  const { acks, transactionalId } = requestOutline;
  if (acks !== connection.acks)
    recordSettings(model, profile, { acks: acks === ACKS_ALL ? 'all' : String(acks), 'transactional.id': transactionalId });
  connection.acks = acks;
  addTime(exchange, profile, connection.produces, NO_WAIT_MILLIS);

  if (!connection.hasShownBatch) recordBatchSettings(exchange, connection, model);
}

/** Records the record format and idempotence, which the first batch on a connection shows. */
function recordBatchSettings({ decoded, requestOutline }: ReadExchange<'Produce'>, connection: ProfiledConnection, model: Model): void {
  const { profile } = connection;
  const partition = requestOutline?.topics[0]?.partitions[0];
  if (partition === undefined) return;
  const { count, producerId, magic } = batchesOf(decoded, 'request', partition);
  if (count === 0) return;

  connection.hasShownBatch = true;
  profile.magic = Math.min(magic, profile.magic ?? magic);
  recordSettings(model, profile, { 'enable.idempotence': String(producerId >= 0) });
}

export function profileShareFetch(exchange: ReadExchange<'ShareFetch'>, connection: ProfiledConnection, model: Model): void {
  const { requestBody } = exchange;
  // A request that only acknowledges records, or closes the session, asks for no bytes (KIP-932).
  if (requestBody === null || requestBody.maxBytes === 0) return;
  recordSettings(model, connection.profile, { 'fetch.min.bytes': requestBody.minBytes, 'fetch.max.wait.ms': requestBody.maxWaitMs });
  addTime(exchange, connection.profile, connection.fetches, requestBody.maxWaitMs);
}

export function profileFetch(exchange: ReadExchange<'Fetch'>, connection: ProfiledConnection, model: Model): void {
  const { decoded, requestOutline } = exchange;
  if (requestOutline === null || decoded.request?.error) return;
  const isConsumer = !decoded.isOfMetadataLog && followerIdOf(requestOutline) === null;
  if (!isConsumer || onlyClosesSession(requestOutline)) return;

  recordFetchSettings(exchange, requestOutline, connection, model);
  recordFetchTime(exchange, requestOutline, connection, model);
}

/** The Java client closes its fetch session with a request that names no partition. */
function onlyClosesSession({ sessionId, sessionEpoch, topics }: Outline): boolean {
  return sessionId !== 0 && sessionEpoch === FINAL_EPOCH && topics.length === 0;
}

function recordFetchSettings(exchange: ReadExchange<'Fetch'>, requestOutline: Outline, connection: ProfiledConnection, model: Model): void {
  const { profile } = connection;
  const { minBytes, maxWaitMs } = requestOutline;

  // The limits are read from a connection's first Fetch. In a session, that Fetch may name no partition (KIP-227), and so lack
  // `max.partition.fetch.bytes`. The limits are therefore read again from the first Fetch that names a partition.
  const isFirstFetch = connection.fetchMinBytes === null;
  const isFirstWithPartition = !connection.hasShownPartition && requestOutline.topics[0]?.partitions[0] !== undefined;
  if (isFirstFetch || isFirstWithPartition) recordFetchLimits(exchange, profile, model);
  if (isFirstWithPartition) connection.hasShownPartition = true;

  if (minBytes !== connection.fetchMinBytes || maxWaitMs !== connection.fetchMaxWaitMs) {
    recordSettings(model, profile, { 'fetch.min.bytes': minBytes, 'fetch.max.wait.ms': maxWaitMs });
    connection.fetchMinBytes = minBytes;
    connection.fetchMaxWaitMs = maxWaitMs;
  }
}

function recordFetchTime(
  exchange: ReadExchange<'Fetch'>,
  { minBytes, maxWaitMs }: Outline,
  connection: ProfiledConnection,
  model: Model,
): void {
  const { request, connectionState } = exchange;
  const { profile } = connection;

  // The handler `fetches` has already recorded what the response held, unless it skipped this exchange as incomplete.
  const fetcher = model.fetchers.of(connectionState.connection.stream);
  const isLatestFetch = fetcher?.latest.request === request;
  const hasRecords = isLatestFetch && fetcher.hasRecords;
  const hasBacklog = isLatestFetch && fetcher.hasBacklog;

  // If more records were available than the response holds, the broker had nothing to wait for.
  const allowedMillis = hasBacklog || minBytes <= 0 ? NO_WAIT_MILLIS : maxWaitMs;
  const heldMillis = addTime(exchange, profile, connection.fetches, allowedMillis);
  if (!hasRecords) return;

  profile.firstDelivery ??= request;
  profile.latestDelivery = request;
  const breakdown = timeBreakdownOf(profile, FETCH);
  breakdown.withRecords++;
  const waitedInFull = allowedMillis > 0 && heldMillis >= allowedMillis * WHOLE_WAIT_SHARE;
  // The broker held records back because there were fewer than `fetch.min.bytes`. With the default of 1, any record ends the wait.
  if (minBytes > 1 && waitedInFull) breakdown.heldWithRecords++;
}

function recordFetchLimits({ requestBody }: ReadExchange<'Fetch'>, profile: Profile, model: Model): void {
  const { isolationLevel, maxBytes, topics, rackId } = requestBody ?? {};
  recordSettings(model, profile, {
    'isolation.level': isolationLevel === undefined ? null : isolationLevelName(isolationLevel),
    'fetch.max.bytes': maxBytes,
    'max.partition.fetch.bytes': topics?.[0]?.partitions[0]?.partitionMaxBytes,
    'client.rack': rackId,
  });
}

function isolationLevelName(level: number): string {
  return level === READ_COMMITTED ? 'read_committed' : 'read_uncommitted';
}

/**
 * Adds the times of an exchange to the profile. `allowedMillis` is how long the request allows the broker to wait for records. Returns how
 * many milliseconds the broker held the request; 0 without a response.
 */
function addTime(exchange: ReadExchange, profile: Profile, timer: ConnectionTimer, allowedMillis: number): number {
  const { request: requestInfo, decoded, connectionState, requestOutline, responseOutline } = exchange;
  const { request, response, waited } = decoded.exchange;
  const lacksResponse = !response?.last && requestOutline?.acks !== 0;
  if (request.last === null || lacksResponse) {
    timer.forgetPreviousResponse();
    return 0;
  }

  const { transitTime } = connectionState;
  // A broker serves a connection's requests in order, so this one may have waited for a Fetch of the same client.
  const isBehindFetch = waited?.behind === FETCH && requestInfo.apiKey !== FETCH;
  return timer.add(timeBreakdownOf(profile, requestInfo.apiKey), requestInfo, {
    sent: request.last,
    responded: response?.first ?? null,
    allowedMillis: allowedMillis + (isBehindFetch ? waited.nanos / 1e6 : 0),
    // A tap is a capture point. The network delay has a part between the taps, if there are several, and a part on to the server.
    roundTripMillis: transitTime === null ? 0 : transitTime.betweenTapsMillis + transitTime.toServerMillis,
    throttleMillis: responseOutline?.throttleTimeMs ?? 0,
  });
}

function timeBreakdownOf({ timeBreakdowns }: Profile, apiKey: number): RequestTimeBreakdown {
  let breakdown = timeBreakdowns.get(apiKey);
  if (breakdown === undefined) {
    breakdown = new RequestTimeBreakdown();
    timeBreakdowns.set(apiKey, breakdown);
  }
  return breakdown;
}
