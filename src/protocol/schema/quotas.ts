import { apiKeysOf } from './api-keys.ts';

// Which quota a broker applies to a client (`ClientQuotaManager`).

/** The entity that a quota applies to: the user first, then the client id. A null name is the default for all entities of its type. */
export type QuotaEntity = readonly { readonly type: string; readonly name: string | null }[];

export interface QuotaTarget {
  readonly entity: QuotaEntity;
  readonly key: string;
}

export interface Quota extends QuotaTarget {
  readonly value: number;
}

export interface QuotaClient {
  /** The principal without its type; null where it isn't known. */
  readonly user: string | null;
  readonly clientId: string | null;
}

/** The filter of a DescribeClientQuotas request. A component without a name matches every name, and the default too. */
export interface QuotaFilter {
  readonly components: readonly { readonly type: string; readonly name?: string | null }[];
  /** Excludes entities that have other types besides those in `components`. */
  readonly isStrict: boolean;
}

interface QuotaKey {
  readonly unit: string;
  /** The APIs whose responses it throttles (`KafkaApis`, KIP-599). */
  readonly apis: ReadonlySet<number> | 'all';
}

export const REQUEST_PERCENTAGE = 'request_percentage';

/** `QuotaConfig` */
export const quotaKeys: ReadonlyMap<string, QuotaKey> = new Map<string, QuotaKey>([
  ['producer_byte_rate', { unit: 'bytes per second', apis: apiKeysOf('Produce') }],
  ['consumer_byte_rate', { unit: 'bytes per second', apis: apiKeysOf('Fetch', 'ShareFetch') }],
  ['controller_mutation_rate', { unit: 'partitions per second', apis: apiKeysOf('CreateTopics', 'CreatePartitions', 'DeleteTopics') }],
  [REQUEST_PERCENTAGE, { unit: 'percent of a thread', apis: 'all' }],
  ['connection_creation_rate', { unit: 'connections per second', apis: apiKeysOf() }],
]);

/** The keys of the quotas that can throttle an API. request_percentage, which can throttle any API, comes last. */
export function quotaKeysOf(apiKey: number): string[] {
  return [...quotaKeys].filter(([, { apis }]) => apis === 'all' || apis.has(apiKey)).map(([key]) => key);
}

/**
 * The entities whose quotas can apply to a client, in order of precedence. A client with an empty client id gets no client-id quota, not
 * even the default one.
 */
export function quotaEntitiesOf({ user, clientId }: QuotaClient): QuotaEntity[] {
  const users = (user === null ? [null] : [user, null]).map((name) => ({ type: 'user', name }));
  const clientIds = (clientId ? [clientId, null] : []).map((name) => ({ type: 'client-id', name }));
  return [...users.flatMap((each) => [...clientIds.map((id) => [each, id]), [each]]), ...clientIds.map((id) => [id])];
}

/** The quotas of one key that are set for a client. The first one applies, whether it is higher or lower than the others. */
export function quotasInOrder(client: QuotaClient, key: string, quotaOf: (target: QuotaTarget) => Quota | null | undefined): Quota[] {
  return quotaEntitiesOf(client).flatMap((entity) => quotaOf({ entity, key }) ?? []);
}

export function quotaId({ entity, key }: QuotaTarget): string {
  return JSON.stringify([key, entity.map(({ type, name }) => [type, name])]);
}

/** Whether a DescribeClientQuotas with this filter lists the quotas of an entity (`ClientQuotasImage.describe`). */
export function filterSelectsEntity({ components, isStrict }: QuotaFilter, entity: QuotaEntity): boolean {
  if (isStrict && components.length !== entity.length) return false;
  return components.every(({ type, name }) => entity.some((part) => part.type === type && (name === undefined || name === part.name)));
}
