import { editDistance } from '../../base/text/nearest.ts';
import { listenerConfig } from '../../protocol/schema/broker-configs.ts';
import { configKey, configKeys } from '../../protocol/schema/config-keys.ts';
import { BROKER } from '../../protocol/schema/enums.ts';

/** Kafka's authorizers read these from the broker's configs, but the broker doesn't define them (`StandardAuthorizer`). */
const AUTHORIZER_KEYS = ['super.users', 'allow.everyone.if.no.acl.found'];
/** The length of `log.dirs`. A shorter key, such as `port`, is one letter away from unrelated words. */
const MIN_KEY_LENGTH = 8;

/** The valid keys, by their {@link stemOf}. */
let keysByStem: ReadonlyMap<string, string> | null = null;

/**
 * The broker key that an unknown key is a misspelling of, without a listener's prefix; null if there is none. They may differ in case,
 * separators and the endings of words, or in one typing error. Keys that are further apart are often both valid, as with `min` and `max`.
 */
export function intendedBrokerKey(key: string): string | null {
  const name = listenerConfig(key) ?? key;
  if (configKeys().has(name) || AUTHORIZER_KEYS.includes(name)) return null;

  keysByStem ??= new Map(validKeys().map((valid) => [stemOf(valid), valid]));
  const withSameStem = keysByStem.get(stemOf(name));
  if (withSameStem !== undefined) return withSameStem;

  const lowerCase = name.toLowerCase();
  for (const valid of keysByStem.values()) {
    const mayBeNear = valid.length >= MIN_KEY_LENGTH && Math.abs(valid.length - name.length) <= 1;
    if (mayBeNear && editDistance(lowerCase, valid.toLowerCase()) === 1) return valid;
  }
  return null;
}

function validKeys(): string[] {
  return [...configKeys().keys()].filter((name) => configKey(BROKER, name) !== undefined).concat(AUTHORIZER_KEYS);
}

/** The same for `Auto-Create-Topic-Enabled` and `auto.create.topics.enable`. */
function stemOf(key: string): string {
  const words = key.toLowerCase().split(/[._-]/);
  return words.map((word) => word.replace(/(?<=...)[sd]$/, '')).join('.');
}
