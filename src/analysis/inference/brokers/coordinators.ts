import { groupBy } from '../../../base/collections.ts';
import { isPseudonym } from '../../../contract/pseudonym.ts';
import { notCoordinatorErrors } from '../../../protocol/schema/error-codes.ts';
import { elapsed, isKnownBefore } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Broker, brokerWithId } from '../../entities/brokers/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import { type Partition, topicAt } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { ReplicationState } from '../../model/replication/partition-states.ts';
import { leaderMoves, offlineFromTheStart } from '../replication/leader-moves.ts';

const MIN_INT32 = -(2 ** 31);

/** The offline partition whose leader would have been the coordinator that a request needed. */
export interface MissingCoordinator {
  readonly failure: Failure;
  readonly partition: Partition;
  /** Its state without a leader. */
  readonly state: ReplicationState;
  readonly replicas: readonly Broker[];
}

/**
 * The partition of a group id or a transactional id: `Utils.abs(id.hashCode()) % partitions` (`GroupCoordinatorService.partitionFor`,
 * `TransactionStateManager.partitionFor`).
 */
export function partitionFor(id: string, partitions: number): number {
  let hash = 0;
  for (let index = 0; index < id.length; index++) hash = (Math.imul(hash, 31) + id.charCodeAt(index)) | 0;
  // Kafka's `Utils.abs` returns 0 for the one 32-bit integer that has no positive counterpart.
  return hash === MIN_INT32 ? 0 : Math.abs(hash) % partitions;
}

/** The periods in which each partition had no leader. `from` is null if no leader was seen before, and `to` if none was seen afterwards. */
const offlinePeriods = memoized((model) => {
  const initialPeriods = offlineFromTheStart(model).map(({ partition, state, recoveredAt }) => ({
    partition,
    state,
    from: null,
    to: recoveredAt ?? null,
  }));
  const laterPeriods = leaderMoves(model)
    .filter(({ newLeader }) => newLeader === null)
    .map((move) => ({ partition: move.partition, state: move.to, from: move.first, to: move.recoveredAt ?? null }));
  return groupBy([...initialPeriods, ...laterPeriods], ({ partition }) => partition);
});

/** Null unless the capture shows the partition count of the internal topic, and the partition without a leader during the errors. */
export function missingCoordinator(model: Model, failure: Failure): MissingCoordinator | null {
  if (!notCoordinatorErrors.has(failure.code)) return null;

  const partition = coordinatorPartitionOf(model, failure);
  if (partition === null) return null;

  const periods = offlinePeriods(model).get(partition) ?? [];
  const period = periods.find(({ from, to }) => {
    // Metadata may show the loss of a leader up to PROPAGATION_MILLIS after the errors that the loss caused.
    const beganAfterErrors = from !== null && elapsed(failure.last, from) > PROPAGATION_MILLIS;
    const endedBeforeErrors = to !== null && isKnownBefore(to, failure.first);
    return !beganAfterErrors && !endedBeforeErrors;
  });
  if (period === undefined) return null;

  const { state } = period;
  return { failure, partition, state, replicas: state.replicas.map((nodeId) => brokerWithId(model, nodeId, state.server)) };
}

function coordinatorPartitionOf(model: Model, failure: Failure): Partition | null {
  const id = failure.group?.id ?? transactionalIdOf(failure);
  // In a redacted capture the id is a pseudonym, whose hash differs from that of the real id. Pseudonyms begin with their kind,
  // here `group` or `text`.
  if (id === null || isPseudonym(id, 'group', 'text')) return null;

  const topic = topicAt(model, failure.group ? '__consumer_offsets' : '__transaction_state', failure.request.server);
  return topic.partitionCount === null ? null : topic.partition(partitionFor(id, topic.partitionCount));
}

export function transactionalIdOf({ resource, details }: Failure): string | null {
  return resource?.typeName === 'TRANSACTIONAL_ID' ? resource.name : details.transactionalId;
}
