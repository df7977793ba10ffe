import { DEFAULT_CONFIG } from '../schema/enums.ts';
import { textAt } from './content.ts';
import { type Decoded, ENTRY_WORDS } from './decoded.ts';
import { isUnmarkedSecret } from './secrets.ts';
import { auxAt, childEntries, memberEntry, NO_ENTRY, nextAt, nodeAt } from './walk.ts';

/** One config of a resource. */
export interface ConfigEntry {
  /** Index of its tape entry. */
  readonly index: number;
  readonly key: string;
}

/** One config in a DescribeConfigs response. */
export interface DescribedConfig {
  readonly key: string;
  readonly value: string | null;
  /** Null in version 0. */
  readonly source: number | null;
  /** Version 0 has this flag instead of `source`. Kafka 3.9 leaves it false for all configs, so only `true` is meaningful. */
  readonly isDefault?: boolean;
  /** The broker marked the config as sensitive, or its key is named like a secret. */
  readonly isSensitive: boolean;
}

/** The configs of a resource. Skips a config whose name wasn't decoded. */
export function* configEntries(decoded: Decoded, resource: number): Generator<ConfigEntry> {
  for (const index of childEntries(decoded, memberEntry(decoded, resource, 'configs'))) {
    const key = textAt(decoded, memberEntry(decoded, index, 'name'));
    if (key !== null) yield { index, key };
  }
}

/** The configs of a DescribeConfigs result with their values, as far as they were decoded. Skips the tape entries in `leftOut`. */
export function* describedConfigs(response: Decoded, result: number, leftOut: ReadonlySet<number> | null): Generator<DescribedConfig> {
  for (const entry of childEntries(response, memberEntry(response, result, 'configs'))) {
    if (leftOut?.has(entry)) continue;
    const config = configAt(response, entry);
    if (config === null) return;
    yield config;
  }
}

/** Reads a config in one pass over its fields, since a response has many configs. Null if decoding stopped before `isSensitive`. */
function configAt(response: Decoded, entry: number): DescribedConfig | null {
  let key = NO_ENTRY;
  let value = NO_ENTRY;
  let source: number | null = null;
  let isDefault = false;
  const until = Math.min(nextAt(response, entry), response.tapeLength);
  for (let member = entry + ENTRY_WORDS; member < until; member = nextAt(response, member)) {
    switch (nodeAt(response, member).jsonName) {
      case 'name':
        key = member;
        break;
      case 'value':
        value = member;
        break;
      case 'configSource':
        source = auxAt(response, member);
        break;
      case 'isDefault':
        isDefault = auxAt(response, member) !== 0;
        break;
      case 'isSensitive':
        return {
          key: textAt(response, key) ?? '',
          value: textAt(response, value),
          source,
          isDefault,
          isSensitive: auxAt(response, member) !== 0 || isUnmarkedSecret(response, key, value),
        };
    }
  }
  return null;
}

/**
 * Whether a config was set explicitly: its source isn't DEFAULT_CONFIG or, in version 0, `isDefault` is false. A config with neither field
 * is part of a request that sets it.
 */
export function isSet(decoded: Decoded, config: number): boolean {
  const source = memberEntry(decoded, config, 'configSource');
  if (source !== NO_ENTRY) return auxAt(decoded, source) !== DEFAULT_CONFIG;
  const isDefault = memberEntry(decoded, config, 'isDefault');
  return isDefault === NO_ENTRY || auxAt(decoded, isDefault) === 0;
}

/** Whether a DescribeConfigs request asks for all configs of a resource: it names no keys. */
export function asksForAll(request: Decoded, resource: number): boolean {
  const list = memberEntry(request, resource, 'configurationKeys');
  return list !== NO_ENTRY && auxAt(request, list) <= 0;
}

/** The keys that a DescribeConfigs request names for a resource; null if the list is null (all keys) or wasn't decoded. */
export function keysAsked(decoded: Decoded, resource: number): string[] | null {
  const list = memberEntry(decoded, resource, 'configurationKeys');
  if (list === NO_ENTRY || auxAt(decoded, list) < 0) return null;
  return Array.from(childEntries(decoded, list), (key) => textAt(decoded, key) ?? '');
}
