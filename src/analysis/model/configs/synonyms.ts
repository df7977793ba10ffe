import { listenerConfig } from '../../../protocol/schema/broker-configs.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { BROKER, BROKER_LOGGER, TOPIC } from '../../../protocol/schema/enums.ts';

const ROOT_LOGGER = 'root';

/**
 * The broker config keys that a config falls back on if its resource doesn't set it. They are looked up on the broker, and in the
 * cluster-wide defaults (the broker resource without a name). For a broker's own config, they are keys of the cluster-wide defaults, and
 * include the key itself.
 */
export function fallbackKeys(resourceType: number, key: string): readonly string[] {
  if (resourceType === TOPIC) return configKey(TOPIC, key)?.fallbacks ?? [];
  if (resourceType === BROKER_LOGGER) return parentLoggers(key);
  if (resourceType !== BROKER) return [];
  const ofAllListeners = listenerConfig(key);
  if (ofAllListeners !== null) return [key, ofAllListeners];
  const synonyms = configKey(BROKER, key)?.fallbacks;
  return synonyms?.length ? synonyms : [key];
}

/** A logger without a level of its own inherits that of its parent: `kafka.server.KafkaApis`, `kafka.server`, `kafka`, `root`. */
function parentLoggers(name: string): string[] {
  if (name === ROOT_LOGGER) return [];
  const parts = name.split('.');
  return [...parts.slice(1).map((_, index) => parts.slice(0, parts.length - 1 - index).join('.')), ROOT_LOGGER];
}
