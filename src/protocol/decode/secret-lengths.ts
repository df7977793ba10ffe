// A decoding error quotes the length or tag that it found. If decoding had lost its place, that number is up to five bytes of a value.

import { utf8Text } from '../../base/wire/text.ts';
import { BROKER } from '../schema/enums.ts';
import { textAt } from './content.ts';
import { type Decoded, type DecodeError, ENTRY_WORDS } from './decoded.ts';
import { isSecretConfig, isSecretKey, mayBeSecretKey } from './secret-keys.ts';
import { configApis, mayBeSecret, mayHoldSecrets, secretEntries } from './secrets.ts';
import { nodeAt } from './walk.ts';

/** The numbers that `Interpreter` quotes from the wire. */
const QUOTED_NUMBER = /\b(length|count|size|tag) -?\d+/g;
/** Kafka's longest string, with its length. */
const MAX_VALUE_BYTES = 32_770;
/** Enough for the longest suffix that marks a key as secret. */
const KEY_SUFFIX_BYTES = 32;

/** `string length ** exceeds the frame: 9 bytes left` */
export function maskQuotedNumbers(errorText: string): string {
  return errorText.replaceAll(QUOTED_NUMBER, '$1 **');
}

/** The message itself, or a copy with a masked error if decoding stopped in or after a secret. */
export function withoutSecretLengths(message: Decoded, showSecrets: boolean): Decoded {
  const { error, plan } = message;
  if (error?.code !== 'malformed' || !mayHoldSecrets(plan.apiKey, showSecrets)) return message;

  const mayQuoteSecret =
    stoppedAtSecret(message, error) || followsSecretKey(message, error) || secretEntries(message, showSecrets) !== null;
  return mayQuoteSecret ? { ...message, error: { ...error, message: maskQuotedNumbers(error.message) } } : message;
}

function stoppedAtSecret(message: Decoded, { path }: DecodeError): boolean {
  const { apiKey, side } = message.plan;
  if (!mayBeSecret(apiKey, path.slice(path.lastIndexOf('.') + 1))) return false;
  if (!configApis.has(apiKey)) return true;

  // A broker's keys are judged most strictly.
  const key = lastName(message);
  return side === 'request' ? isSecretConfig(BROKER, key) : isSecretKey(key);
}

/** Searches the raw bytes, since decoding may have lost its place before the key. */
function followsSecretKey({ bytes, origin }: Decoded, { offset }: DecodeError): boolean {
  for (let end = origin + offset; end > origin + Math.max(0, offset - MAX_VALUE_BYTES); end--)
    if (mayBeSecretKey(bytes, end) && isSecretKey(utf8Text(bytes.subarray(Math.max(origin, end - KEY_SUFFIX_BYTES), end)))) return true;
  return false;
}

function lastName(message: Decoded): string {
  for (let index = message.tapeLength - ENTRY_WORDS; index > 0; index -= ENTRY_WORDS)
    if (nodeAt(message, index).jsonName === 'name') return textAt(message, index) ?? '';
  return '';
}
