import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { type Quota, type QuotaClient, quotaEntitiesOf, quotaId, quotaKeysOf, quotasInOrder } from '../../../protocol/schema/quotas.ts';
import { accessControlAt } from '../../entities/access/access.ts';
import type { EntryMoment } from '../../entities/access/entry-history.ts';
import type { Failure } from '../../entities/failures.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import type { Model } from '../../model/model.ts';
import { THROTTLED } from '../../model/requests/errors.ts';
import { quotaClientOf, userOfQuota } from './quota-decisions.ts';

// A quota is set for an entity: a user, a client id, both, or the default of either. Of the quotas that match a client, the one with the
// highest precedence is effective.

const quotaErrors = new Set([THROTTLED, ...errorCodesOf('THROTTLING_QUOTA_EXCEEDED')]);

/**
 * The quota that applied to a throttled client as a result of a change. Null if the change didn't lower the client's quota, or if another
 * quota applied by the time of the throttling.
 */
export function loweredQuota(model: Model, change: Extract<AdminOperation, { kind: 'quota' }>, failure: Failure): Quota | null {
  const { entity, key, value, request } = change;
  if (!quotaErrors.has(failure.code) || !quotaKeysOf(failure.request.apiKey).includes(key)) return null;

  const { user, clientId } = quotaClientOf(model, failure.request);
  // A client whose login the capture lacks may be the user that the change names.
  const client = { user: user ?? userOfQuota(change), clientId };
  const { quotas } = accessControlAt(model, request.server);
  const effectiveQuotaAt = (moment: EntryMoment) => {
    const [highestPrecedence] = quotasInOrder(client, key, (target) => quotas.entryAt(target, moment));
    return highestPrecedence;
  };

  const newQuota = effectiveQuotaAt({ at: request.sentAt });
  if (newQuota === undefined || !affectsClient(change, client, newQuota)) return null;
  const quotaWhenThrottled = effectiveQuotaAt({ at: failure.first });
  if (quotaWhenThrottled !== newQuota) return null;

  // Removing a quota of unknown value counts as lowering, since that value may have been higher than the one that applies now.
  const beforeChange = { at: request.sentAt, isJustBefore: true };
  const isRemoval = value === null;
  const removesUnknownValue = isRemoval && quotas.entryAt({ entity, key }, beforeChange) === undefined;
  if (removesUnknownValue) return newQuota;

  const oldQuota = effectiveQuotaAt(beforeChange);
  const isFirstQuota = oldQuota === undefined;
  return isFirstQuota || newQuota.value < oldQuota.value ? newQuota : null;
}

/** Whether a change set the quota that is now effective for a client, or removed one that had overridden it. */
function affectsClient({ entity: changedEntity, key }: Pick<Quota, 'entity' | 'key'>, client: QuotaClient, effectiveQuota: Quota): boolean {
  const idsByFallingPrecedence = quotaEntitiesOf(client).map((entity) => quotaId({ entity, key }));
  const effectiveIndex = idsByFallingPrecedence.indexOf(quotaId({ entity: effectiveQuota.entity, key }));
  const changedIndex = idsByFallingPrecedence.indexOf(quotaId({ entity: changedEntity, key }));
  const matchesClient = changedIndex >= 0;
  return matchesClient && changedIndex <= effectiveIndex;
}
