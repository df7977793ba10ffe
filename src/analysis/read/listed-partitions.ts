// A broker adapts the partitions that it lists to the client's listener and to the request's version (`KRaftMetadataCache` and
// `ZkMetadataCache`). This file takes from a listed partition only what is true of the partition itself. A broker "lacks the listener"
// if it is running, but has no listener with the name of the one to which the client is connected.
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
  const versionHasListenerError = listing.apiKey === METADATA && listing.apiVersion >= LISTENER_ERROR_VERSION;
  // In these versions, a leader that only lacks the listener always causes the error.
  if (versionHasListenerError && !hasListenerError) return NO_LEADER;

  // A partition gets a new epoch when it loses its leader, so the same epoch means the same leader.
  const hasEpoch = leaderEpoch !== undefined && leaderEpoch >= 0;
  if (hasEpoch && leaderEpoch === previous?.leaderEpoch) return previous.leader;

  // If there is a leader, it is an in-sync replica that lacks the listener. Such a replica is listed as offline, and is missing from the
  // brokers that have the listener.
  const offlineIds = new Set(offlineReplicas);
  const mayLackListener = (id: number) => (listing.withListener ? !listing.withListener.has(id) : offlineIds.has(id));

  // The error proves that there is a leader. The partition's own list of offline replicas is preferred for finding it.
  if (hasListenerError) return onlyNodeOf(isrNodes.filter((id) => (offlineReplicas ? offlineIds.has(id) : mayLackListener(id))));

  // This version has no such error. But an in-sync replica that has the listener is running, and would have been elected if the leader had
  // failed. For example, with the ISR [1, 2] and only broker 2 listed, broker 1 must still be the leader.
  const candidates = isrNodes.filter(mayLackListener);
  const hasElectableReplica = candidates.length < isrNodes.length;
  if (candidates.length > 0 && hasElectableReplica) return onlyNodeOf(candidates);

  // Nothing points to a leader, so the partition counts as offline. The exception is a response without epochs, which can't rule out that
  // the previous leader is still in place, and only lacks the listener.
  const mayHavePreviousLeader = !hasEpoch && previous !== undefined && previous.leader >= 0 && mayLackListener(previous.leader);
  return mayHavePreviousLeader ? null : NO_LEADER;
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

  // An omitted replica that has never been listed with this listener is taken to be running, and so still in the ISR. Any other omitted
  // replica is down and has left the ISR, unless the listed ISR is empty: Kafka keeps the last member of an ISR even if it is down.
  const isStillInSync = (id: number) => withListener?.has(id) === false || state.isr.length === 0;
  const omittedIsr = without(previous.isr, state.isr).filter(isStillInSync);

  // A new replica means that the partition was reassigned, so the previous list of replicas no longer applies.
  const hasNewReplicas = without(state.replicas, previous.replicas).length > 0;
  return { ...state, isr: [...state.isr, ...omittedIsr], replicas: hasNewReplicas ? [] : previous.replicas };
}

function without(nodeIds: readonly number[], others: readonly number[]): number[] {
  const excluded = new Set(others);
  return nodeIds.filter((id) => !excluded.has(id));
}
