import type { Outline } from '../../protocol/decode/outline.ts';
import { FETCH } from '../../protocol/schema/api-keys.ts';
import type { SettingKey } from '../../wording/profile-settings.ts';
import type { Model } from '../model/model.ts';
import { LISTED_VALUES, type Profile, type ProfiledConnection } from '../model/profiles.ts';
import { type ConnectionTimer, RequestTimeBreakdown } from '../model/time-breakdown.ts';
import { ACKS_ALL } from '../model/traffic.ts';
import { topicOf } from './commits.ts';
import type { ConnectionState } from './connection-state.ts';
import { READ_COMMITTED } from './fetch-positions.ts';
import { type Api, type ExchangeHook, followerIdOf, type Handler, type ReadExchange } from './handler.ts';
import { lifeCycles } from './life-cycles.ts';
import { batchesOf } from './partitions.ts';

/** `FetchMetadata.FINAL_EPOCH`, with which a client closes its fetch session (KIP-227). */
const FINAL_EPOCH = -1;
/**
 * A Fetch that took this share of `fetch.max.wait.ms` counts as having waited in full. Timers aren't exact, and the capture may be taken at
 * the broker.
 */
const WHOLE_WAIT_SHARE = 0.95;

/** Settings by the Java client's config key. A value is null or undefined if the request doesn't have it. */
type Settings = { readonly [Key in SettingKey]?: string | number | null | undefined };

/** Who each client is, the settings that its requests show, and how it spends its time. Must come after `fetches` and `lifeCycles`. */
export const profileDetails = {
  anyApi({ request, decoded, connectionState }, model) {
    const connection = connectionState.profiledOf(request.client);
    if (connection === undefined) return;

    const { profile } = connection;
    const { apiKey } = request;
    profile.requests.set(apiKey, (profile.requests.get(apiKey) ?? 0) + 1);
    if (decoded.response?.hasErrorCode === false) model.profiles.recordServedVersion(connection, request, decoded.exchange.apiVersion);
    recordIdentity(connectionState, connection, model);
  },

  gap({ profiled }) {
    for (const { produces, fetches } of profiled.values()) {
      produces.forgetPreviousResponse();
      fetches.forgetPreviousResponse();
    }
  },

  Metadata: withProfile(({ requestBody }, { profile }, { profiles }) => {
    const asksOnlyForBrokers = requestBody?.topics?.length === 0;
    if (!asksOnlyForBrokers) profile.hasAskedForTopics = true;

    if (!profile.lifeCycle.isPreparing) return;
    for (const { name } of requestBody?.topics?.slice(0, LISTED_VALUES) ?? []) if (name) profiles.recordAskedTopic(profile, name);
  }),

  Produce: withProfile(readProduce),
  Fetch: withProfile(readFetch),

  ShareFetch: withProfile((exchange, connection, model) => {
    const { requestBody } = exchange;
    // A request that only acknowledges records, or closes the session, asks for no bytes (KIP-932).
    if (requestBody === null || requestBody.maxBytes === 0) return;
    recordSettings(model, connection.profile, { 'fetch.min.bytes': requestBody.minBytes, 'fetch.max.wait.ms': requestBody.maxWaitMs });
    addTime(exchange, connection.profile, connection.fetches, requestBody.maxWaitMs);
  }),

  OffsetCommit: withProfile(readCommit),
  TxnOffsetCommit: withProfile(readCommit),

  SaslHandshake: settingsIn(({ mechanism }) => ({ 'sasl.mechanism': mechanism })),
  InitProducerId: settingsIn(({ transactionalId, transactionTimeoutMs }) =>
    transactionalId ? { 'transactional.id': transactionalId, 'transaction.timeout.ms': transactionTimeoutMs } : {},
  ),

  JoinGroup: settingsIn(({ groupId, groupInstanceId, sessionTimeoutMs, rebalanceTimeoutMs, protocolType, protocols }) => ({
    'group.id': groupId,
    'group.instance.id': groupInstanceId,
    'session.timeout.ms': sessionTimeoutMs,
    // Kafka Connect and Schema Registry use the same protocol with other config keys.
    ...(protocolType === 'consumer' && {
      'max.poll.interval.ms': rebalanceTimeoutMs,
      'partition.assignment.strategy': protocols.map(({ name }) => name).join(),
    }),
  })),

  Heartbeat: settingsIn(({ groupId, groupInstanceId }) => ({ 'group.id': groupId, 'group.instance.id': groupInstanceId })),
  ConsumerGroupHeartbeat: settingsIn(({ groupId, instanceId, rebalanceTimeoutMs, serverAssignor }) => ({
    'group.id': groupId,
    'group.protocol': 'consumer',
    'group.instance.id': instanceId,
    // -1 stands for "unchanged" (KIP-848).
    'max.poll.interval.ms': rebalanceTimeoutMs > 0 ? rebalanceTimeoutMs : null,
    'group.remote.assignor': serverAssignor,
  })),
  ShareGroupHeartbeat: settingsIn(({ groupId }) => ({ 'group.id': groupId })),
  StreamsGroupHeartbeat: settingsIn(({ groupId, instanceId }) => ({
    'group.id': groupId,
    'group.protocol': 'streams',
    'group.instance.id': instanceId,
  })),
} satisfies Handler;

