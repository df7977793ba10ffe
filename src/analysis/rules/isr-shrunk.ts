import type { PacketPosition } from '../../capture/packet.ts';
import { indexed } from '../../printed/grouped.ts';
import { message } from '../../printed/message.ts';
import { adminOperations } from '../findings/operations.ts';
import { outageBehind } from '../findings/outages.ts';
import { aboutResource, type Rule } from '../findings/rule.ts';
import * as say from '../findings/say.ts';
import * as see from '../findings/see.ts';
import { spanOf } from '../instants.ts';
import type { Cluster } from '../model/cluster.ts';
import type { PartitionState } from '../model/topics.ts';

interface Absence {
  readonly nodeId: number;
  readonly topic: string;
  readonly partition: number;
  /** The first without it in the ISR. */
  readonly state: PartitionState;
  readonly hasLeft: boolean;
  back: PacketPosition | null;
}

export const isrShrunk: Rule = {
  code: 'isr-shrunk',
  docs: {
    what: 'A replica is not in the ISR, so its partitions are under-replicated.',
    routineWhen: 'Its broker is being restarted, or is catching up after a reassignment.',
    action: 'Check that broker. Produce with acks=all fails once the ISR is smaller than min.insync.replicas.',
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', 'connection-refused'],
  *find(cluster) {
    for (const [cause, group] of indexed(absences(cluster), ({ nodeId, state }) => outageBehind(cluster, nodeId, state) ?? nodeId)) {
      const [{ nodeId, topic }] = group;
      const span = spanOf(group.map(({ state, back }) => ({ first: state.since, last: back ?? state.since })));
      const isBack = group.every(({ back }) => back !== null);
      const verb = group.some(({ hasLeft }) => hasLeft) ? 'left' : 'was missing from';
      yield {
        message: message`${say.broker(nodeId)} ${verb} the ISR of ${say.partitions(group)}${isBack ? ', and rejoined it' : ''}`,
        count: group.length,
        ...span,
        ...aboutResource({ typeName: 'TOPIC', name: topic }),
        see: see.lines('AlterPartition,Metadata,DescribeTopicPartitions'),
        subjects: group.map(({ state }) => state),
        explainedBy: typeof cause === 'number' ? group.map(({ state }) => state) : [cause],
      };
    }
  },
};

function absences(cluster: Cluster): Absence[] {
  const all: Absence[] = [];
  const reassigned = new Set(adminOperations(cluster).flatMap((each) => (each.kind === 'reassigned' ? each.topic : [])));
  for (const { topic, partition, states } of cluster.topics.histories()) {
    const replicas = states.at(-1)?.replicas ?? [];
    // A replica that a reassignment adds or removes has not fallen behind.
    const isReplicaThroughout = (nodeId: number) => states.every((state) => state.replicas.length === 0 || state.replicas.includes(nodeId));
    for (const nodeId of reassigned.has(topic) ? [] : (replicas.length > 0 ? replicas : states[0].isr).filter(isReplicaThroughout)) {
      let open: Absence | null = null;
      for (const state of states) {
        if (state.isr.includes(nodeId)) {
          if (open !== null) open.back = state.since;
          open = null;
        } else if (open === null) {
          open = { nodeId, topic, partition, state, hasLeft: state !== states[0], back: null };
          all.push(open);
        }
      }
    }
  }
  return all;
}
