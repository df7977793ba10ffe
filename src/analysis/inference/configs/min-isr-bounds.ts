import type { ConfigChange } from '../../../configs/levels/change.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { isKnownBefore } from '../../../request/instants.ts';
import { mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import { type Failure, mayBeCoordinatorError } from '../../entities/failures.ts';
import type { Model } from '../../model/model.ts';
import { shortIsrs } from '../replication/short-isrs.ts';
import { configApplies, minIsrErrors } from '../requests/change-effects.ts';

// What refused writes prove about a value of min.insync.replicas that no response shows.

export const MIN_ISR_KEY = 'min.insync.replicas';

/**
 * Whether a failure before a change shows that the change lowered min.insync.replicas, although its old value is unknown. A leader refuses
 * writes only while its ISR is smaller than that value, and the ISR has at least the leader (`Partition.appendRecordsToLeader`).
 */
export function showsHigherMinIsr(model: Model, change: ConfigChange, failure: Failure): boolean {
  const { from, to, notBefore, server } = change;
  if (from.value !== null || to.value === null) return false;

  const isShortIsr = failure.request.apiKey === PRODUCE && minIsrErrors.has(failure.effectiveCode) && !mayBeCoordinatorError(failure);
  if (!isShortIsr || !isKnownBefore(failure.first, notBefore) || !mayBeOneCluster(model, server, failure.request.server)) return false;
  if (!configApplies(model, change, MIN_ISR_KEY, failure)) return false;

  const newValue = Number(to.value);
  const periods = shortIsrs(model).get(failure) ?? [];
  return newValue === 1 || (periods.length > 0 && periods.every(({ state }) => state.isr.length >= newValue));
}
