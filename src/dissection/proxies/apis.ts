import { apiKeysOf, DESCRIBE_CONFIGS, preLoginApis } from '../../protocol/schema/api-keys.ts';
import { configWriteApis } from '../totals/config-writes.ts';

/** A Kafka proxy puts its own addresses into the responses of these. */
export const addressApis = apiKeysOf('Metadata', 'FindCoordinator', 'DescribeCluster');

/**
 * A Kafka proxy may answer these itself, or send them to a broker unasked. So if only one of two connections has such a request, one may
 * still be the proxy's copy of the other.
 */
export const notAlwaysForwardedApis: ReadonlySet<number> = new Set([...preLoginApis, ...addressApis]);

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

/** One such exchange may be the cause of an incident, or its only proof. So it takes firm evidence to hide it as a proxy's copy. */
export const configAndAdminApis: ReadonlySet<number> = new Set([DESCRIBE_CONFIGS, ...configWriteApis, ...adminWriteApis]);
