import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { inOrder } from '../../../request/instants.ts';
import { type Broker, brokerWithId } from '../../entities/brokers/brokers.ts';
import type { LeaderState } from '../../entities/replication/leader-claims.ts';
import { partitionHistories } from '../../entities/replication/replicas.ts';
import type { Partition } from '../../entities/topics/topics.ts';
import type { Model } from '../../model/model.ts';

// As in Kafka's metadata, a `leader` of -1 means that the partition has none, and a `leaderEpoch` of -1 is unknown.
// A state's `sign` is the evidence from which its leader was inferred. It is absent if a message listed the whole state.

/** A partition got another leader, or lost its leader. */
export interface LeaderMove {
  readonly partition: Partition;
  readonly from: LeaderState;
  readonly to: LeaderState;
  readonly oldLeader: Broker;
  /** Null if the partition went offline. */
  readonly newLeader: Broker | null;
  /** When the move was first seen. */
  readonly first: PacketPosition;
  /** When the partition next had a leader. */
  readonly recoveredAt: PacketPosition | undefined;
}

/** In order of time. */
export function leaderMoves(model: Model): LeaderMove[] {
  return inOrder(partitionHistories(model).flatMap(({ partition, leaders }) => movesOf(model, partition, leaders)));
}

function movesOf(model: Model, partition: Partition, states: readonly LeaderState[]): LeaderMove[] {
  return states.flatMap((to, index) => {
    const from = states[index - 1];
    if (from === undefined || !isMove(from, to)) return [];

    const oldLeader = brokerWithId(model, from.leader, from.server);
    const newLeader = hasLeader(to) ? brokerWithId(model, to.leader, to.server) : null;
    return { partition, from, to, oldLeader, newLeader, first: to.since, recoveredAt: firstTimeWithLeader(states, index) };
  });
}

/** Whether the leader really changed between two consecutive states. */
function isMove(from: LeaderState, to: LeaderState): boolean {
  if (!hasLeader(from) || from.leader === to.leader) return false;

  // Epoch 0 is that of a new topic's first leader, so an earlier leader that was only inferred can't have led this topic.
  const isOldLeaderInferred = from.sign !== undefined;
  if (isOldLeaderInferred && to.leaderEpoch === 0) return false;

  return !looksLikeWarpStream(from, to);
}

/** WarpStream is a Kafka-compatible service in which every node acts as the leader, so its leaders only seem to move. */
function looksLikeWarpStream(from: LeaderState, to: LeaderState): boolean {
  // Kafka gives each new leader a new epoch, whereas WarpStream names a different leader to each client under the same epoch.
  const isSameEpoch = to.leaderEpoch >= 0 && to.leaderEpoch === from.leaderEpoch;
  if (hasLeader(to) && isSameEpoch) return true;

  // In WarpStream, even a node that is no replica of the partition accepts a Produce.
  const hasLeaderOutsideReplicas = [from, to].some((state) => hasLeader(state) && !to.replicas.includes(state.leader));
  return hasLeaderOutsideReplicas && restsOnlyOnProduce(from, to);
}

/** Whether an accepted Produce is the strongest sign of the move. */
function restsOnlyOnProduce(from: LeaderState, to: LeaderState): boolean {
  const evidence = [from.sign?.kind, to.sign?.kind];
  const hasProduce = evidence.includes('acks=1') || evidence.includes('acks=all');
  const hasStrongerEvidence = evidence.includes('follower') || evidence.includes('named');
  return hasProduce && !hasStrongerEvidence;
}

function hasLeader({ leader }: LeaderState): boolean {
  return leader >= 0;
}

function firstTimeWithLeader(states: readonly LeaderState[], startIndex: number): PacketPosition | undefined {
  for (let index = startIndex; index < states.length; index++) {
    const state = states[index] as LeaderState;
    if (hasLeader(state)) return state.since;
  }
  return undefined;
}

/** The partitions that had no leader, and no in-sync replica that could lead, when they were first listed. */
export function offlineFromTheStart(model: Model) {
  return partitionHistories(model).flatMap(({ partition, leaders: states }) => {
    const [state] = states;
    if (state === undefined || !isOffline(state)) return [];

    const replicas = state.replicas.map((nodeId) => brokerWithId(model, nodeId, state.server));
    return { partition, state, replicas, first: state.since, recoveredAt: firstTimeWithLeader(states, 0) };
  });
}

function isOffline(state: LeaderState): boolean {
  if (hasLeader(state) || state.replicas.length === 0) return false;

  const { isr, offlineReplicas } = state;
  if (!offlineReplicas) return isr.length === 0;

  // Some replica must be offline, because a new partition is also without a leader for a moment.
  return offlineReplicas.length > 0 && isr.every((nodeId) => offlineReplicas.includes(nodeId));
}

export type OfflinePeriod = Pick<LeaderMove, 'partition' | 'first' | 'recoveredAt'>;

/** When a partition that got no leader again was last listed without one. */
export function lastSeenOffline({ partition, first }: OfflinePeriod): PacketPosition {
  const latest = partition.topic.stateOf(partition.index);
  return latest !== undefined && latest.leader < 0 ? latest.lastSeenAt : first;
}
