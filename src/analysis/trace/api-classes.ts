import { apiKeysOf, apiNames } from '../../protocol/schema/api-keys.ts';

// The classes of APIs that `trace` treats alike.

const apisNamed = (pattern: RegExp) => new Set([...apiNames].flatMap(([key, name]) => (pattern.test(name) ? key : [])));
export const heartbeatApis = apisNamed(/Heartbeat$/);
export const lookupApis = apisNamed(/^(Describe|List|Read)|Describe$|^Offset(Fetch|ForLeaderEpoch)$|^FetchSnapshot$/);
/** APIs that a working client sends continually. */
export const steadyWorkApis = apisNamed(
  /Heartbeat$|OffsetCommit$|^(EndTxn|WriteTxnMarkers|ShareAcknowledge|WriteShareGroupState|BeginQuorumEpoch)$|ToTxn$/,
);
export const setupApis = apiKeysOf('ApiVersions', 'FindCoordinator', 'DescribeCluster', 'GetTelemetrySubscriptions', 'PushTelemetry');
/**
 * In these APIs, a routine error only makes the client retry in another way: MEMBER_ID_REQUIRED (KIP-394), an unsupported ApiVersions
 * version (KIP-511), or a group that turns out to be classic (KIP-848).
 */
export const negotiatedApis = apiKeysOf('JoinGroup', 'ApiVersions', 'ConsumerGroupDescribe');
/** APIs whose responses stay the same until the cluster's state changes, unlike responses with offsets and sizes. */
export const stateApis = apisNamed(
  /^Describe(Configs|Groups|Acls|ClientQuotas|Cluster)$|GroupDescribe$|^(FindCoordinator|BrokerHeartbeat)$/,
);
