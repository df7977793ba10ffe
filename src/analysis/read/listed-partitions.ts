// A broker adapts the partitions that it lists to the client's listener and to the request's version (`KRaftMetadataCache` and
// `ZkMetadataCache`). This file takes from a listed partition only what is true of the partition itself.
//
// | what the broker does                                      | in which responses                                                 |
// | --------------------------------------------------------- | ------------------------------------------------------------------ |
// | It gives the leader as -1 if that lacks the listener.     | All. Only Metadata 6 and later say so, with LISTENER_NOT_FOUND.    |
// | It calls a replica offline if that lacks the listener.    | All that have offline replicas.                                    |
// | It omits the replicas that are down or lack the listener. | Metadata 0, with REPLICA_NOT_AVAILABLE if the leader is available. |

import type { Bodies } from '../../protocol/decode/views.ts';
import { METADATA } from '../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../protocol/schema/error-codes.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { ReplicationState } from '../model/partition-states.ts';

const [LISTENER_NOT_FOUND, REPLICA_NOT_AVAILABLE] = errorCodesOf('LISTENER_NOT_FOUND', 'REPLICA_NOT_AVAILABLE');
/** The first version of Metadata with LISTENER_NOT_FOUND (`KafkaApis.handleTopicMetadataRequest`). */
const LISTENER_ERROR_VERSION = 6;
const NO_LEADER = -1;

/** A response to Metadata or DescribeTopicPartitions. */
export interface PartitionListing extends Pick<RequestInfo, 'apiKey' | 'server' | 'answeredAt'> {
  readonly apiVersion: number;
  /** The brokers that are known to have the client's listener. Null if the response lists no brokers. */
  readonly withListener: ReadonlySet<number> | null;
}

type ListedPartition = Bodies['MetadataResponse']['topics'][number]['partitions'][number];

/**
 * The state that a listed partition proves, completed from the state that was known before. Null if the response doesn't show whether the
 * partition has a leader, or which one.
 */
export function provenState(
  partition: ListedPartition,
  listing: PartitionListing,
  previousStateOf: (partitionIndex: number) => ReplicationState | undefined,
): ReplicationState | null {
  const { partitionIndex, leaderId } = partition;
  const leader = leaderId >= 0 ? leaderId : actualLeader(partition, listing, previousStateOf(partitionIndex));
  if (leader === null) return null;

  const state = {
    leader,
    leaderEpoch: partition.leaderEpoch ?? -1,
    isr: partition.isrNodes,
    replicas: partition.replicaNodes,
    offlineReplicas: actualOfflineReplicas(partition, leader),
    since: listing.answeredAt,
    server: listing.server,
  };
  return mayOmitReplicas(partition, listing) ? withOmittedReplicas(state, listing, previousStateOf(partitionIndex)) : state;
}

/** The leader of a partition that is listed without one: {@link NO_LEADER} if it is really offline, and null if that can't be told. */
function actualLeader(partition: ListedPartition, listing: PartitionListing, previous: ReplicationState | undefined): number | null {
  const { errorCode, leaderEpoch, isrNodes, offlineReplicas } = partition;
  const hasListenerError = errorCode === LISTENER_NOT_FOUND;
  const wouldHaveListenerError = listing.apiKey === METADATA && listing.apiVersion >= LISTENER_ERROR_VERSION;
  if (wouldHaveListenerError && !hasListenerError) return NO_LEADER;

  // A partition gets a new epoch when it loses its leader, so the same epoch means the same leader.
  const hasEpoch = leaderEpoch !== undefined && leaderEpoch >= 0;
  if (hasEpoch && leaderEpoch === previous?.leaderEpoch) return previous.leader;

  // If there is a leader, it is an in-sync replica that lacks the listener.
  const offlineIds = new Set(offlineReplicas);
  const mayLackListener = (id: number) => (listing.withListener ? !listing.withListener.has(id) : offlineIds.has(id));
  if (hasListenerError && offlineReplicas) return onlyNodeOf(isrNodes.filter((id) => offlineIds.has(id)));

  const candidates = isrNodes.filter(mayLackListener);
  if (hasListenerError) return onlyNodeOf(candidates);

  // If the leader had failed, the controller would have elected one of the other in-sync replicas.
  const hasElectableReplica = candidates.length < isrNodes.length;
  if (candidates.length > 0 && hasElectableReplica) return onlyNodeOf(candidates);

  // Without an epoch, nothing rules out that the previous leader is still in place, and only lacks the listener.
  if (hasEpoch || previous === undefined || previous.leader < 0) return NO_LEADER;
  return mayLackListener(previous.leader) ? null : NO_LEADER;
}

/** Null unless there is exactly one. */
function onlyNodeOf(nodeIds: readonly number[]): number | null {
  return nodeIds.length === 1 ? (nodeIds[0] as number) : null;
}

/** A broker that is down leaves the ISR of each partition with a leader. So an "offline" replica in that ISR only lacks the listener. */
function actualOfflineReplicas({ offlineReplicas, isrNodes }: ListedPartition, leader: number): readonly number[] | undefined {
  if (leader < 0 || !offlineReplicas?.length) return offlineReplicas;
  return without(offlineReplicas, isrNodes);
}

function mayOmitReplicas({ errorCode, leaderId }: ListedPartition, { apiKey, apiVersion }: PartitionListing): boolean {
  if (errorCode === REPLICA_NOT_AVAILABLE) return true;
  return apiKey === METADATA && apiVersion === 0 && leaderId < 0;
}

/** Restores the omitted replicas from the previous state. An empty list of replicas means that they are unknown. */
function withOmittedReplicas(
  state: ReplicationState,
  { withListener }: PartitionListing,
  previous: ReplicationState | undefined,
): ReplicationState {
  if (previous === undefined) return { ...state, replicas: [] };

  // An omitted replica is still in the ISR if it only lacks the listener. If it is down, it has left, unless it was the last member.
  const isStillInSync = (id: number) => withListener?.has(id) === false || state.isr.length === 0;
  const omittedIsr = without(previous.isr, state.isr).filter(isStillInSync);

  const hasNewReplicas = without(state.replicas, previous.replicas).length > 0;
  return { ...state, isr: [...state.isr, ...omittedIsr], replicas: hasNewReplicas ? [] : previous.replicas };
}

function without(nodeIds: readonly number[], others: readonly number[]): number[] {
  const excluded = new Set(others);
  return nodeIds.filter((id) => !excluded.has(id));
}
