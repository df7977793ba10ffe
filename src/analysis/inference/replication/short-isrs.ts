import { groupBy } from '../../../base/collections.ts';
import { TOPIC } from '../../../protocol/schema/enums.ts';
import { elapsed } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { brokersThatReturned, type Failure, failuresOf, mayBeCoordinatorError } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import { minIsrErrors } from '../requests/change-effects.ts';
import { hadRejoinedBefore, type OutOfSyncPeriod, outOfSyncPeriods } from './isr.ts';

/** For each NOT_ENOUGH_REPLICAS, the replicas of its topic that were out of sync at the refusing leader. */
export const shortIsrs = memoized((model): ReadonlyMap<Failure, OutOfSyncPeriod[]> => {
  const failures = failuresOf(model).filter(({ effectiveCode }) => minIsrErrors.has(effectiveCode));
  return new Map(failures.map((failure) => [failure, periodsThatMayExplain(model, failure)]));
});

const periodsByTopic = memoized((model) => groupBy(outOfSyncPeriods(model), ({ partition }) => partition.topic));

function periodsThatMayExplain(model: Model, failure: Failure): OutOfSyncPeriod[] {
  if (failure.topic === null) return [];

  const periods = periodsByTopic(model).get(failure.topic) ?? [];
  return periods.filter((period) => mayCoincide(period, failure) && mayBeTooShort(model, period, failure));
}

/** Whether a replica may have been out of sync during a failure. The ISR in a response may be out of date by up to PROPAGATION_MILLIS. */
function mayCoincide(period: OutOfSyncPeriod, failure: Failure): boolean {
  if (hadRejoinedBefore(period, failure.first)) return false;

  const lastSeenInSyncAt = period.inSyncState?.lastSeenAt ?? null;
  const firstSeenOutOfSyncAt = period.state.since;
  // If a time is unknown, `elapsed` is NaN and rules nothing out.
  const wasInSyncAfterErrors = elapsed(failure.last, lastSeenInSyncAt) > PROPAGATION_MILLIS;
  if (wasInSyncAfterErrors) return false;

  const leftIsrAfterRecovery = elapsed(failure.recoveredAt, firstSeenOutOfSyncAt) > PROPAGATION_MILLIS;
  return !leftIsrAfterRecovery;
}

/** Whether the partition's leader may have returned the error because this ISR was smaller than `min.insync.replicas`. */
function mayBeTooShort(model: Model, { partition, state }: OutOfSyncPeriod, failure: Failure): boolean {
  const mayBeFromLeader = brokersThatReturned(model, [failure]).some(({ nodeId }) => nodeId === null || nodeId === state.leader);
  if (!mayBeFromLeader) return false;

  const topic = { type: TOPIC, name: partition.topic.name };
  const configValue = model.configs.undisputedValueAt(topic, 'min.insync.replicas', failure.first, state.server)?.value ?? null;
  const minIsr = configValue === null ? Number.NaN : Number(configValue);
  // Without the config, trust the error code, unless the leader may have sent it in place of an error of the transaction coordinator.
  if (Number.isNaN(minIsr)) return !mayBeCoordinatorError(failure);

  // With fewer replicas than min.insync.replicas, even a full ISR would not have helped.
  const areReplicasKnown = state.replicas.length > 0;
  if (areReplicasKnown && state.replicas.length < minIsr) return false;
  return state.isr.length < minIsr;
}
