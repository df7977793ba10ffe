import { unique } from '../../../base/collections.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { type Quota, type QuotaClient, quotaEntitiesOf, quotaId, quotaKeysOf, quotasInOrder } from '../../../protocol/schema/quotas.ts';
import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { accessControlAt, principalOf } from '../../entities/access.ts';
import { mayBeOneCluster } from '../../entities/brokers.ts';
import type { EntryMoment } from '../../entities/entry-history.ts';
import type { Failure } from '../../entities/failures.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { flowsOf } from '../../entities/topics.ts';
import { THROTTLED } from '../../model/errors.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';

// A quota is set for an entity: a user, a client id, both, or the default of either. Of the entities that match a client and have a quota,
// the one with the highest precedence applies. `quotas.entryAt` is null if an entity has no quota, and undefined if that is unknown.

const quotaErrors = new Set([THROTTLED, ...errorCodesOf('THROTTLING_QUOTA_EXCEEDED')]);
/** A broker measures a rate over 10 to 11 s (`quota.window.num`). */
const WINDOW_SECONDS = 11;
/** Producers that sent less than this fraction of a quota can't have caused the throttling. */
const FAR_BELOW_FRACTION = 0.1;
/** Producers whose traffic may have been a single burst can't have caused the throttling if it fits into this fraction of the quota. */
const MAX_BURST_FRACTION = 0.8;
/**
 * Stands in for an unknown user. Kafka allows no quota for the empty name (`ClientQuotaControlManager.validateEntity`). So `entryAt` knows
 * about this user only if the capture lists the quotas of all users.
 */
const UNNAMED_USER = '';

/** The user is the principal without its type: `alice` for `User:alice`. */
export function quotaClientOf(model: Model, request: RequestInfo): QuotaClient {
  return { user: principalOf(model, request)?.replace(/^[^:]*:/, '') ?? null, clientId: request.client.id };
}

/** The known quotas of one key for the sender of a request, in order of precedence. */
export function quotasFor(model: Model, request: RequestInfo, key: string): Quota[] {
  const { quotas } = accessControlAt(model, request.server);
  return quotasInOrder(quotaClientOf(model, request), key, (target) => quotas.entryAt(target, { at: request.answeredAt }));
}

/** If the sender's login is not in the capture: for each user with quotas of its own, those that would apply if the sender were that user. */
export function quotasOfPossibleUsers(model: Model, request: RequestInfo): Quota[] {
  const { user, clientId } = quotaClientOf(model, request);
  if (user !== null) return [];

  const { quotas } = accessControlAt(model, request.server);
  const users = unique(quotas.targets, userOfQuota).filter((name) => name !== null);
  const quotaOfUser = (name: string, key: string) =>
    quotasInOrder({ user: name, clientId }, key, (target) => quotas.entryAt(target, { at: request.answeredAt }))[0];

  return quotaKeysOf(request.apiKey)
    .flatMap((key) => users.flatMap((name) => quotaOfUser(name, key) ?? []))
    .filter((quota) => userOfQuota(quota) !== null);
}

/** Null for the default user, and for a quota without a user. */
export function userOfQuota({ entity }: Pick<Quota, 'entity'>): string | null {
  return entity.find(({ type }) => type === 'user')?.name ?? null;
}

/**
 * Whether the capture proves that no entity with higher precedence than `quota` had a quota of this key. Without `quota`, it checks all
 * entities that match the client. If its user is unknown, the capture must list the quotas of all users.
 */
export function showsAllOverridingQuotas(model: Model, request: RequestInfo, key: string, quota: Quota | undefined): boolean {
  const { quotas } = accessControlAt(model, request.server);
  const { user, clientId } = quotaClientOf(model, request);
  const entries = quotaEntitiesOf({ user: user ?? UNNAMED_USER, clientId }).map((entity) =>
    quotas.entryAt({ entity, key }, { at: request.answeredAt }),
  );

  const precedingEntries = quota === undefined ? entries : entries.slice(0, entries.indexOf(quota));
  const areAllKnown = precedingEntries.every((entry) => entry !== undefined);
  return model.operations.hasAllChanges && areAllKnown;
}

/**
 * The quota that applied to a throttled client as a result of a change. Null if the change didn't lower the client's quota, or if another
 * quota applied by the time of the throttling.
 */
