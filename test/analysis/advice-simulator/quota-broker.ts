// A broker's byte rate quotas, modelled after `ClientQuotaManager` without any code of `src`. Times are in seconds.

export interface Identity {
  readonly user: string;
  readonly clientId: string;
}

/** A null part is the default, and an absent one is not in the entity. */
export interface Entity {
  readonly user?: string | null;
  readonly clientId?: string | null;
}

/** Bytes per second, by {@link entityId}. */
export type Quotas = ReadonlyMap<string, number>;

export const entityId = ({ user, clientId }: Entity) => JSON.stringify({ user, clientId });
export const entityOf = (id: string): Entity => JSON.parse(id);

/** The eight entities that can give a client its quota, in order of precedence. */
export function levelsOf({ user, clientId }: Identity): Entity[] {
  return [
    { user, clientId },
    { user, clientId: null },
    { user },
    { user: null, clientId },
    { user: null, clientId: null },
    { user: null },
    { clientId },
    { clientId: null },
  ];
}

export function appliedEntity(quotas: Quotas, client: Identity): Entity | undefined {
  return levelsOf(client).find((entity) => quotas.has(entityId(entity)));
}

export function limitOf(quotas: Quotas, client: Identity): number {
  const entity = appliedEntity(quotas, client);
  return (entity && quotas.get(entityId(entity))) ?? Number.POSITIVE_INFINITY;
}

/** Clients with the same sensor share their quota. A default gives each name a sensor of its own. */
export function sensorOf(quotas: Quotas, client: Identity): string {
  const { user, clientId } = appliedEntity(quotas, client) ?? { clientId: null };
  return `${user === undefined ? '' : client.user}:${clientId === undefined ? '' : client.clientId}`;
}

/** A null rate removes the quota. */
export function withQuota(quotas: Quotas, entity: Entity, rate: number | null): Quotas {
  const others = [...quotas].filter(([id]) => id !== entityId(entity));
  return new Map(rate === null ? others : [...others, [entityId(entity), rate]]);
}

const WINDOW_SECONDS = 10;

/** The bytes that each sensor has recorded. */
export class Sensors {
  readonly #samples = new Map<string, { readonly at: number; readonly bytes: number }[]>();

  /** The throttle time if these bytes are counted too (`QuotaUtils.throttleTime`). */
  throttleSeconds(quotas: Quotas, client: Identity, at: number, bytes: number): number {
    const recent = (this.#samples.get(sensorOf(quotas, client)) ?? []).filter((sample) => sample.at > at - WINDOW_SECONDS);
    const total = recent.reduce((sum, sample) => sum + sample.bytes, bytes);
    return Math.max(0, total / limitOf(quotas, client) - WINDOW_SECONDS);
  }

  record(quotas: Quotas, client: Identity, at: number, bytes: number): void {
    this.#samples.getOrInsert(sensorOf(quotas, client), []).push({ at, bytes });
  }
}
