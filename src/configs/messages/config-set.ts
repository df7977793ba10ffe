import type { Resource } from '../../protocol/decode/resources.ts';
import { BROKER } from '../../protocol/schema/enums.ts';
import { hasUnits } from '../semantics/precedence.ts';
import { fallbackKeys, inMillis, type Synonym } from '../semantics/synonyms.ts';

/** One config in a response. */
export interface ConfigEntry extends Synonym {
  readonly isSensitive: boolean;
  /** A code of `configTypes`; unknown before DescribeConfigs v3. */
  readonly type: number;
  /** The values that would apply without the resource's override, in order of precedence; null if the response has no synonyms. */
  readonly fallbacks: readonly Synonym[] | null;
  /** The value may not be the one in the broker's file, and is null if it surely isn't; see `maskedValue`. */
  readonly isMasked?: boolean;
  /** It is a copy of an earlier entry, in place of a half-applied one. The rest of its response may already show the change. */
  readonly isHalfApplied?: boolean;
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

  /** A set with other entries for the same keys. */
  map(replace: (entry: ConfigEntry) => ConfigEntry): ConfigSet {
    return new ConfigSet(this.entries.map(replace), this.#positions);
  }

  /** Whether a key has another value or source in the other set. */
  conflicts(other: ConfigSet): boolean {
    return this !== other && this.entries.some((entry) => !isSameEntry(entry, other.get(entry.key) ?? entry));
  }

  effectiveValue(resource: Resource, entry: ConfigEntry): string | null {
    return this.inEffect(resource, entry).value;
  }

  /**
   * An entry with the value and the source that apply. A broker reports null for `log.retention.ms` and `log.roll.ms` while their variants
   * in minutes or hours do.
   */
  inEffect({ type }: Resource, entry: ConfigEntry): ConfigEntry {
    if (entry.value !== null || type !== BROKER || !hasUnits(entry.key)) return entry;
    const used = fallbackKeys(BROKER, entry.key)
      .flatMap((name) => this.get(name) ?? [])
      .find(({ value }) => value);
    return used ? { ...entry, value: inMillis(used), source: used.source } : entry;
  }
}

export function isSameEntry(one: Synonym, other: Synonym): boolean {
  return one.value === other.value && one.source === other.source;
}
