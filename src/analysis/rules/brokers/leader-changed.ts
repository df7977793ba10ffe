import type { PacketPosition } from '../../../capture/packet.ts';
import { grouped, indexed, maxOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { aboutResource, type Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, inOrder, isAfter, spanOf } from '../../instants.ts';
import type { PartitionChange, PartitionState } from '../../model/topics.ts';
import { adminOperations } from '../requests/shared/operations.ts';
import { outageBehind } from './shared/outages.ts';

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
    const moves = inOrder(
      [...cluster.topics.histories()].flatMap(({ topic, partition, states }) =>
        states.slice(1).flatMap((to, index) => {
          const from = states[index] as PartitionState;
          return isMove(from, to)
            ? { topic, partition, from, to, first: to.since, until: nextLeader(states, index + 1) ?? cluster.capture.end }
            : [];
        }),
      ),
    );
    const planned = indexed(adminOperations(cluster), (each) =>
      each.kind === 'reassigned' || each.kind === 'preferred-election' ? each.topic : null,
    );
    const causeOf = ({ topic, from, to }: PartitionChange) =>
      outageBehind(cluster, from.leader, to) ??
      planned.get(topic)?.findLast(({ origin }) => isAfter(to.since, origin.first))?.origin.first ??
      outageBehind(cluster, to.leader, to);
    for (const [cause, all] of indexed(moves, causeOf)) {
      const away = cause !== undefined && 'nodeId' in cause ? cause.nodeId : null;
      for (const group of grouped(all, ({ to }) => [to.leader < 0, to.leader === away, clusterIdOf(cluster, to.server)])) {
        const brokers = (side: 'from' | 'to') =>
          say.listed([...new Set(group.map((each) => each[side].leader))].map((nodeId) => say.brokerNode(nodeId)));
        const isOffline = group[0].to.leader < 0;
        const sentence = isOffline
          ? message`${say.partitionsByName(group)} had no leader after ${brokers('from')}`
          : message`The leader of ${say.partitionsByName(group)} moved from ${brokers('from')} to ${brokers('to')}`;
        yield {
          message: sentence,
          count: group.length,
          ...spanOf(group.map(({ to }) => to.since)),
          ...aboutResource({ typeName: 'TOPIC', name: group[0].topic }),
          see: see.lines('Metadata,DescribeTopicPartitions'),
          harm: isOffline
            ? { kind: 'blocked', clients: 1, millis: maxOf(group, ({ first, until }) => elapsed(first, until)), effect: sentence }
            : null,
          explainedBy: cause === undefined ? group.map(({ to }) => to) : [cause],
        };
      }
    }
  },
};

/** Kafka gives each new leader a new epoch. WarpStream names another leader to each client without one. */
function isMove(from: PartitionState, to: PartitionState): boolean {
  const isSameEpoch = to.leaderEpoch >= 0 && to.leaderEpoch === from.leaderEpoch;
  return from.leader >= 0 && from.leader !== to.leader && (to.leader < 0 || !isSameEpoch);
}

/** When the partition had a leader, from one of its states on. */
function nextLeader(states: readonly PartitionState[], from: number): PacketPosition | undefined {
  let index = from;
  while ((states[index]?.leader ?? 0) < 0) index++;
  return states[index]?.since;
}
