import { brokerKeyNames, otherKeyNames } from './configs/key-names.ts';

let plainConfigs: ReadonlySet<string> | null = null;

/** A config of one listener, and maybe of one SASL mechanism, has the name of the broker's own config at its end (KIP-103, KIP-226). */
const LISTENER_CONFIG = /^listener\.name\.[^.]+\.(.+)$/;
const MECHANISM_CONFIGS: readonly string[] = [
  'connections.max.reauth.ms',
  'sasl.jaas.config',
  'sasl.login.callback.handler.class',
  'sasl.login.class',
  'sasl.server.callback.handler.class',
];

/** The config of all listeners that one of a single listener stands for; null where a key is of no listener. */
export function listenerConfig(key: string): string | null {
  const config = LISTENER_CONFIG.exec(key)?.[1];
  return config === undefined ? null : (MECHANISM_CONFIGS.find((name) => config.endsWith(`.${name}`)) ?? config);
}

/** Whether brokers define a config of this name, and don't call it a secret. */
export function isPlainBrokerConfig(key: string): boolean {
  plainConfigs ??= new Set(brokerKeyNames.trim().split('\n'));
  return plainConfigs.has(listenerConfig(key) ?? key);
}

/** Whether Kafka defines a config of this name for topics, groups or clients alone, and doesn't call it a secret. */
export function isPlainOtherConfig(key: string): boolean {
  return otherKeyNames.includes(`\n${key}\n`);
}
