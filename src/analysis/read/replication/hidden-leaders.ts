// A broker lists a partition's leader as -1 in two cases: the partition is offline, or its leader is "hidden". A hidden leader is running,
// but lacks the listener to which the client is connected.

import { METADATA } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import type { ReplicationState } from '../../model/replication/partition-states.ts';
import type { ListedPartition, PartitionListing } from './partition-listing.ts';

const [LISTENER_NOT_FOUND] = errorCodesOf('LISTENER_NOT_FOUND');
/** The first version of Metadata with LISTENER_NOT_FOUND (`KafkaApis.handleTopicMetadataRequest`). */
const LISTENER_ERROR_VERSION = 6;
const NO_LEADER = -1;
const UNKNOWN_LEADER = null;

/** The leader of a partition that is listed without one: the node id of a hidden leader, `NO_LEADER` or `UNKNOWN_LEADER`. */
export function actualLeader(partition: ListedPartition, listing: PartitionListing, previous: ReplicationState | undefined): number | null {
  const supportsListenerError = listing.apiKey === METADATA && listing.apiVersion >= LISTENER_ERROR_VERSION;
  const isLeaderHidden = partition.errorCode === LISTENER_NOT_FOUND;
  if (supportsListenerError && !isLeaderHidden) return NO_LEADER;

  // A partition gets a new epoch when it loses its leader, so the same epoch means the same leader.
  if (previous !== undefined && hasEpoch(partition) && partition.leaderEpoch === previous.leaderEpoch) return previous.leader;

  return isLeaderHidden ? identifyHiddenLeader(partition, listing) : inferLeader(partition, listing, previous);
}

/** A hidden leader is in the ISR, and yet is listed as offline. Without `offlineReplicas`, the list of brokers is used. */
function identifyHiddenLeader(partition: ListedPartition, listing: PartitionListing): number | null {
  const { isrNodes, offlineReplicas } = partition;
  const candidates = offlineReplicas ? offlineAmong(isrNodes, partition) : unreachableAmong(isrNodes, partition, listing);
  return onlyCandidate(candidates);
}

/** For the responses that have no LISTENER_NOT_FOUND, in which a hidden leader and an offline partition look alike. */
function inferLeader(partition: ListedPartition, listing: PartitionListing, previous: ReplicationState | undefined): number | null {
  // Suppose that the ISR is [1, 2], and only broker 2 is reachable. It would have been elected if broker 1 had failed, so broker 1 leads.
  const unreachableIsr = unreachableAmong(partition.isrNodes, partition, listing);
  const isIsrPartlyReachable = unreachableIsr.length > 0 && unreachableIsr.length < partition.isrNodes.length;
  if (isIsrPartlyReachable) return onlyCandidate(unreachableIsr);

  const hadLeader = previous !== undefined && previous.leader >= 0;
  if (!hadLeader || hasEpoch(partition)) return NO_LEADER;

  // Without an epoch, nothing shows whether an unreachable previous leader has failed or is hidden.
  const isPreviousLeaderUnreachable = unreachableAmong([previous.leader], partition, listing).length > 0;
  return isPreviousLeaderUnreachable ? UNKNOWN_LEADER : NO_LEADER;
}

/** The nodes that the client can't reach, because they are down or lack its listener. */
function unreachableAmong(nodeIds: readonly number[], partition: ListedPartition, { nodesWithListener }: PartitionListing): number[] {
  if (nodesWithListener === null) return offlineAmong(nodeIds, partition);
  return nodeIds.filter((id) => !nodesWithListener.has(id));
}

function offlineAmong(nodeIds: readonly number[], { offlineReplicas }: ListedPartition): number[] {
  const offlineIds = new Set(offlineReplicas);
  return nodeIds.filter((id) => offlineIds.has(id));
}

function onlyCandidate(nodeIds: readonly number[]): number | null {
  return nodeIds.length === 1 ? (nodeIds[0] as number) : UNKNOWN_LEADER;
}

function hasEpoch({ leaderEpoch }: ListedPartition): boolean {
  return leaderEpoch !== undefined && leaderEpoch >= 0;
}
