import { apiKeysOf } from '../../../../protocol/schema/api-keys.ts';
import { configKey } from '../../../../protocol/schema/config-keys.ts';
import { BROKER } from '../../../../protocol/schema/enums.ts';
import { message } from '../../../../wording/message.ts';
import { type Broker, brokerAt, brokerCount, clusterSize } from '../../../entities/brokers/brokers.ts';
import type { Failure } from '../../../entities/failures.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { ROLLING_RESTART } from '../../connections/connection-advice.ts';

import type { Hint } from './hint.ts';

/** For each kind of coordinator: its internal topic, the config with that topic's replication factor, and APIs that only it serves. */
const GROUP_COORDINATOR = {
  topic: '__consumer_offsets',
  factorKey: 'offsets.topic.replication.factor',
  apis: apiKeysOf('Heartbeat', 'ConsumerGroupHeartbeat', 'OffsetCommit'),
} as const;
const TRANSACTION_COORDINATOR = {
  topic: '__transaction_state',
  factorKey: 'transaction.state.log.replication.factor',
  apis: apiKeysOf('EndTxn'),
} as const;
type CoordinatorKind = typeof GROUP_COORDINATOR | typeof TRANSACTION_COORDINATOR;

/** A broker creates the internal topic on demand, which fails while there are too few brokers (`AutoTopicCreationManager`). */
export function coordinatorHint(model: Model, failure: Failure): Hint | null {
  const isForTransactions = failure.details.transactionalId !== null;
  // A request for neither a transaction nor a group is for a share coordinator (KIP-932), which has another internal topic.
  if (!isForTransactions && failure.group === null) return null;

  const coordinator = isForTransactions ? TRANSACTION_COORDINATOR : GROUP_COORDINATOR;
  const { topic, factorKey } = coordinator;
  const background: Hint = {
    sentence: message`a coordinator is the leader of a partition of the internal topic ${topic}`,
    isBackground: true,
    probableCause: false,
    configKeys: [factorKey],
  };
  if (!lacksBrokersForTopic(model, failure, coordinator)) return background;

  const count = brokerCount(model);
  const brokers = say.pluralize(count, 'broker');
  const minIsr = isForTransactions && count === 1 ? ' and transaction.state.log.min.isr=1' : '';
  const restart = count === 1 ? message`restart the broker` : ROLLING_RESTART;
  return {
    ...background,
    probableCause: message`topic ${topic} cannot be created, because ${say.configKey(factorKey)} exceeds the ${brokers} in Metadata`,
    action: message`if the cluster is meant to have only ${brokers}, set ${say.configKey(factorKey)}=${count}${minIsr}, and ${restart}. Otherwise start the missing brokers`,
  };
}

/** Whether the coordinator's internal topic seems not to exist, and its replication factor exceeds the number of brokers. */
function lacksBrokersForTopic(
  model: Model,
  { request: { server }, broker, recoveredAt }: Failure,
  { topic, factorKey, apis }: CoordinatorKind,
): boolean {
  if (model.topics.partitionCount(topic, server) !== null) return false;

  // If a coordinator served any request, the topic exists. But if the errors ended, it may have been created only then.
  const didErrorsPersist = recoveredAt === null;
  if (didErrorsPersist && hasServed(model, broker, apis)) return false;

  const brokerConfigs = model.configs.ofBrokerAt(server);
  const atEndOfCapture = undefined;
  const configuredFactor = brokerConfigs && model.configs.valueAt(brokerConfigs, factorKey, atEndOfCapture, server);
  const replicationFactor = Number(configuredFactor?.value ?? configKey(BROKER, factorKey)?.default);
  return clusterSize(model) !== null && brokerCount(model) < replicationFactor;
}

/** Whether any broker of the same cluster responded to one of these APIs without an error. */
function hasServed(model: Model, { clusterId }: Broker, apis: ReadonlySet<number>): boolean {
  for (const { served } of model.profiles.all()) {
    for (const [server, versionsByApi] of served ?? []) {
      const hasServedApi = [...apis].some((apiKey) => versionsByApi.get(apiKey) !== undefined);
      if (hasServedApi && brokerAt(model, server).clusterId === clusterId) return true;
    }
  }
  return false;
}
