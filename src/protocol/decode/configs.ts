import { isDefaultConfig, type OtherEntry, originOf, type ReportedConfig } from '../schema/config-verdicts.ts';
import { textAt } from './content.ts';
import { type Decoded, ENTRY_WORDS } from './decoded.ts';
import { type ResourceEntry, resourceEntries } from './resources.ts';
import { isUnmarkedSecret } from './secrets.ts';
import { auxAt, childEntries, memberEntry, NO_ENTRY, nextAt, nodeAt } from './walk.ts';

/** One config of a resource. */
export interface DecodedConfig {
  /** Index of its tape entry. */
  readonly index: number;
  readonly key: string;
}

/** One config in a DescribeConfigs response. */
export interface ResponseConfig extends ReportedConfig {
  /** The broker marked the config as sensitive, or its key is named like a secret. */
  readonly isSensitive: boolean;
}

/** The configs of a resource. Skips a config whose name wasn't decoded. */
export function* configEntries(decoded: Decoded, resource: number): Generator<DecodedConfig> {
  for (const index of childEntries(decoded, memberEntry(decoded, resource, 'configs'))) {
    const key = textAt(decoded, memberEntry(decoded, index, 'name'));
    if (key !== null) yield { index, key };
  }
}

/** The configs of a DescribeConfigs result with their values, as far as they were decoded. Skips the tape entries in `leftOut`. */
export function* describedConfigs(response: Decoded, result: number, leftOut: ReadonlySet<number> | null): Generator<ResponseConfig> {
  for (const entry of childEntries(response, memberEntry(response, result, 'configs'))) {
    if (leftOut?.has(entry)) continue;
    const config = configAt(response, entry);
    if (config === null) return;
    yield config;
  }
}

/** Reads a config in one pass over its fields, since a response has many configs. Null if decoding stopped before `isSensitive`. */
export function configAt(response: Decoded, entry: number): ResponseConfig | null {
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

/** The synonyms of a described config in order of precedence. None unless all were decoded, since a missing one means "not set". */
export function synonymsAt(response: Decoded, config: number): ReportedConfig[] {
  const synonyms: ReportedConfig[] = [];
  const list = memberEntry(response, config, 'synonyms');
  for (const synonym of childEntries(response, list)) {
    const text = (name: string) => textAt(response, memberEntry(response, synonym, name));
    const source = memberEntry(response, synonym, 'source');
    if (source !== NO_ENTRY) synonyms.push({ key: text('name') ?? '', value: text('value'), source: auxAt(response, source) });
  }
  return synonyms.length > 0 && synonyms.length < auxAt(response, list) ? [] : synonyms;
}

/** Returns a function that looks up configs by key. They are read at its first call. */
export function lookupByKey<Config extends ReportedConfig>(read: () => Iterable<Config>): (key: string) => Config | undefined {
  let configs: Map<string, Config> | null = null;
  return (key) => {
    configs ??= new Map(Array.from(read(), (config) => [config.key, config]));
    return configs.get(key);
  };
}

export function otherEntriesOf(decoded: Decoded, resource: number): OtherEntry {
  return lookupByKey(() => describedConfigs(decoded, resource, null));
}

/** Returns a test of whether a config of a resource, in any message, has its default value. */
export function defaultTest(decoded: Decoded, { index, type }: ResourceEntry): (config: DecodedConfig) => boolean {
  const otherEntry = otherEntriesOf(decoded, index);
  return (config) => isDefaultAt(decoded, type, config, otherEntry);
}

/** A config without a source or a flag for defaults is one that a request sets. */
function isDefaultAt(decoded: Decoded, resourceType: number, { index, key }: DecodedConfig, otherEntry: OtherEntry): boolean {
  const code = (name: string) => {
    const member = memberEntry(decoded, index, name);
    return member === NO_ENTRY ? null : auxAt(decoded, member);
  };
  const value = textAt(decoded, memberEntry(decoded, index, 'value'));
  return isDefaultConfig(resourceType, { key, value, source: code('configSource'), isDefault: Boolean(code('isDefault')) }, otherEntry);
}

/** The tape entries of the configs in a DescribeConfigs response whose origin is `broker-default`. */
export function brokerDefaultsIn(response: Decoded): number[] {
  return [...resourceEntries(response)].flatMap(({ index: result, type }) => {
    const otherEntry = otherEntriesOf(response, result);
    return [...childEntries(response, memberEntry(response, result, 'configs'))].filter((index) => {
      const config = configAt(response, index);
      return config !== null && originOf(type, config, otherEntry) === 'broker-default';
    });
  });
}

/** Whether a DescribeConfigs request asks for all configs of a resource, with a null list of keys. */
export function asksForAll(request: Decoded, resource: number): boolean {
  const list = memberEntry(request, resource, 'configurationKeys');
  return list !== NO_ENTRY && auxAt(request, list) < 0;
}

/** The keys that a DescribeConfigs request names for a resource; null if the list is null (all keys) or wasn't decoded. */
export function keysAsked(decoded: Decoded, resource: number): string[] | null {
  const list = memberEntry(decoded, resource, 'configurationKeys');
  if (list === NO_ENTRY || auxAt(decoded, list) < 0) return null;
  return Array.from(childEntries(decoded, list), (key) => textAt(decoded, key) ?? '');
}
