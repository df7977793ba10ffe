import type { PacketPosition } from '../../../capture/packet.ts';
import { indexed } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { aboutResource, type Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import * as see from '../../findings/see.ts';
import { elapsed, isAfter, spanOf } from '../../instants.ts';
import { PROPAGATION_MILLIS } from '../../timings.ts';
import { adminOperations } from '../requests/shared/operations.ts';
import { type OutOfSyncPeriod, outOfSyncPeriods } from './shared/isr.ts';
import { outageBehind } from './shared/outages.ts';

export const isrShrunk: Rule = {
  code: 'isr-shrunk',
  docs: {
    title: 'Under-replicated partitions',
    what:
      'A replica is not in the ISR, so its partitions are under-replicated. Redpanda always lists all replicas as the ISR, so a lagging ' +
      'replica does not show there.',
    routineWhen:
      "The replica's broker is being restarted, or is catching up after a reassignment. Observers in Confluent Platform are outside the " +
      'ISR by design.',
    action: "Check the replica's broker. Produce requests with acks=all fail once the ISR is smaller than min.insync.replicas.",
  },
  causedBy: ['broker-stopped', 'broker-unresponsive', 'connection-refused'],
  *find(cluster) {
    const reassignments = indexed(adminOperations(cluster), (each) => (each.kind === 'reassigned' ? each.topic : null));
    const unplanned = outOfSyncPeriods(cluster).filter(
      (period) => !reassignments.get(period.topic)?.some(({ origin }) => isPartOfReassignment(period, origin.first)),
    );
    const causeOf = ({ nodeId, state }: OutOfSyncPeriod) =>
      outageBehind(cluster, nodeId, state) ?? `${nodeId} ${clusterIdOf(cluster, state.server)}`;
    for (const [cause, group] of indexed(unplanned, causeOf)) {
      const [{ nodeId, topic }] = group;
      const span = spanOf(group.map(({ state, back }) => ({ first: state.since, last: back ?? state.since })));
      const isBack = group.every(({ back }) => back !== null);
      const verb = group.some(({ before }) => before !== null) ? 'left' : 'was missing from';
      yield {
        message: message`${say.brokerNode(nodeId)} ${verb} the ISR of ${say.partitionsByName(group)}${isBack ? ', and rejoined it' : ''}`,
        count: group.length,
        ...span,
        ...aboutResource({ typeName: 'TOPIC', name: topic }),
        see: see.lines('AlterPartition,Metadata,DescribeTopicPartitions'),
        subjects: group.map(({ state }) => state),
        explainedBy: typeof cause === 'string' ? group.map(({ state }) => state) : [cause],
      };
    }
  },
};

/** Whether a reassignment that was requested at this time may have added the replica or removed it. */
function isPartOfReassignment({ state, before }: OutOfSyncPeriod, requested: PacketPosition): boolean {
  if (!isAfter(state.since, requested)) return false;
  // A new replica may take hours to catch up.
  if (before === null) return true;
  // When it has caught up, it takes the old one's place in the ISR.
  const isReplaced = state.isr.some((nodeId) => !before.isr.includes(nodeId));
  return isReplaced || elapsed(requested, state.since) < PROPAGATION_MILLIS;
}
