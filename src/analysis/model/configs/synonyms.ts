import { listenerConfig } from '../../../protocol/schema/broker-configs.ts';
import { configKey } from '../../../protocol/schema/config-keys.ts';
import { BROKER, BROKER_LOGGER, TOPIC } from '../../../protocol/schema/enums.ts';

const ROOT_LOGGER = 'root';

/**
 * The broker configs that a config of a resource falls back on, where its resource sets none: those of the broker, and of all brokers
 * (the broker resource without a name). For a broker's own config these are configs of all brokers, its own name among them.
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

/** A logger without a level of its own has that of the next one above it: `kafka.server.KafkaApis`, `kafka.server`, `kafka`, `root`. */
function parentLoggers(name: string): string[] {
  if (name === ROOT_LOGGER) return [];
  const parts = name.split('.');
  return [...parts.slice(1).map((_, index) => parts.slice(0, parts.length - 1 - index).join('.')), ROOT_LOGGER];
}
