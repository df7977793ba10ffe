import { unique } from '../../../base/collections.ts';
import { PRODUCE } from '../../../protocol/schema/api-keys.ts';
import { errorCodesOf } from '../../../protocol/schema/error-codes.ts';
import { type Quota, type QuotaClient, quotaEntitiesOf, quotaId, quotaKeysOf, quotasInOrder } from '../../../protocol/schema/quotas.ts';
import { elapsed } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { accessControlAt, principalOf } from '../../entities/access.ts';
import { mayBeOneCluster } from '../../entities/brokers.ts';
import type { Moment } from '../../entities/entry-history.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Operation } from '../../entities/operations.ts';
import { flowsOf } from '../../entities/topics.ts';
import { THROTTLED } from '../../model/errors.ts';
import { type Model, memoized } from '../../model/model.ts';
import { secondsOf } from '../../model/series.ts';

const quotaErrors = new Set([THROTTLED, ...errorCodesOf('THROTTLING_QUOTA_EXCEEDED')]);
/** A broker measures a rate over 10 to 11 s (`quota.window.num`). */
const WINDOW_SECONDS = 11;
/** Producers that sent less than this fraction of a quota can't have caused the throttling. */
const FAR_BELOW = 0.1;
/** A bucket that is wider than the window counts in proportion, but at least with this share: as one burst it must still fit the quota. */
const MIN_BUCKET_SHARE = FAR_BELOW / 0.8;
/** No quota has this user (`ClientQuotaControlManager.validateEntity`), so only a listing of all users includes it. */
const UNNAMED_USER = '';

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
  const applied = (name: string, key: string) =>
    quotasInOrder({ user: name, clientId }, key, (target) => quotas.entryAt(target, { at: request.answeredAt })).slice(0, 1);
  return quotaKeysOf(request.apiKey)
    .flatMap((key) => users.flatMap((name) => applied(name, key)))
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
export function showsAllQuotasBefore(model: Model, request: RequestInfo, key: string, quota: Quota | undefined): boolean {
  const { quotas } = accessControlAt(model, request.server);
  const { user, clientId } = quotaClientOf(model, request);
  const entries = quotaEntitiesOf({ user: user ?? UNNAMED_USER, clientId }).map((entity) =>
    quotas.entryAt({ entity, key }, { at: request.answeredAt }),
  );
  const preceding = quota === undefined ? entries : entries.slice(0, entries.indexOf(quota));
  return model.operations.hasAllChanges && !preceding.includes(undefined);
}

/**
 * The quota that applied to a throttled client as a result of a change. Null unless it is lower than the previous one, and still applied
 * when the client was throttled.
 */
export function loweredQuota(model: Model, change: Extract<Operation, { kind: 'quota' }>, failure: Failure): Quota | null {
  const { key, value, request } = change;
  if (!quotaErrors.has(failure.code) || !quotaKeysOf(failure.request.apiKey).includes(key)) return null;
  const { user, clientId } = quotaClientOf(model, failure.request);
  // A client whose login the capture lacks may be the user that the change names.
  const client = { user: user ?? userOfQuota(change), clientId };
  const { quotas } = accessControlAt(model, request.server);
  const applied = (moment: Moment) => quotasInOrder(client, key, (target) => quotas.entryAt(target, moment))[0];
  const rankOf = (target: Pick<Quota, 'entity'>) =>
    quotaEntitiesOf(client).findIndex((each) => quotaId({ entity: each, key }) === quotaId({ entity: target.entity, key }));
  const after = applied({ at: request.sentAt });
  if (after === undefined || rankOf(change) < 0 || rankOf(after) < rankOf(change) || applied({ at: failure.first }) !== after) return null;
  // After a quota is removed, the next one in order of precedence applies. If the removed value is unknown, it may have been higher.
  if (value === null && quotas.entryAt(change, { at: request.sentAt, isBefore: true }) === undefined) return after;
  const before = applied({ at: request.sentAt, isBefore: true });
  return before === undefined || after.value < before.value ? after : null;
}

const producerFlows = memoized((model) => flowsOf(model).filter(({ role }) => role === 'producer'));

/** Whether the captured producers that may share a quota sent far too little to exceed it, before one of them was throttled. */
export function sentFarLessThan(model: Model, { entity, key, value }: Quota, { request, first }: Failure): boolean {
  if (key !== 'producer_byte_rate' || request.apiKey !== PRODUCE) return false;
  const isByClientId = entity.some(({ type }) => type === 'client-id');
  const end = secondsOf(first);
  const capturedSeconds = Math.min(WINDOW_SECONDS, elapsed(model.capture.start, first) / 1000);
  let bytesLeft = FAR_BELOW * value * capturedSeconds;
  for (const { request: sender, principal, volume } of producerFlows(model)) {
    if (!mayBeOneCluster(model, sender.server, request.server)) continue;
    if (isByClientId ? sender.client.id !== request.client.id : principal !== request.principal) continue;
    const start = volume.resolution.bucketOf(end - WINDOW_SECONDS);
    const share = Math.max(MIN_BUCKET_SHARE, Math.min(1, WINDOW_SECONDS / volume.resolution.seconds));
    for (const { time, bytes } of volume.buckets()) if (time >= start && time <= end) bytesLeft -= share * bytes;
    if (bytesLeft <= 0) break;
  }
  return bytesLeft > 0;
}
