import { apiNames, FETCH, INIT_PRODUCER_ID, METADATA } from './api-keys.ts';
import { errorNames } from './error-codes.ts';

export type AclResourceType = 'TOPIC' | 'GROUP' | 'CLUSTER' | 'TRANSACTIONAL_ID' | 'USER';

/** Names are those that kafka-acls prints. */
export interface RequiredAcl {
  readonly operation: string;
  readonly resourceType: AclResourceType;
}

const resourceTypeOfError: Readonly<Record<string, AclResourceType>> = {
  TOPIC_AUTHORIZATION_FAILED: 'TOPIC',
  GROUP_AUTHORIZATION_FAILED: 'GROUP',
  CLUSTER_AUTHORIZATION_FAILED: 'CLUSTER',
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'TRANSACTIONAL_ID',
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: 'USER',
};

const INTER_BROKER = { CLUSTER: 'CLUSTER_ACTION' };

/** The operation that each API needs on each resource type (`KafkaApis`, `ControllerApis`, `AclApis`, `ConfigHelper`). */
export const operationsByApi: Readonly<Record<string, Partial<Record<AclResourceType, string>>>> = {
  Produce: { TOPIC: 'WRITE', TRANSACTIONAL_ID: 'WRITE', CLUSTER: 'IDEMPOTENT_WRITE' },
  Fetch: { TOPIC: 'READ', CLUSTER: 'CLUSTER_ACTION' },
  ListOffsets: { TOPIC: 'DESCRIBE' },
  Metadata: { TOPIC: 'DESCRIBE' },
  LeaderAndIsr: INTER_BROKER,
  StopReplica: INTER_BROKER,
  UpdateMetadata: INTER_BROKER,
  ControlledShutdown: INTER_BROKER,
  OffsetCommit: { GROUP: 'READ', TOPIC: 'READ' },
  OffsetFetch: { GROUP: 'DESCRIBE', TOPIC: 'DESCRIBE' },
  FindCoordinator: { GROUP: 'DESCRIBE', TRANSACTIONAL_ID: 'DESCRIBE', CLUSTER: 'CLUSTER_ACTION' },
  JoinGroup: { GROUP: 'READ' },
  Heartbeat: { GROUP: 'READ' },
  LeaveGroup: { GROUP: 'READ' },
  SyncGroup: { GROUP: 'READ' },
  DescribeGroups: { GROUP: 'DESCRIBE' },
  ListGroups: { CLUSTER: 'DESCRIBE' },
  SaslHandshake: {},
  ApiVersions: {},
  CreateTopics: { TOPIC: 'CREATE', CLUSTER: 'CREATE' },
  DeleteTopics: { TOPIC: 'DELETE' },
  DeleteRecords: { TOPIC: 'DELETE' },
  InitProducerId: { TRANSACTIONAL_ID: 'WRITE', CLUSTER: 'IDEMPOTENT_WRITE' },
  OffsetForLeaderEpoch: { TOPIC: 'DESCRIBE', CLUSTER: 'CLUSTER_ACTION' },
  AddPartitionsToTxn: { TRANSACTIONAL_ID: 'WRITE', TOPIC: 'WRITE', CLUSTER: 'CLUSTER_ACTION' },
  AddOffsetsToTxn: { TRANSACTIONAL_ID: 'WRITE', GROUP: 'READ' },
  EndTxn: { TRANSACTIONAL_ID: 'WRITE' },
  WriteTxnMarkers: INTER_BROKER,
  TxnOffsetCommit: { TRANSACTIONAL_ID: 'WRITE', GROUP: 'READ', TOPIC: 'READ' },
  DescribeAcls: { CLUSTER: 'DESCRIBE' },
  CreateAcls: { CLUSTER: 'ALTER' },
  DeleteAcls: { CLUSTER: 'ALTER' },
  DescribeConfigs: { TOPIC: 'DESCRIBE_CONFIGS', GROUP: 'DESCRIBE_CONFIGS', CLUSTER: 'DESCRIBE_CONFIGS' },
  AlterConfigs: { TOPIC: 'ALTER_CONFIGS', GROUP: 'ALTER_CONFIGS', CLUSTER: 'ALTER_CONFIGS' },
  AlterReplicaLogDirs: { CLUSTER: 'ALTER' },
  DescribeLogDirs: { CLUSTER: 'DESCRIBE' },
  SaslAuthenticate: {},
  CreatePartitions: { TOPIC: 'ALTER' },
  CreateDelegationToken: { USER: 'CREATE_TOKENS' },
  RenewDelegationToken: {},
  ExpireDelegationToken: {},
  DescribeDelegationToken: { USER: 'DESCRIBE_TOKENS' },
  DeleteGroups: { GROUP: 'DELETE' },
  ElectLeaders: { CLUSTER: 'ALTER' },
  IncrementalAlterConfigs: { TOPIC: 'ALTER_CONFIGS', GROUP: 'ALTER_CONFIGS', CLUSTER: 'ALTER_CONFIGS' },
  AlterPartitionReassignments: { CLUSTER: 'ALTER' },
  ListPartitionReassignments: { CLUSTER: 'DESCRIBE' },
  OffsetDelete: { GROUP: 'DELETE', TOPIC: 'READ' },
  DescribeClientQuotas: { CLUSTER: 'DESCRIBE_CONFIGS' },
  AlterClientQuotas: { CLUSTER: 'ALTER_CONFIGS' },
  DescribeUserScramCredentials: { CLUSTER: 'DESCRIBE' },
  AlterUserScramCredentials: { CLUSTER: 'ALTER' },
  Vote: INTER_BROKER,
  BeginQuorumEpoch: INTER_BROKER,
  EndQuorumEpoch: INTER_BROKER,
  DescribeQuorum: { CLUSTER: 'DESCRIBE' },
  AlterPartition: INTER_BROKER,
  UpdateFeatures: { CLUSTER: 'ALTER' },
  Envelope: INTER_BROKER,
  FetchSnapshot: INTER_BROKER,
  // Only controllers check it.
  DescribeCluster: { CLUSTER: 'ALTER' },
  DescribeProducers: { TOPIC: 'READ' },
  BrokerRegistration: INTER_BROKER,
  BrokerHeartbeat: INTER_BROKER,
  UnregisterBroker: { CLUSTER: 'ALTER' },
  DescribeTransactions: { TRANSACTIONAL_ID: 'DESCRIBE' },
  ListTransactions: { TRANSACTIONAL_ID: 'DESCRIBE' },
  AllocateProducerIds: INTER_BROKER,
  ConsumerGroupHeartbeat: { GROUP: 'READ', TOPIC: 'DESCRIBE' },
  ConsumerGroupDescribe: { GROUP: 'DESCRIBE', TOPIC: 'DESCRIBE' },
  ControllerRegistration: INTER_BROKER,
  GetTelemetrySubscriptions: {},
  PushTelemetry: {},
  AssignReplicasToDirs: INTER_BROKER,
  ListConfigResources: { CLUSTER: 'DESCRIBE_CONFIGS' },
  DescribeTopicPartitions: { TOPIC: 'DESCRIBE' },
  ShareGroupHeartbeat: { GROUP: 'READ', TOPIC: 'DESCRIBE' },
  ShareGroupDescribe: { GROUP: 'DESCRIBE', TOPIC: 'DESCRIBE' },
  ShareFetch: { GROUP: 'READ', TOPIC: 'READ' },
  ShareAcknowledge: { GROUP: 'READ', TOPIC: 'READ' },
  AddRaftVoter: { CLUSTER: 'ALTER' },
  RemoveRaftVoter: { CLUSTER: 'ALTER' },
  UpdateRaftVoter: INTER_BROKER,
  InitializeShareGroupState: INTER_BROKER,
  ReadShareGroupState: INTER_BROKER,
  WriteShareGroupState: INTER_BROKER,
  DeleteShareGroupState: INTER_BROKER,
  ReadShareGroupStateSummary: INTER_BROKER,
  StreamsGroupHeartbeat: { GROUP: 'READ', TOPIC: 'DESCRIBE' },
  StreamsGroupDescribe: { GROUP: 'DESCRIBE', TOPIC: 'DESCRIBE' },
  DescribeShareGroupOffsets: { GROUP: 'DESCRIBE', TOPIC: 'DESCRIBE' },
  AlterShareGroupOffsets: { GROUP: 'READ', TOPIC: 'READ' },
  DeleteShareGroupOffsets: { GROUP: 'DELETE', TOPIC: 'READ' },
  StreamsGroupTopologyDescriptionUpdate: { GROUP: 'READ' },
  UnregisterController: { CLUSTER: 'ALTER' },
};

