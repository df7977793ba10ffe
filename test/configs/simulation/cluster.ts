import {
  ALL_BROKERS,
  type BrokerId,
  type Config,
  configsOf,
  isTopic,
  type Level,
  levelsOf,
  ownLevel,
  RETENTION_HOURS,
  RETENTION_MS,
  Source,
  settingOf,
  staticValues,
} from './keys.ts';

// A simulation of how two brokers of Kafka 4.3 store and describe configs. test/live/configs.live.ts compares it with real ones.

export const OPERATIONS = ['SET', 'DELETE', 'APPEND', 'SUBTRACT'] as const;
/** A value that no key accepts. */
export const INVALID_VALUE = '1 week';
export const ErrorCode = { none: 0, unknownTopic: 3, topicExists: 36, invalidConfig: 40, invalidRequest: 42 } as const;

export interface Edit {
  readonly key: string;
  readonly operation: (typeof OPERATIONS)[number];
  readonly value: string | null;
}

export interface Write {
  readonly api: 'IncrementalAlterConfigs' | 'AlterConfigs' | 'CreateTopics' | 'DeleteTopics';
  readonly resource: string;
  readonly edits: readonly Edit[];
  readonly validateOnly: boolean;
}

export interface Read {
  readonly api: 'DescribeConfigs';
  readonly resources: readonly string[];
  /** Null asks for all keys. */
  readonly keys: readonly string[] | null;
  readonly includeSynonyms: boolean;
}

export interface State {
  readonly topics: ReadonlySet<string>;
  /** The dynamic values by the id of their level. A deleted topic keeps its values here until it is created again. */
  readonly values: ReadonlyMap<string, string>;
}

export interface SourcedValue {
  readonly value: string | null;
  readonly source: number;
}

export interface Entry extends SourcedValue {
  readonly name: string;
  readonly synonyms: readonly (SourcedValue & { readonly name: string })[];
}

export const EMPTY_CLUSTER: State = { topics: new Set(), values: new Map() };
export const NO_VALUE: SourcedValue = { value: null, source: Source.default };

export const exists = (state: State, resource: string): boolean => !isTopic(resource) || state.topics.has(resource);
export const valueAt = (state: State, level: Level): string | null => level.fixed ?? state.values.get(level.id) ?? null;

/** The value that applies at a broker. */
export function effectiveValue(state: State, config: Config, broker: BrokerId): SourcedValue {
  const level = levelsOf(config, broker).find((each) => valueAt(state, each) !== null);
  return level === undefined ? NO_VALUE : { value: valueAt(state, level), source: level.source };
}

export function errorCodeOf(state: State, { api, resource, edits }: Write): number {
  if (api === 'CreateTopics' && exists(state, resource)) return ErrorCode.topicExists;
  if (edits.some(({ key, value }) => value === INVALID_VALUE || key === RETENTION_HOURS))
    return isTopic(resource) ? ErrorCode.invalidConfig : ErrorCode.invalidRequest;
  return api === 'CreateTopics' || exists(state, resource) ? ErrorCode.none : ErrorCode.unknownTopic;
}

export const isApplied = (state: State, write: Write): boolean => !write.validateOnly && errorCodeOf(state, write) === ErrorCode.none;

/** The configs that a write sets or deletes. AlterConfigs and CreateTopics also delete every key that they omit. */
export function writtenConfigs({ api, resource, edits }: Write): Config[] {
  return api === 'AlterConfigs' || api === 'CreateTopics' ? configsOf(resource) : edits.map(({ key }) => ({ resource, key }));
}

/** The value of a written config's own level after the write. */
export function valueAfter(write: Write, config: Config, old: string | null): string | null {
  const edit = write.edits.find(({ key }) => key === config.key);
  if (edit === undefined || edit.value === null) return null;
  if (edit.operation === 'SET') return edit.value;
  // Without an override, the list starts from Kafka's default and not from the inherited value (ConfigurationControlManager).
  const items = (old ?? settingOf(config).default ?? '').split(',').filter((item) => item !== '');
  // Items are not trimmed, and SUBTRACT removes only the first match.
  for (const item of edit.value.split(',')) {
    const index = items.indexOf(item);
    if (edit.operation === 'APPEND' && index < 0) items.push(item);
    if (edit.operation === 'SUBTRACT' && index >= 0) items.splice(index, 1);
  }
  return items.join(',');
}

/** A stored list as a broker describes it: without spaces and duplicates. */
export const describedText = (list: string): string => [...new Set(list.split(',').map((item) => item.trim()))].join(',');

export function stateAfter(state: State, request: Read | Write): State {
  if (request.api === 'DescribeConfigs' || !isApplied(state, request)) return state;
  const [topics, values] = [new Set(state.topics), new Map(state.values)];
  if (request.api === 'CreateTopics') topics.add(request.resource);
  if (request.api === 'DeleteTopics') topics.delete(request.resource);
  for (const config of writtenConfigs(request)) {
    const level = ownLevel(config);
    const value = valueAfter(request, config, valueAt(state, level));
    if (value === null) values.delete(level.id);
    else values.set(level.id, value);
  }
  return { topics, values };
}

/** The config's entry in a broker's DescribeConfigs response (Kafka's ConfigHelper), or null if the broker doesn't list the key. */
export function entryOf(state: State, config: Config, broker: BrokerId): Entry | null {
  const { resource, key } = config;
  const setting = settingOf(config);
  const dynamic = levelsOf(config, broker).flatMap((level) => {
    const value = state.values.get(level.id);
    const name = level.source === Source.topic ? key : (setting.brokerKey ?? key);
    return value === undefined ? [] : [{ name, value, source: level.source }];
  });
  const isRetention = setting.brokerKey === RETENTION_MS;
  // The key in hours is a synonym only while a broker's key in milliseconds is set.
  const listsStatic = isRetention ? dynamic.some(({ name }) => name === RETENTION_MS) : setting.brokerKey !== undefined;
  const synonyms = [...dynamic, ...(listsStatic && resource !== ALL_BROKERS ? staticValues(setting, broker) : [])];
  const entry = { name: key, value: effectiveValue(state, config, broker).value, source: synonyms[0]?.source ?? Source.default, synonyms };
  if (entry.value === null) return null;
  if (setting.isList && resource !== ALL_BROKERS) return { ...entry, value: describedText(entry.value) };
  if (key === RETENTION_MS && dynamic.length === 0) return { ...entry, value: null };
  // While the key in milliseconds is set, the key in hours has Kafka's default as its value, whatever the source says.
  if (key === RETENTION_HOURS && effectiveValue(state, { resource, key: RETENTION_MS }, broker).source < Source.file)
    return { ...entry, value: setting.default ?? null };
  return entry;
}
