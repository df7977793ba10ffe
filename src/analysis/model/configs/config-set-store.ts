import { type ConfigEntry, ConfigSet, isSameEntry } from '../../../configs/messages/config-set.ts';
import type { Synonym } from '../../../configs/semantics/synonyms.ts';

function isIdentical(one: ConfigEntry, other: ConfigEntry): boolean {
  const isSame = (a: Synonym, b: Synonym | undefined) => a.key === b?.key && isSameEntry(a, b);
  if (one.isSensitive !== other.isSensitive || one.type !== other.type || one.isMasked !== other.isMasked) return false;
  if (!isSame(one, other) || one.fallbacks?.length !== other.fallbacks?.length) return false;
  return one.fallbacks?.every((synonym, index) => isSame(synonym, other.fallbacks?.[index])) ?? true;
}

/** The memory that a query needs for each key of the resource that it is working on. */
const KEY_BYTES = 1024;

type StoredEntry = ConfigEntry & { readonly id: number };

/** Stores each distinct entry, chain of synonyms, list of keys and set once: most topics have the same defaults. */
export class ConfigSets {
  readonly #entries = new Map<string, StoredEntry>();
  readonly #chains = new Map<string, { readonly id: number; readonly fallbacks: ConfigEntry['fallbacks'] }>();
  readonly #layouts = new Map<string, ReadonlyMap<string, number>>();
  readonly #sets = new Map<string, ConfigSet>();
  readonly #reserve: (bytes: number, text: number) => boolean;
  /** The previous set. The next resource mostly has the same entries in the same positions, which saves looking them up. */
  #previous: { readonly entries: readonly StoredEntry[]; readonly positions: ReadonlyMap<string, number> } | null = null;

  constructor(reserve: (bytes: number, text: number) => boolean) {
    this.#reserve = reserve;
  }

  /** The shared set with these entries; null if the memory limit has been reached. */
  of(configs: readonly ConfigEntry[]): ConfigSet | null {
    const previous = this.#previous;
    const entries = configs.map((config, at) => {
      const likely = previous?.entries[at];
      return likely !== undefined && isIdentical(likely, config) ? likely : this.#entryOf(config);
    });
    if (!entries.every((entry) => entry !== null)) return null;
    const hasSameKeys = previous?.entries.length === entries.length && entries.every(({ key }, at) => previous.entries[at]?.key === key);
    const positions = hasSameKeys ? previous.positions : this.#layoutOf(entries.map(({ key }) => key));
    if (positions === null) return null;
    this.#previous = { entries, positions };
    return this.#intern(this.#sets, entries.map(({ id }) => id).join(), [12 * entries.length, 0], () => new ConfigSet(entries, positions));
  }

  #entryOf({ key, value, source, isSensitive, type, fallbacks, isMasked = false }: ConfigEntry): StoredEntry | null {
    const chainText = JSON.stringify(fallbacks);
    const size = [64 * (fallbacks?.length ?? 0), 2 * chainText.length] as const;
    const chain = this.#intern(this.#chains, chainText, size, () => ({ id: this.#chains.size, fallbacks }));
    if (chain === null) return null;
    const text = JSON.stringify([key, value, source, isSensitive, type, chain.id, isMasked]);
    return this.#intern(this.#entries, text, [64, 2 * text.length], () => ({
      key,
      value,
      source,
      isSensitive,
      type,
      fallbacks: chain.fallbacks,
      isMasked,
      id: this.#entries.size,
    }));
  }

  #layoutOf(keys: readonly string[]): ReadonlyMap<string, number> | null {
    const text = JSON.stringify(keys);
    return this.#intern(this.#layouts, text, [KEY_BYTES * keys.length, text.length], () => new Map(keys.map((key, at) => [key, at])));
  }

  #intern<Value>(known: Map<string, Value>, id: string, [bytes, text]: readonly [number, number], make: () => Value): Value | null {
    let value = known.get(id);
    if (value === undefined && this.#reserve(128 + bytes, text)) {
      value = make();
      known.set(id, value);
    }
    return value ?? null;
  }
}
