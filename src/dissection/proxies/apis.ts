import { apiKeysOf, DESCRIBE_CONFIGS, preLoginApis } from '../../protocol/schema/api-keys.ts';
import { configWriteApis } from '../totals/config-writes.ts';

/** A Kafka proxy puts its own addresses into the responses of these. */
export const addressApis = apiKeysOf('Metadata', 'FindCoordinator', 'DescribeCluster');

/**
 * A Kafka proxy may answer these itself, or send them to a broker unasked. So it says nothing about a connection if the capture has such a
 * request on only one side of the proxy.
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

/** A single one of these requests can be the cause of an incident, so it takes firm evidence to hide one as a proxy's copy of another. */
export const configAndAdminApis: ReadonlySet<number> = new Set([DESCRIBE_CONFIGS, ...configWriteApis, ...adminWriteApis]);
