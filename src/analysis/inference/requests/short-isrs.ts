import { groupBy } from '../../../base/collections.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { brokersOf, type Failure, failuresOf, mayBeCoordinatorError } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { type OutOfSyncPeriod, outOfSyncPeriods } from '../brokers/isr.ts';
import { minIsrErrors } from './blame.ts';

/** For each NOT_ENOUGH_REPLICAS, the replicas of its topic that were out of sync at the refusing leader. */
export const shortIsrs = memoized((model): ReadonlyMap<Failure, OutOfSyncPeriod[]> => {
  const failures = failuresOf(model).filter(({ effectiveCode }) => minIsrErrors.has(effectiveCode));
  const byTopic = groupBy(failures.length === 0 ? [] : outOfSyncPeriods(model), ({ partition }) => partition.topic);
  return new Map(
    failures.map((failure) => {
      const periods = (failure.topic && byTopic.get(failure.topic)) ?? [];
      return [failure, periods.filter((period) => mayCoincide(period, failure) && mayBeTooShort(model, period, failure))];
    }),
  );
});

/**
 * The ISR is known only when a response lists it, so a replica may have left it at any time since the previous listing. If there was none,
 * it may have left before the capture began.
 */
function mayCoincide({ state, before, back }: OutOfSyncPeriod, { first, last, recovered }: Failure): boolean {
  const isLater = elapsed(last, before?.seen ?? null) > PROPAGATION_MILLIS || elapsed(recovered, state.since) > PROPAGATION_MILLIS;
  return !isLater && !(elapsed(back, first) > 0);
}

/** If min.insync.replicas exceeds the replication factor, a full ISR would not have helped. */
function mayBeTooShort(model: Model, { partition, state }: OutOfSyncPeriod, failure: Failure): boolean {
  if (!brokersOf(model, [failure]).some(({ nodeId }) => (nodeId ?? state.leader) === state.leader)) return false;
  const topic = { type: TOPIC, name: partition.topic.name };
  const required = Number(model.configs.undisputedValueAt(topic, 'min.insync.replicas', failure.first, state.server)?.value ?? Number.NaN);
  if (Number.isNaN(required) && mayBeCoordinatorError(failure)) return false;
  return !(state.isr.length >= required) && !(state.replicas.length > 0 && state.replicas.length < required);
}
