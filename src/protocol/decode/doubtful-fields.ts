// Once decoding has lost its place, a field's name says nothing about its bytes: a password can be read as a key, a name or a number.
// Where that happened is unknown, so this file looks for evidence of the opposite, that a field was read at its right position.

import { hasNoControls } from '../../base/wire/text.ts';
import { isNonSecretBrokerConfig, isNonSecretOtherConfig, listenerConfig } from '../schema/broker-configs.ts';
import { configKeys } from '../schema/config-keys.ts';
import { configKeyNode, Kind } from '../schema/plan.ts';
import { clientIdMayBeSecret } from '../schema/secret-client-ids.ts';
import { showsSignOfSecret } from '../schema/secret-signs.ts';
import { contentBuffer, contentBytes, numberAt, textAt } from './content.ts';
import { type Decoded, ENTRY_WORDS } from './decoded.ts';
import { isMalformed } from './malformed.ts';
import { firstImplausibleEntry } from './plausibility.ts';
import { mayHoldSecrets } from './secrets.ts';
import { auxAt, bodyEntry, headerEntry, isUnexpectedTag, memberEntry, NO_ENTRY, nodeAt } from './walk.ts';

/** The characters that Kafka allows in a topic name (`Topic.LEGAL_CHARS`). Its config keys and node ids have no others. */
const NAME = /^[\w.-]+$/;
const NUMBER_OR_BOOLEAN = /^(?:-?\d+(?:\.\d+)?|true|false)$/;
const TEXT_TYPES: readonly string[] = ['STRING', 'LIST', 'CLASS', 'PASSWORD'];

/** Such a text reveals no more of a secret than a misread length does. */
const MAX_HARMLESS_TEXT_BYTES = 2;

/**
 * The magnitude below which a number is ordinary, by its size in bytes. Its first byte is then not text, and seldom that of a hash. The
 * limits have room for error codes, for sizes up to 64 MiB, and for timestamps until the year 2109.
 */
const ORDINARY_BELOW: Readonly<Record<number, number>> = { 1: 2 ** 3, 2: 2 ** 8, 4: 2 ** 26, 8: 2 ** 42 };
/** Kafka uses these for "unlimited" and "not requested". */
const EXTREME_INT32: readonly number[] = [2 ** 31 - 1, -(2 ** 31)];

/**
 * Whether decoding may have lost its place. If it stopped only because the capture lacks bytes, the values that were decoded must show
 * signs of that.
 */
export function mayBeMisread(message: Decoded): boolean {
  if (message.trailingBytes > 0 || isMalformed(message)) return true;
  if (message.error === null) return message.unknownTags.length > 0 && hasSecretInUnknownTag(message);

  // Other APIs have numbers of any size, such as the id of a fetch session.
  if (!mayHoldSecrets(message.plan.apiKey, false)) return firstImplausibleEntry(message) !== NO_ENTRY;

  for (const entry of valueEntries(message)) if (!isOrdinary(message, entry)) return true;
  return false;
}

/** An unknown tagged field may hold any bytes, so a misread message can be valid. */
function hasSecretInUnknownTag({ plan, bytes, origin, unknownTags }: Decoded): boolean {
  if (!mayHoldSecrets(plan.apiKey, false)) return false;
  return unknownTags.some(({ start, end }) => showsSignOfSecret(bytes.subarray(origin + start, origin + end), false));
}

/**
 * The tape entries of the texts, numbers, bytes and unknown tagged fields that may hold the bytes of another field, in wire order.
 *
 * A config key that Kafka defines, read as a key, shows that decoding was in place there. So does the end of the body. The fields between
 * two such points are confirmed if all of them have ordinary values. Other fields are doubtful, unless they are harmless by themselves.
 */
export function doubtfulFields(message: Decoded): number[] {
  const keyNodes = new Set(message.plan.nodes.flatMap((node) => configKeyNode(node) ?? []));
  const isKeyField = (entry: number) => keyNodes.has(nodeAt(message, entry));
  const firstName = firstNameEntry(message);
  const doubtful: number[] = [];

  const judge = (entries: readonly number[], endsInPlace: boolean) => {
    const isConfirmed = endsInPlace && entries.every((entry) => isOrdinary(message, entry));
    for (const entry of entries) {
      const isTrusted = isConfirmed && !mayBeSecretValue(message, entry);
      if (!isTrusted && entry !== firstName && !isHarmless(message, entry)) doubtful.push(entry);
    }
  };

  let sinceLastKey: number[] = [];
  for (const entry of valueEntries(message)) {
    if (isKeyField(entry) && isKnownKey(textAt(message, entry) ?? '')) {
      judge(sinceLastKey, true);
      sinceLastKey = [];
    } else {
      sinceLastKey.push(entry);
    }
  }

  // If a string is missing or added, keys and values change places, and the body may still seem to end properly.
  judge(sinceLastKey, message.error === null && !sinceLastKey.some(isKeyField));
  return doubtful;
}

