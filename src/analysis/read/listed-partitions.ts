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
import type { PartitionState } from '../model/topics.ts';

const [LISTENER_NOT_FOUND, REPLICA_NOT_AVAILABLE] = errorCodesOf('LISTENER_NOT_FOUND', 'REPLICA_NOT_AVAILABLE');
/** The first version of Metadata with LISTENER_NOT_FOUND (`KafkaApis.handleTopicMetadataRequest`). */
const LISTENER_ERROR_VERSION = 6;

/** A response to Metadata or DescribeTopicPartitions. */
export interface Listing extends Pick<RequestInfo, 'apiKey' | 'server' | 'answeredAt'> {
  readonly apiVersion: number;
  /** The brokers that are known to have the client's listener. Null if the response lists no brokers. */
  readonly withListener: ReadonlySet<number> | null;
}

type ListedPartition = Bodies['MetadataResponse']['topics'][number]['partitions'][number];

/** The state that a listed partition proves, completed from the one that is `known`. Null if it doesn't show the leader. */
export function provenState(
  listed: ListedPartition,
  listing: Listing,
  known: (partition: number) => PartitionState | undefined,
): PartitionState | null {
  const { partitionIndex, errorCode, leaderId, leaderEpoch = -1, isrNodes, replicaNodes } = listed;
  const leader = leaderId >= 0 ? leaderId : actualLeader(listed, listing, known(partitionIndex));
  if (leader === null) return null;
  // A broker that is down leaves the ISR of each partition that has a leader.
  const offlineReplicas =
    leader >= 0 && listed.offlineReplicas?.length ? without(listed.offlineReplicas, isrNodes) : listed.offlineReplicas;
  const state = {
    leader,
    leaderEpoch,
    isr: isrNodes,
    replicas: replicaNodes,
    offlineReplicas,
    since: listing.answeredAt,
    server: listing.server,
  };
  const mayOmitReplicas = errorCode === REPLICA_NOT_AVAILABLE || (leaderId < 0 && listing.apiKey === METADATA && listing.apiVersion === 0);
  return mayOmitReplicas ? withOmittedReplicas(state, listing, known(partitionIndex)) : state;
}

/** The leader of a partition that is listed without one: -1 if it is offline, and null if the response doesn't show that. */
function actualLeader(listed: ListedPartition, listing: Listing, known: PartitionState | undefined): number | null {
  const { errorCode, leaderEpoch = -1, isrNodes, offlineReplicas } = listed;
  const isNamedError = errorCode === LISTENER_NOT_FOUND;
  if (!isNamedError && listing.apiKey === METADATA && listing.apiVersion >= LISTENER_ERROR_VERSION) return -1;
  // A partition gets a new epoch when it loses its leader.
  if (known !== undefined && leaderEpoch >= 0 && leaderEpoch === known.leaderEpoch) return known.leader;
  const offline = new Set(offlineReplicas);
  const mayLackListener = (id: number) => (listing.withListener ? !listing.withListener.has(id) : offline.has(id));
  const candidates = isNamedError && offlineReplicas ? isrNodes.filter((id) => offline.has(id)) : isrNodes.filter(mayLackListener);
  // If the leader had failed, the controller would have elected one of the other in-sync replicas.
  const hasLeader = isNamedError || (candidates.length > 0 && candidates.length < isrNodes.length);
  if (hasLeader) return candidates.length === 1 ? (candidates[0] as number) : null;
  return leaderEpoch < 0 && known !== undefined && known.leader >= 0 && mayLackListener(known.leader) ? null : -1;
}

/** An omitted replica has left the ISR if it is down, unless it was the last member. */
function withOmittedReplicas(state: PartitionState, { withListener }: Listing, known: PartitionState | undefined): PartitionState {
  if (known === undefined) return { ...state, replicas: [] };
  const isStillInSync = (id: number) => state.isr.length === 0 || withListener?.has(id) === false;
  return {
    ...state,
    isr: [...state.isr, ...without(known.isr, state.isr).filter(isStillInSync)],
    replicas: without(state.replicas, known.replicas).length === 0 ? known.replicas : [],
  };
}

function without(nodeIds: readonly number[], others: readonly number[]): number[] {
  const excluded = new Set(others);
  return nodeIds.filter((id) => !excluded.has(id));
}
