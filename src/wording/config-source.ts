import { listenerConfig } from '../protocol/schema/broker-configs.ts';
import { configKeys } from '../protocol/schema/config-keys.ts';
import type { ConfigOrigin } from '../protocol/schema/config-verdicts.ts';
import { codeName, configSources, DEFAULT_CONFIG } from '../protocol/schema/enums.ts';

/**
 * The source that a broker reported (null in DescribeConfigs v0), with the result of `originOf` or `isDefaultConfig`. The source alone is
 * not enough, since brokers also report DEFAULT_CONFIG for some values from their properties file.
 */
type Sourced = { readonly key: string; readonly source: number | null } & (
  | { readonly origin: ConfigOrigin }
  | { readonly isDefault: boolean }
);

export const SET_FOR_ALL_BROKERS = 'set for all brokers';
export const STATIC_CONFIG = 'static broker config';
/** For an inherited value that the capture doesn't show, or whose source it doesn't show. */
export const NO_OVERRIDE = 'no override';
const BROKER_DEFAULT = "the broker's default";

const SOURCE_WORDS: Readonly<Record<string, string>> = {
  DYNAMIC_TOPIC_CONFIG: 'set on the topic',
  DYNAMIC_BROKER_CONFIG: 'set on the broker',
  DYNAMIC_DEFAULT_BROKER_CONFIG: SET_FOR_ALL_BROKERS,
  STATIC_BROKER_CONFIG: STATIC_CONFIG,
  // Brokers give all loggers this source.
  DYNAMIC_BROKER_LOGGER_CONFIG: 'set or inherited',
  DYNAMIC_CLIENT_METRICS_CONFIG: 'set on the client metrics',
  DYNAMIC_GROUP_CONFIG: 'set on the group',
};

/** Says where a config's value comes from. */
export function sourceText(value: Sourced, ifUnknown = 'source unknown'): string {
  const { key, source } = value;
  const origin = 'origin' in value ? value.origin : null;
  const isDefault = 'origin' in value ? origin === 'default' : value.isDefault;

  // Kafka has no default for a vendor's key.
  if (isDefault) return configKeys().has(listenerConfig(key) ?? key) ? "Kafka's default" : BROKER_DEFAULT;
  if (origin === 'broker-default' || source === DEFAULT_CONFIG) return BROKER_DEFAULT;
  if (source === null) return ifUnknown;

  const name = codeName(configSources, source);
  return SOURCE_WORDS[name] ?? name;
}
