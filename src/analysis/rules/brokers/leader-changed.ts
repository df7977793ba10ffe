import { grouped, indexed, maxOf, type NonEmpty, unique } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { apiKeysOf } from '../../../protocol/schema/api-keys.ts';
import { brokerWithId, clusterIdOf } from '../../entities/brokers.ts';
import { type Partition, topicAt } from '../../entities/topics.ts';
import { aboutResource, type Finding, type Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { partitionHistories } from '../../inference/brokers/isr.ts';
import { outageBehind } from '../../inference/brokers/outages.ts';
import { adminOperations } from '../../inference/requests/operations.ts';
import { elapsed, inOrder, isAfter, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { PartitionState } from '../../model/topics.ts';

export const leaderChanged: Rule = {
  code: 'leader-changed',
  docs: {
    title: 'Leader change or offline partition',
    what: 'Another broker became the leader of some partitions, or the partitions lost their leader and went offline.',
    routineWhen: 'Clients reach the new leader within seconds, as in a rolling restart or a reassignment.',
    action: "If the change was not planned, read the old leader's log at that time.",
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', 'connection-refused', 'cluster-changed'],
  *find(cluster) {
    const planned = indexed(adminOperations(cluster), (each) =>
      each.kind === 'reassigned' || each.kind === 'preferred-election' ? topicAt(cluster, each.topic, each.origin.server) : null,
    );
    const causeOf = ({ partition, from, to }: Move) =>
      outageBehind(cluster, from.leader, to) ??
      planned.get(partition.topic)?.findLast(({ origin }) => isAfter(to.since, origin.first))?.origin.first ??
      outageBehind(cluster, to.leader, to);
    for (const [cause, all] of indexed(detectMoves(cluster), causeOf)) {
      const away = cause !== undefined && 'nodeId' in cause ? cause.nodeId : null;
      for (const group of grouped(all, ({ to }) => [to.leader < 0, to.leader === away, clusterIdOf(cluster, to.server)])) {
        yield {
          ...describe(cluster, group),
          count: group.length,
          ...spanOf(group.map(({ to }) => to.since)),
          ...aboutResource({ typeName: 'TOPIC', name: group[0].partition.topic.name }),
          evidence: { view: 'lines', apis: apiKeysOf('Metadata', 'DescribeTopicPartitions') },
          explainedBy: cause === undefined ? group.map(({ to }) => to) : [cause],
        };
      }
    }
  },
};

/** A partition got another leader, or lost its leader. */
interface Move {
  readonly partition: Partition;
  readonly from: PartitionState;
  readonly to: PartitionState;
  readonly first: PacketPosition;
  /** When the partition next had a leader. */
  readonly back: PacketPosition | undefined;
}

function detectMoves(cluster: Cluster): Move[] {
  return inOrder(
    [...partitionHistories(cluster)].flatMap(({ partition, states }) =>
      states.slice(1).flatMap((to, index) => {
        const from = states[index] as PartitionState;
        return isMove(from, to) ? { partition, from, to, first: to.since, back: nextLeader(states, index + 1) } : [];
      }),
    ),
  );
}

/** Either all of `moves` end with a leader, or none does. */
function describe(cluster: Cluster, moves: NonEmpty<Move>): Pick<Finding, 'title' | 'text' | 'about' | 'harm'> {
  const leadersOf = (side: 'from' | 'to') => unique(moves, (move) => brokerWithId(cluster, move[side].leader, move[side].server));
  const partitions = unique(moves, ({ partition }) => partition);
  const topics = unique(partitions, ({ topic }) => topic);
  const oldLeaders = leadersOf('from');
  const which = say.partitions(partitions);
  if (moves[0].to.leader >= 0) {
    const newLeaders = leadersOf('to');
    return {
      title: message`${which} got a new leader`,
      text: [message`the leadership of ${which} moved from ${say.brokers(oldLeaders)} to ${say.brokers(newLeaders)}`],
      about: { brokers: [...oldLeaders, ...newLeaders], topics },
    };
  }
  const millis = maxOf(moves, ({ first, back }) => elapsed(first, back ?? cluster.capture.end));
  const effect = message`${which} went offline and had no leader`;
  return {
    title: message`${which} went offline`,
    text: [
      message`${which} had no leader`,
      message`the last ${oldLeaders.length === 1 ? 'leader was' : 'leaders were'} ${say.brokers(oldLeaders)}`,
      moves.every(({ back }) => back !== undefined) && message`the capture shows a leader again after ${say.duration(millis)}`,
    ],
    about: { brokers: oldLeaders, topics },
    harm: { kind: 'blocked', clients: 1, millis, effect },
  };
}

/**
 * Whether the leader really changed. Kafka gives each new leader a new epoch, whereas WarpStream names a different leader to each client
 * under the same epoch.
 */
function isMove(from: PartitionState, to: PartitionState): boolean {
  const isSameEpoch = to.leaderEpoch >= 0 && to.leaderEpoch === from.leaderEpoch;
  return from.leader >= 0 && from.leader !== to.leader && (to.leader < 0 || !isSameEpoch);
}

/** When the partition first had a leader, searching from the state at index `from`. */
function nextLeader(states: readonly PartitionState[], from: number): PacketPosition | undefined {
  let index = from;
  while ((states[index]?.leader ?? 0) < 0) index++;
  return states[index]?.since;
}
