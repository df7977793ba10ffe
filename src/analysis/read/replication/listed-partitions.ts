// A broker adapts the partitions that it lists to the client's listener and to the request's version (`KRaftMetadataCache` and
// `ZkMetadataCache`). This file takes from a listed partition only what is true of the partition itself. A broker "lacks the listener"
// if it is running, but has no listener with the name of the one to which the client is connected.
//
// - A leader that lacks the listener is listed as -1. Only Metadata 6 and later say why, with LISTENER_NOT_FOUND.
// - A replica that lacks the listener is listed as offline.

import { METADATA } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import type { ReplicationState } from '../../model/replication/partition-states.ts';
import { actualLeader } from './hidden-leaders.ts';
import type { ListedPartition, PartitionListing } from './partition-listing.ts';

const [REPLICA_NOT_AVAILABLE] = errorCodesOf('REPLICA_NOT_AVAILABLE');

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

/** A broker that is down leaves the ISR of each partition with a leader. So an "offline" replica in that ISR only lacks the listener. */
function actualOfflineReplicas({ offlineReplicas, isrNodes }: ListedPartition, leader: number): readonly number[] | undefined {
  if (leader < 0 || !offlineReplicas?.length) return offlineReplicas;
  return without(offlineReplicas, isrNodes);
}

/** Metadata 0 omits the replicas that are down or lack the listener. It says so only if the partition's leader is available. */
function mayOmitReplicas({ errorCode, leaderId }: ListedPartition, { apiKey, apiVersion }: PartitionListing): boolean {
  if (errorCode === REPLICA_NOT_AVAILABLE) return true;
  return apiKey === METADATA && apiVersion === 0 && leaderId < 0;
}

/** Restores the omitted replicas from the previous state. An empty list of replicas means that they are unknown. */
function withOmittedReplicas(state: ReplicationState, listing: PartitionListing, previous: ReplicationState | undefined): ReplicationState {
  if (previous === undefined) return { ...state, replicas: [] };

  const stillInSync = without(previous.isr, state.isr).filter((id) => staysInIsr(id, state.isr, listing));

  // A new replica means that the partition was reassigned, so the previous list of replicas no longer applies.
  const hasNewReplicas = without(state.replicas, previous.replicas).length > 0;
  return { ...state, isr: [...state.isr, ...stillInSync], replicas: hasNewReplicas ? [] : previous.replicas };
}

/** Whether an in-sync replica is still in the ISR, although the response omits it. */
function staysInIsr(nodeId: number, listedIsr: readonly number[], { nodesWithListener }: PartitionListing): boolean {
  // Kafka keeps the last member of an ISR even if it is down.
  if (listedIsr.length === 0) return true;

  // A broker that never had the listener is always omitted, so that is no sign of a failure.
  const lacksListener = nodesWithListener !== null && !nodesWithListener.has(nodeId);
  return lacksListener;
}

function without(nodeIds: readonly number[], others: readonly number[]): number[] {
  const excluded = new Set(others);
  return nodeIds.filter((id) => !excluded.has(id));
}
