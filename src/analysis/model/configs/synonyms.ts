import { listenerConfig } from '../../../protocol/schema/broker-configs.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { parentLoggers } from '../../../protocol/schema/config-verdicts.ts';
import { BROKER, BROKER_LOGGER, TOPIC } from '../../../protocol/schema/enums.ts';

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
