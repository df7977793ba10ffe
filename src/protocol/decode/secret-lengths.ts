// A decoding error quotes the length or tag that it found. If decoding had lost its place, that number is up to five bytes of a value.

import { BROKER } from '../schema/enums.ts';
import { textAt } from './content.ts';
import { type Decoded, type DecodeError, ENTRY_WORDS } from './decoded.ts';
import { isSecretConfig, isSecretKey } from './secret-keys.ts';
import { configApis, mayBeSecret, mayHoldSecrets, secretEntries } from './secrets.ts';
import { nodeAt } from './walk.ts';

/** The numbers that `Interpreter` quotes from the wire. */
const QUOTED_NUMBER = /\b(length|count|size|tag) -?\d+/g;

/** `string length ** exceeds the frame: 9 bytes left` */
export function maskQuotedNumbers(errorText: string): string {
  return errorText.replaceAll(QUOTED_NUMBER, '$1 **');
}

/** The message itself, or a copy with a masked error if decoding stopped in or after a secret. */
export function withoutSecretLengths(message: Decoded, showSecrets: boolean): Decoded {
  const { error, plan } = message;
  if (error?.code !== 'malformed' || !mayHoldSecrets(plan.apiKey, showSecrets)) return message;
  if (!stoppedAtSecret(message, error) && secretEntries(message, showSecrets) === null) return message;

  return { ...message, error: { ...error, message: maskQuotedNumbers(error.message) } };
}

function stoppedAtSecret(message: Decoded, { path }: DecodeError): boolean {
  const { apiKey, side } = message.plan;
  if (!mayBeSecret(apiKey, path.slice(path.lastIndexOf('.') + 1))) return false;
  if (!configApis.has(apiKey)) return true;

  // A broker's keys are judged most strictly.
  const key = lastName(message);
  return side === 'request' ? isSecretConfig(BROKER, key) : isSecretKey(key);
}

function lastName(message: Decoded): string {
  for (let index = message.tapeLength - ENTRY_WORDS; index > 0; index -= ENTRY_WORDS)
    if (nodeAt(message, index).jsonName === 'name') return textAt(message, index) ?? '';
  return '';
}
