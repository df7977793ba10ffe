import { BROKER, PASSWORD_TYPE, TOPIC, UNKNOWN_TYPE } from '../../protocol/schema/enums.ts';
import { isSecretConfig, isSecretKey, mayHoldSecret } from '../../protocol/schema/secret-keys.ts';
import type { ConfigEntry, ConfigSet } from './config-set.ts';
import type { ConfigResource } from './facts.ts';

/**
 * Decides which configs are secrets. What brokers report about a key takes precedence over our catalogue, which lacks the keys of vendors.
 */
export class SecretClassifier {
  readonly #resources: readonly ConfigResource[];
  /** By resource type. */
  readonly #plainKeys = new Map<number, ReadonlySet<string>>();

  constructor(resources: readonly ConfigResource[]) {
    this.#resources = resources;
  }

  isSecret(resourceType: number, key: string): boolean {
    return isSecretConfig(resourceType, key) && !this.#plainKeysOf(resourceType).has(key);
  }

  /** For a key whose resource isn't known. */
  isDescribedAsPlain(key: string): boolean {
    return [BROKER, TOPIC].some((type) => this.#plainKeysOf(type).has(key));
  }

  /** The keys that some broker described as not sensitive, and no broker described as sensitive. */
  #plainKeysOf(resourceType: number): ReadonlySet<string> {
    const known = this.#plainKeys.get(resourceType);
    if (known !== undefined) return known;
    const sets = new Set<ConfigSet>();
    for (const { type, descriptions } of this.#resources)
      if (type === resourceType) for (const { configs } of descriptions) sets.add(configs);
    const entries = new Set<ConfigEntry>();
    for (const set of sets) for (const entry of set.entries) entries.add(entry);
    const keys = new Set([...entries].filter(isPlain).map(({ key }) => key));
    for (const { key, isSensitive } of entries) if (isSensitive) keys.delete(key);
    this.#plainKeys.set(resourceType, keys);
    return keys;
  }
}

/** Whether a described value is a secret: the broker marked it as sensitive, or its key and type suggest a secret. */
export function isSecretEntry({ key, value, isSensitive, type }: ConfigEntry): boolean {
  return isSensitive || (Boolean(value) && isSecretKey(key) && mayHoldSecret(type));
}

/** A string config that is named like a password stays secret, because a plugin may have defined it with the wrong type. */
function isPlain({ key, type, isSensitive }: ConfigEntry): boolean {
  return !isSensitive && type !== UNKNOWN_TYPE && type !== PASSWORD_TYPE && !(isSecretKey(key) && mayHoldSecret(type));
}
