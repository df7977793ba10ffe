import { isNonSecretBrokerConfig } from './broker-configs.ts';
import { BROKER, codeName, configTypes } from './enums.ts';

/**
 * Config keys whose values are secret: Kafka's configs of type PASSWORD, with or without a listener prefix, and the suffixes that other
 * software uses for secrets. Only the end of a key counts, so `password.encoder.iterations` is not a secret. Words may be joined in any
 * way, as in `client.secret`, `clientSecret`, `CLIENT_SECRET` and `PGPASSWORD`.
 */
const SECRET_KEYS: readonly RegExp[] = [
  /(passwords?|passwd|pass[._-]?phrase|secrets?|token|credentials?)$/i,
  /(secret|master|private|access|api|encryption|account|shared|signing|hmac)[._-]?key$/i,
  /(jaas[._-]?config|basic[._-]?auth[._-]?user[._-]?info|shared[._-]?access[._-]?signature)$/i,
  /(keystore[._-]?(key|certificate[._-]?chain)|truststore[._-]?certificates)$/i,
  // These abbreviations also end other words, such as `bypass`, so they need a boundary or a known word before them.
  /(^|[._-]|db|user|admin|root|store|key|ssh)(pwd|pass)$/i,
  /[A-Za-z\d](Pwd|Pass)$/,
];

/** Keys that only end like those above. */
const ORDINARY_KEYS: readonly RegExp[] = [
  // A switch, such as `usePassword`.
  /(^|[._-])(use|requires?|allow|is|has|include|hide|mask|show)[A-Z][A-Za-z]*$/,
  // A position in a sequence.
  /(next|next[._-]?page|continuation|resume|fencing)[._-]?token$/i,
  /(^|[._-])(by|single|multi|one|two|first|second|last)[._-]?pass$/i,
];

/** The last three letters of the secret keys. `certificates` is tested separately, because it ends like every `.bytes` key. */
const ENDINGS = new Set('ord rds swd ase ret ets ken ial als key fig nfo ure ain pwd ass'.split(' ').map(endingOf));
const CERTIFICATES = endingOf('ate');

function endingOf(letters: string): number {
  return endingAt(Buffer.from(letters), letters.length);
}

/** The three bytes before `end` in lower case, as one number. */
function endingAt(bytes: Uint8Array, end: number): number {
  return ((bytes[end - 3] as number) << 16) | ((bytes[end - 2] as number) << 8) | (bytes[end - 1] as number) | 0x202020;
}

/** Rules out nearly all keys without decoding them. The key ends at `bytes[end]`. */
export function mayBeSecretKey(bytes: Uint8Array, end: number): boolean {
  return ENDINGS.has(endingAt(bytes, end)) || endingAt(bytes, end - 1) === CERTIFICATES;
}

/** Whether a config of this type (a code of `configTypes`) can be a secret. Numbers and booleans can't, whatever their key. */
export function mayHoldSecret(configType: number): boolean {
  return !/^(BOOLEAN|INT|SHORT|LONG|DOUBLE)$/.test(codeName(configTypes, configType));
}

/** Whether a config key is named like a secret. */
export function isSecretKey(key: string): boolean {
  const matches = (pattern: RegExp) => pattern.test(key);
  return SECRET_KEYS.some(matches) && !ORDINARY_KEYS.some(matches);
}

/**
 * Whether the value of a resource's config must not be shown. Brokers treat every broker config that they don't define as sensitive
 * (`KafkaConfig.maybeSensitive`), since plugins keep passwords under arbitrary keys, and we do the same.
 */
export function isSecretConfig(resourceType: number, key: string): boolean {
  return isSecretKey(key) || (resourceType === BROKER && !isNonSecretBrokerConfig(key));
}