/** `lifeCycles` and `profileDetails` as one handler. */
export const profiles: Handler = {
  ...lifeCycles,
  ...profileDetails,
  anyApi(exchange, model) {
    lifeCycles.anyApi(exchange, model);
    profileDetails.anyApi(exchange, model);
  },
  gap(connectionState) {
    lifeCycles.gap(connectionState);
    profileDetails.gap(connectionState);
  },
};

/** Records the principal and the client software of a connection whenever they change. */
function recordIdentity(connectionState: ConnectionState, connection: ProfiledConnection, model: Model): void {
  const { isServed, usesSasl, software } = connectionState;
  // Until the broker has answered a request that needs a login, the client may still log in.
  const isPrincipalCertain = isServed || usesSasl;
  const principal = isPrincipalCertain ? (connectionState.connection.principal ?? null) : null;
  if (principal === connection.principal && software === connection.software) return;

  connection.principal = principal;
  connection.software = software;
  if (usesSasl && principal !== null) connection.profile.hasLoggedIn = true;
  model.profiles.recordIdentity(connection.profile, principal, software);
}

/** Wraps a hook so that it skips the clients that have no profile because the limit was reached. */
function withProfile<Name extends Api>(
  read: (exchange: ReadExchange<Name>, connection: ProfiledConnection, model: Model) => void,
): ExchangeHook<Name> {
  return (exchange, model) => {
    const connection = exchange.connectionState.profiledOf(exchange.request.client);
    if (connection !== undefined) read(exchange, connection, model);
  };
}

/** Makes a hook that records the settings which a request shows. */
function settingsIn<Name extends Api>(
  settingsOf: (requestBody: NonNullable<ReadExchange<Name>['requestBody']>) => Settings,
): ExchangeHook<Name> {
  return withProfile(({ requestBody }, { profile }, model) => {
    if (requestBody) recordSettings(model, profile, settingsOf(requestBody));
  });
}

function recordSettings(model: Model, profile: Profile, settings: Settings): void {
  for (const [key, value] of Object.entries(settings))
    if (value !== null && value !== undefined && value !== '') model.profiles.recordSetting(profile, key as SettingKey, value);
}

function readProduce(exchange: ReadExchange<'Produce'>, connection: ProfiledConnection, model: Model): void {
  const { requestOutline } = exchange;
  if (requestOutline === null || requestOutline.acks === null) return;

  const { profile } = connection;
  const { acks, transactionalId } = requestOutline;
  if (acks !== connection.acks)
    recordSettings(model, profile, { acks: acks === ACKS_ALL ? 'all' : String(acks), 'transactional.id': transactionalId });
  connection.acks = acks;
  addTime(exchange, profile, connection.produces, 0);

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

function readFetch(exchange: ReadExchange<'Fetch'>, connection: ProfiledConnection, model: Model): void {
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

  // The limits are read from a connection's first Fetch, and again from the first that names a partition. These may differ, because a Fetch
  // in a session names only the partitions that changed (KIP-227).
  const isFirstFetch = connection.fetchMinBytes === null;
  const isFirstWithPartition = !connection.hasShownPartition && requestOutline.topics[0]?.partitions[0] !== undefined;
  if (isFirstFetch || isFirstWithPartition) noteFetchLimits(exchange, profile, model);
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

  // The handler `fetches` has already recorded what the response held.
  const fetcher = model.fetchers.of(connectionState.connection.stream);
  const isLatestFetch = fetcher?.latest.request === request;
  const hasRecords = isLatestFetch && fetcher.hasRecords;
  const hasBacklog = isLatestFetch && fetcher.hasBacklog;

  // If more records were available than the response holds, the broker had nothing to wait for.
  const allowedMillis = hasBacklog || minBytes <= 0 ? 0 : maxWaitMs;
  const heldMillis = addTime(exchange, profile, connection.fetches, allowedMillis);
  if (!hasRecords) return;

  profile.firstDelivery ??= request;
  profile.latestDelivery = request;
  const breakdown = timeBreakdownOf(profile, FETCH);
  breakdown.withRecords++;
  const waitedInFull = allowedMillis > 0 && heldMillis >= allowedMillis * WHOLE_WAIT_SHARE;
  if (minBytes > 1 && waitedInFull) breakdown.heldWithRecords++;
}

function noteFetchLimits({ requestBody }: ReadExchange<'Fetch'>, profile: Profile, model: Model): void {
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

/** Adds the times of an exchange to the profile. Returns how many milliseconds the broker held the request; 0 without a response. */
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

function readCommit(
  { requestBody, responseBody }: ReadExchange<'OffsetCommit' | 'TxnOffsetCommit'>,
  { profile }: ProfiledConnection,
  model: Model,
): void {
  if (requestBody === null) return;
  model.profiles.recordSetting(profile, 'group.id', requestBody.groupId);

  const refusedTopics = new Set<string>();
  for (const result of responseBody?.topics ?? []) {
    if (result.partitions.some(({ errorCode }) => errorCode !== 0)) refusedTopics.add(topicOf(result));
  }

  for (const entry of requestBody.topics) {
    const topic = topicOf(entry);
    model.profiles.recordCommit(profile, requestBody.groupId, topic, refusedTopics.has(topic));
  }
}
