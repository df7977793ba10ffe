// Decides whether a config has its default value, and whether it changed. The terminal view, `--non-default`, `--rows config`, `timeline`
// and `diff` all ask here.

import { configKey, configKeys } from './config-keys.ts';
import { BROKER_LOGGER, configSources, DEFAULT_CONFIG, STATIC_BROKER_CONFIG } from './enums.ts';

/** A value as a broker reported it. */
export interface ReportedValue {
  readonly value: string | null;
  /** A code of `configSources`; null in DescribeConfigs v0. */
  readonly source: number | null;
}

export interface ReportedConfig extends ReportedValue {
  readonly key: string;
  /** The flag that DescribeConfigs v0 has in place of a source. Kafka 3.9 leaves it false for all configs, so only `true` is meaningful. */
  readonly isDefault?: boolean;
}

/**
 * Where a value comes from:
 * - `broker-default`: the broker calls it a default, but no release of Kafka has that default. Brokers report a topic's retention.ms like
 *   this if it comes from their log.retention.hours (`ConfigHelper.configSynonyms`).
 * - `logger`: brokers give all loggers one source, whether their level is set or inherited (`ConfigHelper.describeConfigs`).
 * - `unknown`: version 0 without the flag, or a source that Kafka has no name for.
 */
export type ConfigOrigin = 'dynamic' | 'static' | 'broker-default' | 'default' | 'logger' | 'unknown';

/** What `--redact` leaves of a value. It can't be compared with a default. */
const PSEUDONYM = /^value-[\da-f]{12}$/;

export function originOf(resourceType: number, { key, value, source, isDefault = false }: ReportedConfig): ConfigOrigin {
  if (source === DEFAULT_CONFIG || isDefault) return differsFromKafka(resourceType, key, value) ? 'broker-default' : 'default';
  if (source === STATIC_BROKER_CONFIG) return 'static';
  if (resourceType === BROKER_LOGGER) return 'logger';
  return configSources.get(source ?? 0)?.startsWith('DYNAMIC_') ? 'dynamic' : 'unknown';
}

/** Whether the broker calls the value a default, and it isn't known to differ from Kafka's built-in default. */
export function isDefaultConfig(resourceType: number, config: ReportedConfig): boolean {
  return originOf(resourceType, config) === 'default';
}

/** False where we know no default: for a vendor's key, and for a key whose value brokers compute if it isn't set. */
function differsFromKafka(resourceType: number, name: string, value: string | null): boolean {
  const key = configKey(resourceType, name);
  if (!key?.default || value === null || value === key.default || PSEUDONYM.test(value)) return false;
  return ![key, ...key.earlier].some((revision) => isSameValue(revision.default, value));
}

/** Whether two reports of a config differ in value or source. A source that only one of them gives is no difference. */
export function hasChanged(before: ReportedValue, after: ReportedConfig): boolean {
  if (before.source !== null && after.source !== null && before.source !== after.source) return true;
  if (before.value === after.value) return false;
  // In a string, and in a key whose type we don't know, another spelling may be another value.
  const isParsed = configKeys()
    .get(after.key)
    ?.every(({ type }) => type !== 'STRING' && type !== 'PASSWORD');
  return !(isParsed && isSameValue(before.value, after.value));
}

/** The items of a config of type LIST. */
export function listItems(value: string): string[] {
  return value.split(',').flatMap((item) => item.trim() || []);
}

/** Brokers report values as parsed (`ConfigDef.parseType`, `convertToString`): `TRUE` as `true`, `.50` as `0.5`, `a, b` as `a,b`. */
export function canonical(value: string): string {
  const text = value.trim();
  if (text.length > 32) return listItems(text).join(',');
  if (/^[+-]?\d+$/.test(text)) return String(BigInt(text));
  if (/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text)) return String(Number(text));
  if (/^(true|false)$/i.test(text)) return text.toLowerCase();
  const list = listItems(text).join(',');
  return list === 'delete,compact' ? 'compact,delete' : list;
}

/** Whether both values are known, and mean the same to Kafka. */
export function isSameValue(one: string | null, other: string | null): boolean {
  return one !== null && other !== null && (one === other || canonical(one) === canonical(other));
}

const ROOT_LOGGER = 'root';

/** A logger without a level of its own inherits that of its parent: `kafka.server.KafkaApis`, `kafka.server`, `kafka`, `root`. */
export function parentLoggers(name: string): string[] {
  if (name === ROOT_LOGGER) return [];
  const parts = name.split('.');
  return [...parts.slice(1).map((_, index) => parts.slice(0, parts.length - 1 - index).join('.')), ROOT_LOGGER];
}
