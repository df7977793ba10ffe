import { apiNames } from './api-keys.ts';
import { errorNames } from './error-codes.ts';

/** The codes of {@link resourceTypes} that the code refers to by name. */
export const TOPIC = 2;
export const BROKER = 4;
export const BROKER_LOGGER = 8;
export const CLIENT_METRICS = 16;
export const GROUP = 32;

/** The codes of {@link configSources} that the code refers to by name. */
export const DEFAULT_CONFIG = 5;
export const DYNAMIC_TOPIC_CONFIG = 1;
export const DYNAMIC_BROKER_CONFIG = 2;
export const DYNAMIC_DEFAULT_BROKER_CONFIG = 3;
export const STATIC_BROKER_CONFIG = 4;
export const DYNAMIC_BROKER_LOGGER_CONFIG = 6;
export const DYNAMIC_CLIENT_METRICS_CONFIG = 7;
export const DYNAMIC_GROUP_CONFIG = 8;

/** Types of resources that have configs (`ConfigResource.java`). The resource types of ACLs are another enum. */
export const resourceTypes: ReadonlyMap<number, string> = new Map([
  [0, 'UNKNOWN'],
  [2, 'TOPIC'],
  [4, 'BROKER'],
  [8, 'BROKER_LOGGER'],
  [16, 'CLIENT_METRICS'],
  [32, 'GROUP'],
]);

/** Where a config's value comes from (`DescribeConfigsResponse.ConfigSource`), by the names of the admin client. */
export const configSources: ReadonlyMap<number, string> = new Map([
  [0, 'UNKNOWN'],
  [1, 'DYNAMIC_TOPIC_CONFIG'],
  [2, 'DYNAMIC_BROKER_CONFIG'],
  [3, 'DYNAMIC_DEFAULT_BROKER_CONFIG'],
  [4, 'STATIC_BROKER_CONFIG'],
  [5, 'DEFAULT_CONFIG'],
  [6, 'DYNAMIC_BROKER_LOGGER_CONFIG'],
  [7, 'DYNAMIC_CLIENT_METRICS_CONFIG'],
  [8, 'DYNAMIC_GROUP_CONFIG'],
]);

/** A config's data type (`DescribeConfigsResponse.ConfigType`). */
export const configTypes: ReadonlyMap<number, string> = new Map([
  [0, 'UNKNOWN'],
  [1, 'BOOLEAN'],
  [2, 'STRING'],
  [3, 'INT'],
  [4, 'SHORT'],
  [5, 'LONG'],
  [6, 'DOUBLE'],
  [7, 'LIST'],
  [8, 'CLASS'],
  [9, 'PASSWORD'],
]);
export const UNKNOWN_TYPE = 0;
export const PASSWORD_TYPE = 9;

/** What IncrementalAlterConfigs does to a config (`AlterConfigOp.OpType`). */
export const configOperations: ReadonlyMap<number, string> = new Map([
  [0, 'SET'],
  [1, 'DELETE'],
  [2, 'APPEND'],
  [3, 'SUBTRACT'],
]);

/** What an ACL allows (`AclOperation.java`). */
export const aclOperations = codes(0, [
  ...['UNKNOWN', 'ANY', 'ALL', 'READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', 'CLUSTER_ACTION', 'DESCRIBE_CONFIGS'],
  ...['ALTER_CONFIGS', 'IDEMPOTENT_WRITE', 'CREATE_TOKENS', 'DESCRIBE_TOKENS', 'TWO_PHASE_COMMIT'],
]);
/** `AclPermissionType.java` */
export const aclPermissionTypes = codes(0, ['UNKNOWN', 'ANY', 'DENY', 'ALLOW']);
/** Types of resources that have ACLs (`ResourceType.java`). */
export const aclResourceTypes = codes(0, ['UNKNOWN', 'ANY', 'TOPIC', 'GROUP', 'CLUSTER', 'TRANSACTIONAL_ID', 'DELEGATION_TOKEN', 'USER']);
/** `PatternType.java` */
export const patternTypes = codes(0, ['UNKNOWN', 'ANY', 'MATCH', 'LITERAL', 'PREFIXED']);
/** `IsolationLevel.java` */
const isolationLevels = codes(0, ['READ_UNCOMMITTED', 'READ_COMMITTED']);
/** `ElectionType.java` */
export const electionTypes = codes(0, ['PREFERRED', 'UNCLEAN']);
/** `ScramMechanism.java` */
const scramMechanisms = codes(0, ['UNKNOWN', 'SCRAM_SHA_256', 'SCRAM_SHA_512']);
/** `FeatureUpdate.UpgradeType` */
const upgradeTypes = codes(0, ['UNKNOWN', 'UPGRADE', 'SAFE_DOWNGRADE', 'UNSAFE_DOWNGRADE']);
/** `FindCoordinatorRequest.CoordinatorType` */
const coordinatorTypes = codes(0, ['GROUP', 'TRANSACTION', 'SHARE']);
/** `CompressionType.java` */
export const compressionTypes = codes(0, ['NONE', 'GZIP', 'SNAPPY', 'LZ4', 'ZSTD']);
/** `AcknowledgeType.java` */
const acknowledgeTypes = codes(1, ['ACCEPT', 'RELEASE', 'REJECT', 'RENEW']);
/** The record types in a control batch, which the record's key holds (`ControlRecordType.java`). */
export const controlRecordTypes = codes(0, [
  ...['ABORT', 'COMMIT', 'LEADER_CHANGE', 'SNAPSHOT_HEADER', 'SNAPSHOT_FOOTER', 'KRAFT_VERSION', 'KRAFT_VOTERS'],
]);
/** The special timestamps of ListOffsets (`ListOffsetsRequest.java`). */
const offsetTimestamps = codes(-6, [
  ...['EARLIEST_PENDING_UPLOAD_TIMESTAMP', 'LATEST_TIERED_TIMESTAMP', 'EARLIEST_LOCAL_TIMESTAMP', 'MAX_TIMESTAMP'],
  ...['EARLIEST_TIMESTAMP', 'LATEST_TIMESTAMP'],
]);

