import type { Resource } from '../../../decode/resources.ts';
import { BROKER } from '../../../schema/enums.ts';
import { fallbackKeys } from './synonyms.ts';
import { type ConfigValue, reported } from './values.ts';

/** A config's value under one name and from one source. */
export interface Synonym {
  readonly key: string;
  readonly value: string | null;
  /** Null in DescribeConfigs v0. */
  readonly source: number | null;
}

/** One config in a response. */
export interface ConfigEntry extends Synonym {
  readonly isSensitive: boolean;
  /** What applies without the resource's override; null unless the response has synonyms. */
  readonly fallback: Synonym | null;
}

/** The configs of one resource in one response. Equal sets are one object. */
export class ConfigSet {
  readonly entries: readonly ConfigEntry[];
  readonly #positions: ReadonlyMap<string, number>;

  constructor(entries: readonly ConfigEntry[], positions: ReadonlyMap<string, number>) {
    this.entries = entries;
    this.#positions = positions;
  }

  get(key: string): ConfigEntry | undefined {
    const position = this.#positions.get(key);
    return position === undefined ? undefined : this.entries[position];
  }

  /** Whether a key has another value or source in the other set. */
  conflicts(other: ConfigSet): boolean {
    return this !== other && this.entries.some((entry) => !isSameEntry(entry, other.get(entry.key) ?? entry));
  }

  /** A broker reports null for `log.retention.ms` and `log.roll.ms` while it goes by their minutes or hours. */
  effective(resource: Resource, entry: ConfigEntry): ConfigValue {
    const hasUnits = entry.value === null && resource.type === BROKER && entry.key.endsWith('.ms');
    const synonyms = hasUnits ? fallbackKeys(BROKER, entry.key).map((key) => this.get(key)) : [];
    const used = synonyms.find((synonym) => synonym?.value);
    return used ? reported(resource, inMillis(used), used.source) : reported(resource, entry.value, entry.source);
  }
}

export function isSameEntry(one: Synonym, other: Synonym): boolean {
  return one.value === other.value && one.source === other.source;
}

/** A synonym's value in the unit of the config that it stands in for. Any negative time means unlimited. */
export function inMillis({ key, value }: Synonym): string | null {
  const unit = key.endsWith('.hours') ? 3_600_000 : key.endsWith('.minutes') ? 60_000 : null;
  return value === null || unit === null ? value : String(Math.max(-1, Number(value) * unit));
}

/** Stores each distinct entry, list of keys and set once: most topics have the same defaults. */
export class ConfigSets {
  readonly #entries = new Map<string, ConfigEntry & { readonly id: number }>();
  readonly #layouts = new Map<string, ReadonlyMap<string, number>>();
  readonly #sets = new Map<string, ConfigSet>();
  readonly #reserve: (bytes: number) => boolean;

  constructor(reserve: (bytes: number) => boolean) {
    this.#reserve = reserve;
  }

  /** Null where there is no room. */
  of(configs: Iterable<ConfigEntry>): ConfigSet | null {
    const entries = [];
    for (const { key, value, source, isSensitive, fallback } of configs) {
      const text = JSON.stringify([key, value, source, isSensitive, fallback]);
      const make = () => ({ key, value, source, isSensitive, fallback, id: this.#entries.size });
      const entry = this.#intern(this.#entries, text, 2 * text.length, make);
      if (entry === null) return null;
      entries.push(entry);
    }
    return this.#setOf(entries.slice(), entries.map(({ id }) => id).join());
  }

  #setOf(entries: readonly ConfigEntry[], id: string): ConfigSet | null {
    const keys = entries.map(({ key }) => key);
    const positions = this.#intern(this.#layouts, JSON.stringify(keys), 48 * keys.length, () => new Map(keys.map((key, at) => [key, at])));
    return positions && this.#intern(this.#sets, id, 8 * keys.length, () => new ConfigSet(entries, positions));
  }

  #intern<Value>(known: Map<string, Value>, id: string, bytes: number, make: () => Value): Value | null {
    let value = known.get(id);
    if (value === undefined && this.#reserve(128 + id.length + bytes)) {
      value = make();
      known.set(id, value);
    }
    return value ?? null;
  }
}
