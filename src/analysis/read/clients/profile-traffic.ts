// Adds to a client's profile what its Produce, Fetch and ShareFetch requests show: its settings, and how it spends its time.

import type { Outline } from '../../../protocol/decode/outline.ts';
import type { Profile, ProfiledConnection } from '../../model/clients/profile.ts';
import type { Model } from '../../model/model.ts';
import { ACKS_ALL } from '../../model/traffic/traffic.ts';
import { READ_COMMITTED } from '../consumers/fetch-positions.ts';
import { followerIdOf, type ReadExchange } from '../handler.ts';
import { batchesOf } from '../traffic/partitions.ts';
import { recordSettings } from './client-settings.ts';
import { NO_WAIT_MILLIS, recordExchangeTime, recordFetchTime } from './profile-times.ts';

/** `FetchMetadata.FINAL_EPOCH`, with which a client closes its fetch session (KIP-227). */
const FINAL_EPOCH = -1;

export function profileProduce(exchange: ReadExchange<'Produce'>, connection: ProfiledConnection, model: Model): void {
  const { requestOutline } = exchange;
  if (requestOutline === null || requestOutline.acks === null) return;

  const { profile } = connection;
  const { acks, transactionalId } = requestOutline;
  if (acks !== connection.acks)
    recordSettings(model, profile, { acks: acks === ACKS_ALL ? 'all' : String(acks), 'transactional.id': transactionalId });
  connection.acks = acks;
  recordExchangeTime(exchange, profile, connection.produces, NO_WAIT_MILLIS);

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
  profile.oldestMagic = Math.min(magic, profile.oldestMagic ?? magic);
  recordSettings(model, profile, { 'enable.idempotence': String(producerId >= 0) });
}

export function profileShareFetch(exchange: ReadExchange<'ShareFetch'>, connection: ProfiledConnection, model: Model): void {
  const { requestBody } = exchange;
  // A request that only acknowledges records, or closes the session, asks for no bytes (KIP-932).
  if (requestBody === null || requestBody.maxBytes === 0) return;
  recordSettings(model, connection.profile, { 'fetch.min.bytes': requestBody.minBytes, 'fetch.max.wait.ms': requestBody.maxWaitMs });
  recordExchangeTime(exchange, connection.profile, connection.fetches, requestBody.maxWaitMs);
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
