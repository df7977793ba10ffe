import { elapsed } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import type { Partition } from '../../entities/topics/topics.ts';
import type { Model } from '../../model/model.ts';
import type { ListedState, ReplicationState } from '../../model/replication/partition-states.ts';
import { replicaCountRange } from './replica-counts.ts';

// A replica may be outside the ISR only because a reassignment is adding or removing it. `states` are those of one partition, in order of
// time. Their `replicas` are empty if the message didn't list them.

/**
 * Whether a node that is missing from the first captured ISR counts as added by a reassignment, rather than as a replica that fell behind.
 */
export function isBeingAdded(model: Model, nodeId: number, partition: Partition, states: readonly ListedState[]): boolean {
  // A node counts as fallen behind only if it is known to have been a replica from the start.
  const firstListing = states.find(({ replicas }) => replicas.length > 0);
  if (firstListing === undefined) return true;
  if (!firstListing.replicas.includes(nodeId)) return true;

  // During a reassignment, Metadata lists old and new replicas together. An offline replica counts as old.
  if (firstListing.offlineReplicas?.includes(nodeId)) return false;
  if (model.operations.isAdding(firstListing.server, partition.topic.name, partition.index, nodeId)) return true;

  // A node beyond a full ISR is new, such as node 4 with ISR [1, 2, 3] and a replication factor of 3. The node must also stay a replica,
  // or else the factor may just have been lowered from 4 to 3.
  const staysReplica = partition.topic.stateOf(partition.index)?.replicas.includes(nodeId) === true;
  return staysReplica && beginsWithFullIsr(model, partition, states);
}

function beginsWithFullIsr(model: Model, { topic }: Partition, [firstState]: readonly ListedState[]): boolean {
  const replicationFactor = replicaCountRange(model, topic)?.least;
  if (firstState === undefined || replicationFactor === undefined) return false;
  return firstState.isr.length >= replicationFactor;
}

/**
 * Whether a node that left the ISR in `states[shrinkIndex]` was being removed from the replicas. A later state may be the first to show the
 * removal: a ZooKeeper controller shrinks the ISR first, and AlterPartition does not list replicas.
 */
export function isBeingRemoved(nodeId: number, states: readonly ReplicationState[], shrinkIndex: number): boolean {
  const leftIsrAt = states[shrinkIndex]?.since ?? null;
  for (let index = shrinkIndex; index < states.length; index++) {
    const { replicas, isr, since } = states[index] as ReplicationState;
    if (isr.includes(nodeId) || elapsed(leftIsrAt, since) > PROPAGATION_MILLIS) return false;
    if (replicas.length > 0 && !replicas.includes(nodeId)) return true;
  }
  return false;
}
