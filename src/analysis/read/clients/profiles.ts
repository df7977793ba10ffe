import { INIT_PRODUCER_ID } from '../../../protocol/schema/api-keys.ts';
import type { ProfiledConnection } from '../../model/clients/profile.ts';
import { MAX_LISTED_VALUES } from '../../model/clients/profiles.ts';
import type { Model } from '../../model/model.ts';
import type { ConnectionState } from '../connection-state.ts';
import { topicOf } from '../consumers/commits.ts';
import type { Api, ExchangeHook, Handler, ReadExchange } from '../handler.ts';
import { recordSettings, type Settings } from './client-settings.ts';
import { lifeCycles } from './life-cycles.ts';
import { profileFetch, profileProduce, profileShareFetch } from './profile-traffic.ts';

/** Who each client is, the settings that its requests show, and how it spends its time. Must come after `fetches` and `lifeCycles`. */
export const profileDetails = {
  anyApi({ request, decoded, connectionState }, model) {
    const connection = connectionState.profiledOf(request.client);
    if (connection === undefined) return;

    const { profile } = connection;
    const { apiKey } = request;
    profile.requests.set(apiKey, (profile.requests.get(apiKey) ?? 0) + 1);
    if (decoded.response?.hasErrorCode === false) model.profiles.recordServed(connection, request, decoded.exchange.apiVersion);
    else if (decoded.response) model.profiles.recordRefused(profile, request);
    recordIdentity(connectionState, connection, model);
  },

  // The missing bytes may have held requests, so the time from the previous response to the next request must not be measured.
  gap({ profiled }) {
    for (const { produces, fetches } of profiled.values()) {
      produces.forgetPreviousResponse();
      fetches.forgetPreviousResponse();
    }
  },

  Metadata: withProfile(({ request, requestBody }, { profile }, { profiles, errors }) => {
    const asksOnlyForBrokers = requestBody?.topics?.length === 0;
    if (!asksOnlyForBrokers) profile.lifeCycle.idleRuns.excludeCurrent();
    if (!asksOnlyForBrokers) profile.hasAskedForTopics = true;
    if (requestBody?.topics?.length && requestBody.allowAutoTopicCreation) profile.allowsTopicCreation = true;

    // The topics are recorded only for a client that has not yet begun its actual work, so that no other request names them.
    if (!profile.lifeCycle.isPreparing && !errors.isFailing({ client: request.client, apiKey: INIT_PRODUCER_ID })) return;
    for (const { name } of requestBody?.topics?.slice(0, MAX_LISTED_VALUES) ?? []) if (name) profiles.recordAskedTopic(profile, name);
  }),

  Produce: withProfile(profileProduce),
  Fetch: withProfile(profileFetch),
  ShareFetch: withProfile(profileShareFetch),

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
  const { hasServedRequest, usesSasl, software } = connectionState;
  // Until the broker has answered a request that needs a login, the client may still log in.
  const isPrincipalCertain = hasServedRequest || usesSasl;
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
