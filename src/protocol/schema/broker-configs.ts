import { brokerKeyNames, otherKeyNames } from './generated/key-names.ts';

let plainConfigs: ReadonlySet<string> | null = null;

/** A config for one listener, and optionally one SASL mechanism, ends with the key of the general broker config (KIP-103, KIP-226). */
const LISTENER_CONFIG = /^listener\.name\.[^.]+\.(.+)$/;
const MECHANISM_CONFIGS: readonly string[] = [
  'connections.max.reauth.ms',
  'sasl.jaas.config',
  'sasl.login.callback.handler.class',
  'sasl.login.class',
  'sasl.server.callback.handler.class',
];

/** The general broker key that a listener-specific key overrides; null if the key has no listener prefix. */
export function listenerConfig(key: string): string | null {
  const config = LISTENER_CONFIG.exec(key)?.[1];
  return config === undefined ? null : (MECHANISM_CONFIGS.find((name) => config.endsWith(`.${name}`)) ?? config);
}

/** Whether Kafka defines this key as a broker config that is not sensitive. */
export function isNonSecretBrokerConfig(key: string): boolean {
  plainConfigs ??= new Set(brokerKeyNames.trim().split('\n'));
  return plainConfigs.has(listenerConfig(key) ?? key);
}

/** Whether Kafka defines this key only for topics, groups or clients, and it is not sensitive. */
export function isNonSecretOtherConfig(key: string): boolean {
  return otherKeyNames.includes(`\n${key}\n`);
}