export function loweredQuota(model: Model, change: Extract<AdminOperation, { kind: 'quota' }>, failure: Failure): Quota | null {
  const { key, value, request } = change;
  if (!quotaErrors.has(failure.code) || !quotaKeysOf(failure.request.apiKey).includes(key)) return null;

  const { user, clientId } = quotaClientOf(model, failure.request);
  // A client whose login the capture lacks may be the user that the change names.
  const client = { user: user ?? userOfQuota(change), clientId };
  const { quotas } = accessControlAt(model, request.server);
  const effectiveQuotaAt = (moment: EntryMoment) => quotasInOrder(client, key, (target) => quotas.entryAt(target, moment))[0];

  const newQuota = effectiveQuotaAt({ at: request.sentAt });
  if (newQuota === undefined || effectiveQuotaAt({ at: failure.first }) !== newQuota) return null;
  if (!affectsClient(change, client, newQuota)) return null;

  // After a quota is removed, the next one in order of precedence applies. If the removed value is unknown, it may have been higher.
  const beforeChange = { at: request.sentAt, isBefore: true };
  const removesUnknownValue = value === null && quotas.entryAt(change, beforeChange) === undefined;
  if (removesUnknownValue) return newQuota;

  const oldQuota = effectiveQuotaAt(beforeChange);
  return oldQuota === undefined || newQuota.value < oldQuota.value ? newQuota : null;
}

/** Whether the changed entity matches a client, and has at least the precedence of the quota that applies after the change. */
function affectsClient({ entity: changedEntity, key }: Pick<Quota, 'entity' | 'key'>, client: QuotaClient, effectiveQuota: Quota): boolean {
  const idsByPrecedence = quotaEntitiesOf(client).map((entity) => quotaId({ entity, key }));
  const changedIndex = idsByPrecedence.indexOf(quotaId({ entity: changedEntity, key }));
  const effectiveIndex = idsByPrecedence.indexOf(quotaId({ entity: effectiveQuota.entity, key }));
  // Index 0 has the highest precedence. The indexes are equal if the change set the effective quota. `changedIndex` is lower if the change
  // removed a quota that had overridden the effective one.
  return changedIndex >= 0 && changedIndex <= effectiveIndex;
}

/** A producer's flow is what one client wrote to one topic. */
const producerFlows = memoized((model) => flowsOf(model).filter(({ role }) => role === 'producer'));

/** Whether the captured producers that may share a quota sent far too little to exceed it, before one of them was throttled. */
export function sentFarLessThan(model: Model, { entity, key, value }: Quota, { request, first }: Failure): boolean {
  if (key !== 'producer_byte_rate' || request.apiKey !== PRODUCE) return false;

  const isByClientId = entity.some(({ type }) => type === 'client-id');
  const windowEnd = secondsOf(first);
  const capturedSeconds = Math.min(WINDOW_SECONDS, elapsed(model.capture.start, first) / 1000);

  // For a quota of 1 MB/s and a fully captured window, the threshold is 0.1 × 1 MB/s × 11 s = 1.1 MB.
  let bytesBelowThreshold = FAR_BELOW_FRACTION * value * capturedSeconds;
  for (const { request: produce, principal, volume } of producerFlows(model)) {
    const sharesQuota = isByClientId ? produce.client.id === request.client.id : principal === request.principal;
    if (!sharesQuota || !mayBeOneCluster(model, produce.server, request.server)) continue;

    const windowStart = volume.resolution.bucketOf(windowEnd - WINDOW_SECONDS);
    const weight = bucketWeight(volume.resolution.seconds);
    for (const { time, bytes } of volume.buckets()) {
      if (time >= windowStart && time <= windowEnd) bytesBelowThreshold -= weight * bytes;
    }
    if (bytesBelowThreshold <= 0) break;
  }
  return bytesBelowThreshold > 0;
}

/**
 * The share of a time bucket's bytes that counts as sent within the quota window. A bucket that is wider than the window counts in
 * proportion: one of 32 s has the weight 11/32.
 *
 * But all the bytes of a very wide bucket may have been one burst within the window, so the weight is at least 0.1 / 0.8 = 1/8. For
 * example, a quota of 1 MB/s allows 11 MB in a window. A bucket with 80 % of that, 8.8 MB, then counts as at least 1.1 MB, which just
 * reaches the threshold of {@link sentFarLessThan}.
 */
function bucketWeight(bucketSeconds: number): number {
  const fractionInWindow = Math.min(1, WINDOW_SECONDS / bucketSeconds);
  return Math.max(FAR_BELOW_FRACTION / MAX_BURST_FRACTION, fractionInWindow);
}
