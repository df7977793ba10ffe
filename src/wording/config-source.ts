import type { ConfigOrigin } from '../protocol/schema/config-verdicts.ts';
import { codeName, configSources, DEFAULT_CONFIG } from '../protocol/schema/enums.ts';

/**
 * The source that a broker reported (null in DescribeConfigs v0), with the result of `originOf` or `isDefaultConfig`. The source alone is
 * not enough, since brokers also report DEFAULT_CONFIG for some values from their properties file.
 */
type Sourced = { readonly source: number | null } & ({ readonly origin: ConfigOrigin } | { readonly isDefault: boolean });

/** `Kafka's default`, `default` or `DEFAULT_CONFIG`. The last two forms are empty if the source is unknown. */
type Form = 'long' | 'short' | 'constant';

const SOURCE_WORDS: Readonly<Record<string, string>> = {
  DYNAMIC_TOPIC_CONFIG: 'set on the topic',
  DYNAMIC_BROKER_CONFIG: 'set on the broker',
  DYNAMIC_DEFAULT_BROKER_CONFIG: 'set for all brokers',
  STATIC_BROKER_CONFIG: 'static broker config',
  DEFAULT_CONFIG: "Kafka's default",
  // Brokers give all loggers this source.
  DYNAMIC_BROKER_LOGGER_CONFIG: 'set or inherited',
  DYNAMIC_CLIENT_METRICS_CONFIG: 'set on the client metrics',
  DYNAMIC_GROUP_CONFIG: 'set on the group',
};

/** Says where a config's value comes from. */
export function sourceText(value: Sourced, form: Form = 'long'): string {
  if (isBrokerDefault(value)) return "the broker's default";
  if (form === 'short' && 'origin' in value && (value.origin === 'default' || value.origin === 'static')) return value.origin;
  if (value.source === null) return form === 'long' ? 'source unknown' : '';

  const name = codeName(configSources, value.source);
  return form === 'constant' ? name : (SOURCE_WORDS[name] ?? name);
}

function isBrokerDefault(value: Sourced): boolean {
  return 'origin' in value ? value.origin === 'broker-default' : value.source === DEFAULT_CONFIG && !value.isDefault;
}
