import { elapsed } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import type { Partition } from '../../entities/topics.ts';
import type { Model } from '../../model/model.ts';
import type { ListedState, ReplicationState } from '../../model/partition-states.ts';
import { replicaCountRange } from './replica-counts.ts';

// A replica may be outside the ISR only because a reassignment is adding or removing it. `states` are those of one partition, in order of
// time. Their `replicas` are empty if the message didn't list them.

/**
 * Whether a node that is missing from the first captured ISR counts as added by a reassignment, rather than as a replica that fell behind.
 */
export function isBeingAdded(model: Model, nodeId: number, partition: Partition, states: readonly ListedState[]): boolean {
  // Unless the first list of replicas has the node, nothing shows that it should have been in the ISR.
  const firstWithReplicas = states.find(({ replicas }) => replicas.length > 0);
  if (firstWithReplicas === undefined) return true;

  const wasReplicaAtFirst = firstWithReplicas.replicas.includes(nodeId);
  if (!wasReplicaAtFirst) return true;

  // The node was listed at first, but Metadata lists old and new replicas together, so it may be either. An offline one counts as old.
  if (firstWithReplicas.offlineReplicas?.includes(nodeId)) return false;
  if (model.operations.isAdding(firstWithReplicas.server, partition.topic.name, partition.index, nodeId)) return true;

  // If the node was removed later, the topic's replication factor may have been lowered, so the factor proves nothing.
  const staysReplica = partition.topic.stateOf(partition.index)?.replicas.includes(nodeId) === true;
  if (!staysReplica) return false;

  // With a factor of 3, replicas [1, 2, 3, 4] and ISR [1, 2, 3], the ISR is full, so node 4 is being added.
  const replicationFactor = replicaCountRange(model, partition.topic)?.least;
  const firstIsr = (states[0] ?? firstWithReplicas).isr;
  return replicationFactor !== undefined && firstIsr.length >= replicationFactor;
}

/**
 * Whether a node that left the ISR in this state was being removed from the replicas. A ZooKeeper controller shrinks the ISR first, and
 * AlterPartition does not list replicas, so a later state may be the first to show the removal.
 */
export function isBeingRemoved(nodeId: number, states: readonly ReplicationState[], index: number): boolean {
  const leftIsrAt = states[index]?.since ?? null;
  for (let later = index; later < states.length; later++) {
    const { replicas, isr, since } = states[later] as ReplicationState;
    if (isr.includes(nodeId) || elapsed(leftIsrAt, since) > PROPAGATION_MILLIS) return false;
    if (replicas.length > 0 && !replicas.includes(nodeId)) return true;
  }
  return false;
}
