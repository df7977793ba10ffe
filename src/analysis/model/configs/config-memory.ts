import { MAX_CONFIG_BYTES, MAX_CONFIG_TEXT } from '../../../limits.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { Capacity } from '../memory/budget.ts';
import type { Limits, Priority } from '../memory/store-limits.ts';
import { MAX_COPIED_LENGTH } from '../statistics/resolution.ts';

/**
 * There are two pools of memory, so that a UI which describes all topics can't displace a config change. A pool's name is also the noun
 * under which its dropped entries are reported.
 */
export const DESCRIPTION_POOL = 'described resources';
export const CHANGE_POOL = 'alterations and metadata records';
export type Pool = typeof DESCRIPTION_POOL | typeof CHANGE_POOL;

/** Keeps the stored configs within their limits of heap bytes and of characters. */
export class ConfigMemory {
  readonly #limits: Limits;
  readonly #capacities: Record<Pool, { bytes: Capacity; text: Capacity }>;
  #currentPriority: Priority = 'context';

  constructor(limits: Limits) {
    this.#limits = limits;
    const unitBytes = 1;
    const capacity = () => ({
      bytes: new Capacity(limits, MAX_CONFIG_BYTES, unitBytes),
      text: new Capacity(limits, MAX_CONFIG_TEXT, unitBytes),
    });
    this.#capacities = { [DESCRIPTION_POOL]: capacity(), [CHANGE_POOL]: capacity() };
  }

  /** Names the resource that the next reservations are for. One that matches the user's filter gets extra room in a full pool. */
  setCurrentResource(resource: Resource, request: RequestInfo): void {
    this.#currentPriority = this.#limits.priorityOf({ resource, request });
  }

  /** Takes heap bytes and characters from a pool, and returns whether they fit. Negative amounts are given back. */
  reserve(pool: Pool, bytes: number, characters: number): boolean {
    const capacity = this.#capacities[pool];
    const priority = this.#currentPriority;
    const fits = capacity.bytes.fits(bytes, priority) && capacity.text.fits(characters, priority);
    if (fits) {
      capacity.bytes.take(bytes, priority);
      capacity.text.take(characters, priority);
    } else if (priority !== 'unrelated') this.#limits.countDropped(pool);
    return fits;
  }
}

/** Shared by all lists that are still empty. It is never written, because {@link appended} copies short lists. */
export const EMPTY_LIST: never[] = [];

/** Returns the list with the item added. A short list is copied, because at the first `push` V8 reserves 17 slots, which most never use. */
export function appended<Item>(list: Item[], item: Item): Item[] {
  if (list.length < MAX_COPIED_LENGTH) return list.concat([item]);
  list.push(item);
  return list;
}
