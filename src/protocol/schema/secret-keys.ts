import { isNonSecretBrokerConfig, isNonSecretOtherConfig } from './broker-configs.ts';
import { BROKER, codeName, configTypes, resourceTypes } from './enums.ts';

// A name is compared by its words, in whatever way they are joined or numbered: `client.secret`, `clientSecret`, `CLIENT_SECRET_2` and
// `X-Client-Secret` all end alike. Only the end counts, so `password.encoder.iterations` is not a secret.

const WORD = /[A-Z]+(?![a-z])|[A-Z]?[a-z]+/g;

/** Kafka's configs of type PASSWORD, and the names that other software uses. They match the letters of all words, as in `PGPASSWORD`. */
const SECRET_ENDINGS: readonly RegExp[] = [
  /(passwords?|passwd|passphrase|secrets?|token|credentials?|authorization)$/,
  /(secret|master|private|access|api|encryption|account|shared|signing|hmac)key$/,
  /(jaasconfig|basicauthuserinfo|sharedaccesssignature|keystore(key|certificatechain)|truststorecertificates)$/,
  /(db|user|admin|root|store|key|ssh)(pwd|pass)$/,
];
/** These abbreviations also end other words, such as `bypass`. */
const SECRET_LAST_WORD = /^(pwd|pass)$/i;

/** Names that only end like those above. */
const ORDINARY_ENDINGS: readonly RegExp[] = [/(next|nextpage|continuation|resume|fencing)token$/, /(enable|disable|skip)authorization$/];
/** `pass` in another sense, as in `by.pass` and `singlePass`. */
const OTHER_PASS = /(^|[._-])(by|single|multi|one|two|first|second|last)[._-]?pass$/i;
/** Such as `usePassword`. Only camel case counts: in `is.db.password`, the first word may be a product's name. */
const SWITCH = /(^|[._-])(use|requires?|allow|is|has|include|hide|mask|show)[A-Z][A-Za-z]*$/;

/** The last three letters of the names above. `certificates` ends like every `.bytes` key, so its `ate` is tested instead. */
const ENDINGS = new Set('ord rds swd ase ret ets ken ial als key fig nfo ure ain ion pwd ass'.split(' ').map(endingOf));
const CERTIFICATES = endingOf('ate');

function endingOf(letters: string): number {
  return endingAt(Buffer.from(letters), letters.length);
}

/** The three bytes before `end` in lower case, as one number. */
function endingAt(bytes: Uint8Array, end: number): number {
  return ((bytes[end - 3] as number) << 16) | ((bytes[end - 2] as number) << 8) | (bytes[end - 1] as number) | 0x202020;
}

/** Whether the letters before `bytes[end]` may be the last ones of a secret key. */
export function endsLikeSecretKey(bytes: Uint8Array, end: number): boolean {
  return ENDINGS.has(endingAt(bytes, end)) || endingAt(bytes, end - 1) === CERTIFICATES;
}

/** Rules out nearly all keys without decoding them. */
export function mayBeSecretKey(bytes: Uint8Array, start: number, end: number): boolean {
  let lettersEnd = end;
  while (lettersEnd > start && !isLetter(bytes[lettersEnd - 1] as number)) lettersEnd--;
  return endsLikeSecretKey(bytes, lettersEnd);
}

function isLetter(byte: number): boolean {
  const lowerCase = byte | 0x20;
  return lowerCase >= 0x61 && lowerCase <= 0x7a;
}

/** Whether a config of this type (a code of `configTypes`) can be a secret. Numbers and booleans can't, whatever their key. */
export function mayHoldSecret(configType: number): boolean {
  return !/^(BOOLEAN|INT|SHORT|LONG|DOUBLE)$/.test(codeName(configTypes, configType));
}

/** Whether a config key is named like a secret. */
export function isSecretKey(key: string): boolean {
  const words = key.match(WORD) ?? [];
  const letters = words.join('').toLowerCase();
  const hasEnding = (pattern: RegExp) => pattern.test(letters);
  if (!SECRET_ENDINGS.some(hasEnding) && !SECRET_LAST_WORD.test(words.at(-1) ?? '')) return false;

  return !ORDINARY_ENDINGS.some(hasEnding) && !OTHER_PASS.test(key) && !SWITCH.test(key);
}

/**
 * Whether the value of a resource's config must not be shown. Brokers treat every broker config that they don't define as sensitive
 * (`KafkaConfig.maybeSensitive`), since plugins keep passwords under arbitrary keys, and we do the same. So we
 * do for a resource type that we don't know.
 */
export function isSecretConfig(resourceType: number, key: string): boolean {
  if (isSecretKey(key)) return true;
  if (resourceType === BROKER) return !isNonSecretBrokerConfig(key);

  // The code 0 is named UNKNOWN.
  const isKnownType = resourceType !== 0 && resourceTypes.has(resourceType);
  return !isKnownType && !isNonSecretBrokerConfig(key) && !isNonSecretOtherConfig(key);
}