/**
 * The ACL whose absence makes this API return this error; null for any other error. In three circumstances a request needs a different ACL
 * than its error suggests: the Fetch of a `follower`, a Metadata request that would `auto-create` a topic which the client may describe,
 * and a WriteTxnMarkers with which an `operator` aborts a transaction (KIP-1037).
 */
export function requiredAcl(apiKey: number, code: number, circumstance?: 'follower' | 'auto-create' | 'operator'): RequiredAcl | null {
  const resourceType = resourceTypeOfError[errorNames.get(code) ?? ''];
  const operation = resourceType && operationsByApi[apiNames.get(apiKey) ?? '']?.[resourceType];
  if (resourceType === undefined || operation === undefined) return null;
  if (apiKey === FETCH && circumstance === 'follower') return { operation: 'CLUSTER_ACTION', resourceType: 'CLUSTER' };
  if (apiKey === METADATA && circumstance === 'auto-create') return { operation: 'CREATE', resourceType };
  if (apiNames.get(apiKey) === 'WriteTxnMarkers' && circumstance === 'operator') return { operation: 'ALTER', resourceType };
  // Since Kafka 2.8 WRITE on any topic is enough (KIP-679), and IDEMPOTENT_WRITE alone would not let the client produce.
  if (apiKey === INIT_PRODUCER_ID && resourceType === 'CLUSTER') return { operation: 'WRITE', resourceType: 'TOPIC' };
  return { operation, resourceType };
}
