import { unique } from '../../../../base/collections.ts';
import type { PartitionStateMembers } from '../../../../contract/partition-state.ts';
import { isoTime } from '../../../../contract/time.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { type Broker, brokerAt, brokerWithId } from '../../../entities/brokers/brokers.ts';
import type { LeaderState } from '../../../entities/replication/leader-claims.ts';
import { historiesOf, knownPartitions, leaderSignsOf } from '../../../entities/replication/replicas.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import type { ListedState, ReplicationState } from '../../../model/replication/partition-states.ts';
import type { Scope } from '../../../scope/scope.ts';

interface Leadership {
  readonly partition: Partition;
  /** The replicas and the ISR, as a response listed them. */
  readonly state: ListedState | undefined;
  /** May be newer than `state`, since other traffic also shows which broker leads. */
  readonly leaderState: LeaderState | undefined;
}

/** The leaders and ISRs of partitions at the end of a time window, for the rows of `traffic` and the pages of `describe`. */
export class LeaderQuery {
  readonly #scope: Scope;
  #partitions: readonly Partition[] | null = null;
  /** The last result is cached, because callers ask several questions about one partition in a row. */
  #cached: Leadership | null = null;

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** All partitions whose leader or state is known, whatever the filter. */
  partitions(): readonly Partition[] {
    const hasStateOrLeader = (partition: Partition) => this.stateOf(partition) !== undefined || this.leadingBroker(partition) !== null;
    this.#partitions ??= [...knownPartitions(this.#scope.model, 'all')].filter(hasStateOrLeader);
    return this.#partitions;
  }

  /** The state of a partition, as members of a row. */
  stateMembers(partition: Partition): PartitionStateMembers {
    const { state, leaderState } = this.#leadershipOf(partition);
    return {
      leader: leaderState?.leader ?? null,
      replicas: state?.replicas.length ? state.replicas : null,
      isr: state?.isr ?? null,
      offlineReplicas: state?.offlineReplicas ?? null,
      leaderEpoch: leaderState && leaderState.leaderEpoch >= 0 ? leaderState.leaderEpoch : null,
      stateTime: state ? isoTime(state.lastSeenBeforeWindowEnd) : null,
    };
  }

  /** The latest listed state by the end of the window, or else the first one after it. {@link leaderIdOf} may know a newer leader. */
  stateOf(partition: Partition): ListedState | undefined {
    return this.#leadershipOf(partition).state;
  }

  /** When the state of {@link stateOf} was last seen. */
  stateSeenAt(partition: Partition): PacketPosition | null {
    return this.stateOf(partition)?.lastSeenBeforeWindowEnd ?? null;
  }

  /** The leader's node id: -1 if the partition has no leader, and null if the capture doesn't show it. */
  leaderIdOf(partition: Partition): number | null {
    return this.#leadershipOf(partition).leaderState?.leader ?? null;
  }

  /**
   * The broker that leads the partition; null if there is none, or it is unknown. If no message gives the leader's node id, but exactly one
   * broker served the partition, that broker is taken as the leader.
   */
  leadingBroker(partition: Partition): Broker | null {
    const { model } = this.#scope;
    const { leaderState } = this.#leadershipOf(partition);
    if (leaderState !== undefined) return leaderState.leader < 0 ? null : brokerWithId(model, leaderState.leader, leaderState.server);

    // Without a node id, the signs of a leader are the requests that only a leader serves.
    const servingBrokers = unique(leaderSignsOf(model, partition), ({ firstRequest }) => brokerAt(model, firstRequest.server));
    if (servingBrokers.length > 1) return null;
    return servingBrokers[0] ?? null;
  }

  /** Takes the last entries that had begun by the end of the window. If there are none, it takes the first ones after it. */
  #leadershipOf(partition: Partition): Leadership {
    if (this.#cached?.partition === partition) return this.#cached;

    // A partition has one history for each time that its topic was created.
    const histories = historiesOf(this.#scope.model, partition);
    const beganByWindowEnd = ({ since }: ReplicationState) => this.#scope.isBeforeWindowEnd(since);
    const history = histories.findLast(({ leaders }) => leaders.some(beganByWindowEnd)) ?? histories[0];

    this.#cached = {
      partition,
      state: history?.states.findLast(beganByWindowEnd) ?? history?.states[0],
      leaderState: history?.leaders.findLast(beganByWindowEnd) ?? history?.leaders[0],
    };
    return this.#cached;
  }
}
