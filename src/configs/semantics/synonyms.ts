import { listenerConfig } from '../../protocol/schema/broker-configs.ts';
import { configKey } from '../../protocol/schema/config-keys.ts';
import { isSameValue, type OtherEntry, parentLoggers } from '../../protocol/schema/config-verdicts.ts';
import { BROKER, BROKER_LOGGER, GROUP, STATIC_BROKER_CONFIG, TOPIC } from '../../protocol/schema/enums.ts';
import { isSetOnBrokers } from './values.ts';

/**
 * The broker config keys that a config falls back on if its resource doesn't set it. They are looked up on the broker, and in the
 * cluster-wide defaults (the broker resource without a name). For a broker's own config, they are keys of the cluster-wide defaults, and
 * include the key itself.
 */
export function fallbackKeys(resourceType: number, key: string): readonly string[] {
  if (resourceType === TOPIC) return configKey(TOPIC, key)?.fallbacks ?? [];
  // Before Kafka 4.3, a group's response calls any inherited value a default. So only the keys that are dynamic since then are followed.
  if (resourceType === GROUP) return configKey(GROUP, key)?.fallbacks.filter(isDynamic) ?? [];
  if (resourceType === BROKER_LOGGER) return parentLoggers(key);
  if (resourceType !== BROKER) return [];
  const ofAllListeners = listenerConfig(key);
  if (ofAllListeners !== null) return [key, ofAllListeners];
  const synonyms = configKey(BROKER, key)?.fallbacks;
  return synonyms?.length ? synonyms : [key];
}

function isDynamic(brokerKey: string): boolean {
  return configKey(BROKER, brokerKey)?.update === 'cluster-wide';
}

/** A config's value under one name and from one source. */
export interface Synonym {
  readonly key: string;
  readonly value: string | null;
  /** A code of `configSources`; null in DescribeConfigs v0. */
  readonly source: number | null;
}

/** A synonym's value, converted from hours or minutes to milliseconds. Any negative time means unlimited, and becomes -1. */
export function inMillis({ key, value }: Synonym): string | null {
  const unit = millisPerUnit(key);
  return value === null || unit === null ? value : String(Math.max(-1, Number(value) * unit));
}

function millisPerUnit(key: string): number | null {
  if (key.endsWith('.hours')) return 3_600_000;
  if (key.endsWith('.minutes')) return 60_000;
  return null;
}

/** The value in the broker's file of a key that another synonym overrides. Null if the response doesn't show it. */
export interface MaskedValue {
  readonly value: string | null;
  /** False if the response doesn't show whether the overriding synonym is set. The entry's own value may then be right. */
  readonly isCertain: boolean;
}

/**
 * Null if an entry's own value can be trusted. While `log.retention.ms` is set dynamically, a broker describes the `log.retention.hours` of
 * its file with the source "static", but with Kafka's built-in default as the value (`DynamicBrokerConfig.overrideProps`). The same holds
 * for the other keys that have a synonym in a smaller unit. The first synonym still has the file's value.
 */
export function maskedValue(
  resourceType: number,
  { key, value, source }: Synonym,
  synonyms: readonly Synonym[],
  otherEntry: OtherEntry,
): MaskedValue | null {
  const known = resourceType === BROKER && source === STATIC_BROKER_CONFIG ? configKey(BROKER, key) : undefined;
  if (known === undefined || known.fallbacks.indexOf(key) < 1 || value !== known.default) return null;
  const [first] = synonyms;
  if (first?.key === key && first.value !== null)
    return isSameValue(key, first.value, value) ? null : { value: first.value, isCertain: true };
  const preferred = otherEntry(known.fallbacks[0] as string);
  if (preferred === undefined) return { value: null, isCertain: value === null };
  return isSetOnBrokers(preferred) ? { value: null, isCertain: true } : null;
}
