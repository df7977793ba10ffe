import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { inOrder } from '../../../request/instants.ts';
import { type Broker, brokerWithId } from '../../entities/brokers.ts';
import type { LeaderState } from '../../entities/leaders.ts';
import { partitionHistories } from '../../entities/replicas.ts';
import type { Partition } from '../../entities/topics.ts';
import type { Model } from '../../model/model.ts';

/** A partition got another leader, or lost its leader. */
export interface LeaderMove {
  readonly partition: Partition;
  readonly from: LeaderState;
  readonly to: LeaderState;
  readonly oldLeader: Broker;
  /** Null if the partition went offline. */
  readonly newLeader: Broker | null;
  readonly first: PacketPosition;
  /** When the partition next had a leader. */
  readonly back: PacketPosition | undefined;
}

/** In order of time. */
export function leaderMoves(model: Model): LeaderMove[] {
  return inOrder(
    partitionHistories(model).flatMap(({ partition, leaders: states }) =>
      states.slice(1).flatMap((to, index) => {
        const from = states[index] as LeaderState;
        if (!isMove(from, to)) return [];
        const oldLeader = brokerWithId(model, from.leader, from.server);
        const newLeader = to.leader < 0 ? null : brokerWithId(model, to.leader, to.server);
        return { partition, from, to, oldLeader, newLeader, first: to.since, back: nextLeader(states, index + 1) };
      }),
    ),
  );
}

/** The partitions that had no leader, and no in-sync replica that could lead, when they were first listed. */
export function offlineFromTheStart(model: Model) {
  return partitionHistories(model).flatMap(({ partition, leaders: states }) => {
    const [state] = states;
    if (state === undefined || state.leader >= 0 || state.replicas.length === 0) return [];
    // A new partition is also without a leader for a moment, but its replicas are online.
    if (!state.isr.every((nodeId) => state.offlineReplicas?.includes(nodeId)) || state.offlineReplicas?.length === 0) return [];
    const replicas = state.replicas.map((nodeId) => brokerWithId(model, nodeId, state.server));
    return { partition, state, replicas, first: state.since, back: nextLeader(states, 0) };
  });
}

export type OfflinePeriod = Pick<LeaderMove, 'partition' | 'first' | 'back'>;

/** When a partition that got no leader again was last listed without one. */
export function lastSeenOffline({ partition, first }: OfflinePeriod): PacketPosition {
  const latest = partition.topic.stateOf(partition.index);
  return latest !== undefined && latest.leader < 0 ? latest.seen : first;
}

/**
 * Whether the leader really changed. Kafka gives each new leader a new epoch, whereas WarpStream names a different leader to each client
 * under the same epoch. All its agents accept records, so a Produce shows a move only between replicas.
 */
function isMove(from: LeaderState, to: LeaderState): boolean {
  const kinds = [from.sign?.kind, to.sign?.kind];
  const restsOnProduce =
    kinds.some((kind) => kind === 'acks=1' || kind === 'acks=all') && !kinds.includes('follower') && !kinds.includes('named');
  if (restsOnProduce && ![from, to].every(({ leader }) => leader < 0 || to.replicas.includes(leader))) return false;
  // Epoch 0 is that of a new topic's first leader.
  if (from.sign && to.leaderEpoch === 0) return false;
  const isSameEpoch = to.leaderEpoch >= 0 && to.leaderEpoch === from.leaderEpoch;
  return from.leader >= 0 && from.leader !== to.leader && (to.leader < 0 || !isSameEpoch);
}

/** When the partition first had a leader, searching from the state at index `from`. */
function nextLeader(states: readonly LeaderState[], from: number): PacketPosition | undefined {
  let index = from;
  while ((states[index]?.leader ?? 0) < 0) index++;
  return states[index]?.since;
}
