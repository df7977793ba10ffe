import { unique } from '../../../base/collections.ts';
import {
  type Quota,
  type QuotaClient,
  type QuotaEntity,
  quotaEntitiesOf,
  quotaKeysOf,
  quotasInOrder,
} from '../../../protocol/schema/quotas.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { accessControlAt, principalOf } from '../../entities/access/access.ts';
import type { Model } from '../../model/model.ts';

// A quota is set for an entity: a user, a client id, both, or the default of either. Of the entities that match a client and have a quota,
// the one with the highest precedence applies. `quotas.entryAt` is null if an entity has no quota, and undefined if that is unknown.

/**
 * Stands in for an unknown user. Kafka allows no quota for the empty name (`ClientQuotaControlManager.validateEntity`), so this name never
 * matches a real user's quota. Its entry stays unknown unless the capture lists the quotas of all users.
 */
const UNKNOWN_USER = '';

/** The user is the principal without its type: `alice` for `User:alice`. */
export function quotaClientOf(model: Model, request: RequestInfo): QuotaClient {
  return { user: principalOf(model, request)?.replace(/^[^:]*:/, '') ?? null, clientId: request.client.id };
}

/** The known quotas of one key for the sender of a request, in order of precedence. */
export function quotasFor(model: Model, request: RequestInfo, key: string): Quota[] {
  const { quotas } = accessControlAt(model, request.server);
  return quotasInOrder(quotaClientOf(model, request), key, (target) => quotas.entryAt(target, { at: request.answeredAt }));
}

/** If the sender's user is unknown, the quotas of named users that may apply to the sender. Empty if the user is known. */
export function quotasOfPossibleUsers(model: Model, request: RequestInfo): Quota[] {
  const { user, clientId } = quotaClientOf(model, request);
  if (user !== null) return [];

  const { quotas } = accessControlAt(model, request.server);
  const users = unique(quotas.targets, userOfQuota).filter((name) => name !== null);
  const possibleQuotas: Quota[] = [];
  for (const key of quotaKeysOf(request.apiKey)) {
    for (const name of users) {
      const [appliedQuota] = quotasInOrder({ user: name, clientId }, key, (target) => quotas.entryAt(target, { at: request.answeredAt }));
      if (appliedQuota !== undefined && userOfQuota(appliedQuota) !== null) possibleQuotas.push(appliedQuota);
    }
  }
  return possibleQuotas;
}

/** Null for the default user, and for a quota without a user. */
export function userOfQuota({ entity }: Pick<Quota, 'entity'>): string | null {
  return entity.find(({ type }) => type === 'user')?.name ?? null;
}

/**
 * Whether the capture shows, for every entity that takes precedence over `quota`, what its quota is or that it has none. Without `quota`,
 * all entities that match the client are checked.
 */
export function showsAllOverridingQuotas(model: Model, request: RequestInfo, key: string, quota: Quota | undefined): boolean {
  return model.operations.hasAllChanges && unknownOverridingEntities(model, request, key, quota).length === 0;
}

/** The entities for which {@link showsAllOverridingQuotas} lacks that knowledge. */
export function unknownOverridingEntities(model: Model, request: RequestInfo, key: string, quota: Quota | undefined): QuotaEntity[] {
  const { quotas } = accessControlAt(model, request.server);
  const { user, clientId } = quotaClientOf(model, request);
  const entities = quotaEntitiesOf({ user: user ?? UNKNOWN_USER, clientId });
  const entries = entities.map((entity) => quotas.entryAt({ entity, key }, { at: request.answeredAt }));

  const overridingEntities = quota === undefined ? entities : entities.slice(0, entries.indexOf(quota));
  return overridingEntities.filter((_, index) => entries[index] === undefined);
}
