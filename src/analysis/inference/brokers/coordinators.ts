import { groupBy } from '../../../base/collections.ts';
import { isPseudonym } from '../../../contract/pseudonym.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { elapsed } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { type Broker, brokerWithId } from '../../entities/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import { type Partition, topicAt } from '../../entities/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { PartitionState } from '../../model/topics.ts';
import { leaderMoves, offlineFromTheStart } from './leader-moves.ts';

const coordinatorErrors = errorCodesOf('COORDINATOR_NOT_AVAILABLE', 'NOT_COORDINATOR');
const MIN_INT32 = -(2 ** 31);

/** The offline partition whose leader would have been the coordinator that a request needed. */
export interface MissingCoordinator {
  readonly failure: Failure;
  readonly partition: Partition;
  /** Its state without a leader. */
  readonly state: PartitionState;
  readonly replicas: readonly Broker[];
}

/**
 * The partition of a group id or a transactional id: `Utils.abs(id.hashCode()) % partitions` (`GroupCoordinatorService.partitionFor`,
 * `TransactionStateManager.partitionFor`).
 */
export function partitionFor(id: string, partitions: number): number {
  let hash = 0;
  for (let index = 0; index < id.length; index++) hash = (Math.imul(hash, 31) + id.charCodeAt(index)) | 0;
  return hash === MIN_INT32 ? 0 : Math.abs(hash) % partitions;
}

/** When each partition had no leader. `from` is null if no leader was seen before. */
const offlinePeriods = memoized((model) => {
  const fromTheStart = offlineFromTheStart(model).map(({ partition, state, back }) => ({ partition, state, from: null, back }));
  const later = leaderMoves(model).flatMap(({ partition, to, back }) =>
    to.leader < 0 ? { partition, state: to, from: to.since, back } : [],
  );
  return groupBy([...fromTheStart, ...later], ({ partition }) => partition);
});

/** Null unless the capture shows the partition count of the internal topic, and the partition without a leader during the errors. */
export function missingCoordinator(model: Model, failure: Failure): MissingCoordinator | null {
  const { code, request, group, first, last } = failure;
  const id = group?.id ?? transactionalIdOf(failure);
  // The hash of a pseudonym differs from that of the id.
  if (!coordinatorErrors.has(code) || id === null || isPseudonym(id, 'group', 'text')) return null;
  const topic = topicAt(model, group ? '__consumer_offsets' : '__transaction_state', request.server);
  if (topic.partitionCount === null) return null;
  const partition = topic.partition(partitionFor(id, topic.partitionCount));
  const { state } =
    offlinePeriods(model)
      .get(partition)
      ?.find(({ from, back = null }) => !(elapsed(last, from) > PROPAGATION_MILLIS || elapsed(back, first) > 0)) ?? {};
  if (state === undefined) return null;
  return { failure, partition, state, replicas: state.replicas.map((nodeId) => brokerWithId(model, nodeId, state.server)) };
}

export function transactionalIdOf({ resource, details }: Failure): string | null {
  return resource?.typeName === 'TRANSACTIONAL_ID' ? resource.name : details.transactionalId;
}