/** The entries without children that follow the correlation id. The fields up to it chose the schema, or paired the message. */
function* valueEntries(message: Decoded): Generator<number> {
  const correlationId = memberEntry(message, headerEntry(message), 'correlationId');
  const first = correlationId === NO_ENTRY ? bodyEntry(message) : correlationId + ENTRY_WORDS;
  if (first === NO_ENTRY) return;

  for (let entry = first; entry < message.tapeLength; entry += ENTRY_WORDS)
    if (nodeAt(message, entry).kind < Kind.array || isUnexpectedTag(message, entry)) yield entry;
}

/** Whether Kafka defines this config key, perhaps with the prefix of a listener. */
export function isKnownKey(text: string): boolean {
  return NAME.test(text) && configKeys().has(listenerConfig(text) ?? text);
}

/** The key of a config value; null for other fields. */
function keyBefore(message: Decoded, entry: number): string | null {
  if (nodeAt(message, entry).jsonName !== 'value') return null;

  // IncrementalAlterConfigs has the operation between the key and the value.
  const previous = entry - ENTRY_WORDS;
  const key = nodeAt(message, previous).kind === Kind.string ? previous : previous - ENTRY_WORDS;
  return nodeAt(message, key).kind === Kind.string ? textAt(message, key) : null;
}

/** The flags that mark a value as sensitive may be misread even where the value isn't, so only its key counts. */
function mayBeSecretValue(message: Decoded, entry: number): boolean {
  const key = keyBefore(message, entry);
  return key !== null && !isNonSecretBrokerConfig(key) && !isNonSecretOtherConfig(key);
}

/** Whether a value is usual for its type. */
function isOrdinary(message: Decoded, entry: number): boolean {
  const { kind, size, names } = nodeAt(message, entry);
  const aux = auxAt(message, entry);
  switch (kind) {
    case Kind.string:
      return aux < 0 || isOrdinaryText(message, entry);
    case Kind.bytes:
    case Kind.records:
    case Kind.uuid:
    case Kind.float64:
      return true;
    case Kind.tag:
      return false;
    case Kind.bool:
      return aux <= 1;
    default: {
      const value = kind === Kind.int64 ? numberAt(message, entry) : aux;
      return names?.has(value) || EXTREME_INT32.includes(value) || Math.abs(value) < (ORDINARY_BELOW[size] ?? 0);
    }
  }
}

/** A text that includes the next field has a zero byte, from a length or from `taggedFields`. */
function isOrdinaryText(message: Decoded, entry: number): boolean {
  const text = contentBuffer(message, entry);
  if (!hasNoControls(text, 0, text.length)) return false;

  const bytesAfter = message.length - auxAt(message, entry) - text.length;
  return !isClientId(message, entry) || !clientIdMayBeSecret(text, message.plan.apiKey, bytesAfter);
}

function isClientId(message: Decoded, entry: number): boolean {
  return message.plan.header.fields.includes(nodeAt(message, entry));
}

/** Whether a value may be shown even if it was read at a wrong position. */
function isHarmless(message: Decoded, entry: number): boolean {
  const { kind } = nodeAt(message, entry);
  if (kind <= Kind.int64) return isOrdinary(message, entry);
  if (kind === Kind.bytes || kind === Kind.records) return contentBytes(message, entry) === 0;
  if (kind !== Kind.string) return false;

  const text = textAt(message, entry) ?? '';
  if (contentBytes(message, entry) <= MAX_HARMLESS_TEXT_BYTES || isKnownKey(text)) return true;

  return isClientId(message, entry) ? isOrdinary(message, entry) : fitsKey(keyBefore(message, entry) ?? '', text);
}

/** Whether a value is the default of a known key, or is a number or boolean as that key demands. */
function fitsKey(key: string, value: string): boolean {
  const definitions = configKeys().get(key) ?? [];
  return definitions.some((each) => each.default === value || (!TEXT_TYPES.includes(each.type) && NUMBER_OR_BOOLEAN.test(value)));
}

/** The name of the first topic or resource, if it is valid, and no secret can have come before it; else {@link NO_ENTRY}. */
function firstNameEntry(message: Decoded): number {
  const body = bodyEntry(message);
  for (const entry of valueEntries(message)) {
    if (!isOrdinary(message, entry)) return NO_ENTRY;

    const { kind, role } = nodeAt(message, entry);
    if (entry < body || kind !== Kind.string || contentBytes(message, entry) === 0) continue;

    const isName = role === 'topicName' || role === 'resourceName';
    return isName && NAME.test(textAt(message, entry) ?? '') ? entry : NO_ENTRY;
  }
  return NO_ENTRY;
}
