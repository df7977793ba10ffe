import { apiKeysOf, DESCRIBE_CONFIGS, preLoginApis } from '../../protocol/schema/api-keys.ts';
import { configWriteApis } from '../totals/config-writes.ts';

/** A Kafka proxy puts its own addresses into the responses of these. */
export const addressApis = apiKeysOf('Metadata', 'FindCoordinator', 'DescribeCluster');

/** A Kafka proxy may send or answer these by itself, so one without a counterpart says nothing about its connection. */
export const proxyApis: ReadonlySet<number> = new Set([...preLoginApis, ...addressApis]);

const adminWriteApis = apiKeysOf(
  'DeleteTopics',
  'DeleteRecords',
  'DeleteGroups',
  'DeleteAcls',
  'OffsetDelete',
  'DeleteShareGroupOffsets',
  'AlterShareGroupOffsets',
  'CreateAcls',
  'CreatePartitions',
  'AlterPartitionReassignments',
  'AlterReplicaLogDirs',
  'AlterClientQuotas',
  'AlterUserScramCredentials',
  'ElectLeaders',
  'UpdateFeatures',
  'UnregisterBroker',
);

/** A single one of these requests can be the cause of an incident, so it is left out as a copy only on firm evidence. */
export const criticalApis: ReadonlySet<number> = new Set([DESCRIBE_CONFIGS, ...configWriteApis, ...adminWriteApis]);
