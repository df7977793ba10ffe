import type { ConfigResource } from '../../../configs/messages/facts.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { type ConfigMemory, EMPTY_LIST, type Pool } from './config-memory.ts';
import { BYTES } from './config-sizes.ts';

/** The topics, brokers and other resources about whose configs the capture has facts: descriptions, writes or metadata records. */
export class ConfigResources {
  readonly #byTypeAndName = new Map<number, Map<string, ConfigResource>>();
  readonly #memory: ConfigMemory;
  readonly #onNewFact: () => void;

  constructor(memory: ConfigMemory, onNewFact: () => void) {
    this.#memory = memory;
    this.#onNewFact = onNewFact;
  }

  get(type: number, name: string): ConfigResource | undefined {
    return this.#byTypeAndName.get(type)?.get(name);
  }

  *all(type?: number): Generator<ConfigResource> {
    for (const [resourceType, resources] of this.#byTypeAndName) if (type === undefined || resourceType === type) yield* resources.values();
  }

  /** Finds or creates the resource for a new fact. Null if there is no room. */
  ensureForNewFact({ type, name }: Resource, pool: Pool): ConfigResource | null {
    this.#onNewFact();
    const existing = this.get(type, name);
    if (existing !== undefined) return existing;
    if (!this.#memory.reserve(pool, BYTES.resource, name.length)) return null;

    const resource = {
      type,
      name,
      descriptions: EMPTY_LIST,
      firstMergeableIndex: 0,
      writes: EMPTY_LIST,
      deletions: EMPTY_LIST,
      records: EMPTY_LIST,
    };
    this.#byTypeAndName.set(type, (this.#byTypeAndName.get(type) ?? new Map()).set(name, resource));
    return resource;
  }
}

/** Keeps later results from being merged into the descriptions so far, because the configs may have changed in between. */
export function closeDescriptions(resource: ConfigResource): void {
  resource.firstMergeableIndex = resource.descriptions.length;
}