function codes(first: number, names: readonly string[]): ReadonlyMap<number, string> {
  return new Map(names.map((name, index) => [first + index, name]));
}

/** A field whose numbers are enum codes: their names, and the extra JSON member that holds the name, if any. */
export interface CodedField {
  readonly names: ReadonlyMap<number, string>;
  readonly nameMember: string | null;
}

const ACLS = /Acls|^AccessControlEntryRecord$/;
const CONFIGS = /Config(s|Resources)(Request|Response)$|^ConfigRecord$/;

/** The coded fields, matched by field name, type and message name. */
const coded: readonly (readonly [field: RegExp, type: string, messages: RegExp, names: ReadonlyMap<number, string>])[] = [
  [/^ResourceTypes?$/, 'int8', CONFIGS, resourceTypes],
  [/^ConfigSource$/, 'int8', /^(DescribeConfigs|CreateTopics)/, configSources],
  [/^Source$/, 'int8', /^DescribeConfigs/, configSources],
  [/^ConfigType$/, 'int8', /^DescribeConfigs/, configTypes],
  [/^ConfigOperation$/, 'int8', /^IncrementalAlterConfigs/, configOperations],
  [/^ResourceType(Filter)?$/, 'int8', ACLS, aclResourceTypes],
  [/^(Resource)?PatternType(Filter)?$/, 'int8', ACLS, patternTypes],
  [/^Operation$/, 'int8', ACLS, aclOperations],
  [/^PermissionType$/, 'int8', ACLS, aclPermissionTypes],
  [/^IsolationLevel$/, 'int8', /^/, isolationLevels],
  [/^ElectionType$/, 'int8', /^/, electionTypes],
  [/^Mechanism$/, 'int8', /Scram/, scramMechanisms],
  [/^UpgradeType$/, 'int8', /^/, upgradeTypes],
  [/^KeyType$/, 'int8', /^FindCoordinator/, coordinatorTypes],
  [/^(Accepted)?CompressionTypes?$/, 'int8', /^/, compressionTypes],
  [/^AcknowledgeTypes$/, 'int8', /^/, acknowledgeTypes],
  [/^Timestamp$/, 'int64', /^ListOffsetsRequest$/, offsetTimestamps],
];

/**
 * The names of a field's codes; null if its values are plain numbers. For an array, `type` is the element type. Fields named `…ErrorCode`
 * hold error codes in every message.
 */
export function codedField(message: string, field: string, type: string): CodedField | null {
  const member = field.charAt(0).toLowerCase() + field.slice(1);
  if (type === 'int16' && field.endsWith('ErrorCode')) {
    return { names: errorNames, nameMember: `${member.slice(0, -'Code'.length)}Name` };
  }
  const isApiKey = field === 'request_api_key' || (field === 'ApiKey' && message === 'ApiVersionsResponse');
  if (isApiKey) return { names: apiNames, nameMember: null };
  for (const [name, codeType, messages, names] of coded) {
    if (codeType === type && name.test(field) && messages.test(message)) return { names, nameMember: `${member}Name` };
  }
  return null;
}

/** The name of a code; `UNKNOWN(99)` for one that isn't known. */
export function codeName(names: ReadonlyMap<number, string>, code: number): string {
  return names.get(code) ?? `UNKNOWN(${code})`;
}

export function apiNameOf(apiKey: number): string {
  return codeName(apiNames, apiKey);
}

/** The statuses in a StreamsGroupHeartbeat response (`StreamsGroupHeartbeatResponse.Status`). */
export const streamsStatuses: ReadonlyMap<number, string> = new Map([
  [0, 'STALE_TOPOLOGY'],
  [1, 'MISSING_SOURCE_TOPICS'],
  [2, 'INCORRECTLY_PARTITIONED_TOPICS'],
  [3, 'MISSING_INTERNAL_TOPICS'],
  [4, 'SHUTDOWN_APPLICATION'],
  [5, 'ASSIGNMENT_DELAYED'],
  [6, 'MISSING_CLIENT_TAGS'],
]);

/** The values of `org.apache.kafka.common.GroupState`. `--redact` keeps these, but no other text in their place. */
export const groupStates: ReadonlySet<string> = new Set([
  ...['Unknown', 'Empty', 'Stable', 'Dead'],
  ...['PreparingRebalance', 'CompletingRebalance', 'Assigning', 'Reconciling', 'NotReady'],
]);
