// `secrets.ts` finds secrets by the names of their fields, which is not enough in a message that may be misread. This file overwrites the
// doubtful fields of such a message before anything else reads it, so that no command or format can print them.

import { Kind, type MessagePlan } from '../schema/plan.ts';
import { copyOf, type Decoded, type DecodeError, ENTRY_WORDS, Word } from './decoded.ts';
import { doubtfulFields, mayBeMisread } from './doubtful-fields.ts';
import { withoutInlineSecrets } from './inline-secrets.ts';
import { needsNewerSchema } from './newer-version.ts';
import { configApis, frameShowsSignOfSecret, mayBeSecret, mayHoldSecrets, secretEntries } from './secrets.ts';
import { tagContent } from './unknown-tags.ts';
import { auxAt, isUnexpectedTag, nodeAt } from './walk.ts';

/** The numbers that `Interpreter` quotes from the wire. Each can be up to five bytes of a misread value. */
const QUOTED_NUMBER = /\b(length|count|size|tag) -?\d+/g;
const ASTERISK = 0x2a;
/** Every byte of -1, which Kafka uses for "none". */
const MINUS_ONE = 0xff;

/** `string length ** exceeds the frame: 9 bytes left` */
export function maskQuotedNumbers(errorText: string): string {
  return errorText.replaceAll(QUOTED_NUMBER, '$1 **');
}

/** What the rest of the program may read of a message that was just decoded; null if it needs a newer schema. */
export function usableMessage(message: Decoded, showSecrets: boolean): Decoded | null {
  return needsNewerSchema(message) ? null : withoutMisreadSecrets(message, showSecrets);
}

/**
 * The message itself, or a masked copy if a secret would be read as something else: because the message may be misread, or because the
 * secret is inside a config key or value (`inline-secrets.ts`). With `showSecrets`, only SASL tokens count.
 */
export function withoutMisreadSecrets(message: Decoded, showSecrets: boolean): Decoded {
  const masked = mayBeMisread(message) ? withoutDoubtfulFields(message, showSecrets) : withoutNewFields(message, showSecrets);
  return showSecrets ? masked : withoutInlineSecrets(masked);
}

/** A newer version of an API with secrets may have one in a tagged field that the schema lacks. */
function withoutNewFields(message: Decoded, showSecrets: boolean): Decoded {
  const { plan, tapeLength } = message;
  if (!plan.isForNewerVersion || !mayHoldSecrets(plan.apiKey, showSecrets)) return message;

  const fields: number[] = [];
  for (let entry = 0; entry < tapeLength; entry += ENTRY_WORDS) if (isUnexpectedTag(message, entry)) fields.push(entry);
  if (fields.length === 0) return message;

  const hides = mayHoldSecrets(plan.apiKey, true) ? 'token' : 'secret';
  return { ...withMaskedFields(message, fields), masking: { original: message, fields, hides } };
}

function withoutDoubtfulFields(message: Decoded, showSecrets: boolean): Decoded {
  if (!needsMasking(message, showSecrets)) return message;

  // Records, and fields that are always secret, are skipped: the output hides them anyway, and reading logins and Envelopes needs their bytes.
  const alwaysSecret = configApis.has(message.plan.apiKey) ? null : secretEntries(message, false);
  const fields = doubtfulFields(message).filter((entry) => !alwaysSecret?.has(entry) && nodeAt(message, entry).kind !== Kind.records);
  const isMaskedWithShowSecrets = needsMasking(message, true);
  const hides = isMaskedWithShowSecrets ? 'token' : 'secret';
  const error = fields.length > 0 || mayQuoteSecret(message) ? maskedError(message) : message.error;
  return { ...withMaskedFields(message, fields), error, masking: { original: message, fields, hides } };
}

/** A copy in which these texts and bytes are asterisks, and these numbers are -1. All fields keep their offsets and lengths. */
export function withMaskedFields(message: Decoded, fields: readonly number[]): Decoded {
  const bytes = Buffer.from(message.bytes);
  const tape = message.tape.slice(0, message.tapeLength);
  const frame = bytes.subarray(message.origin);

  for (const entry of fields) {
    const { kind, size } = nodeAt(message, entry);
    const start = tape[entry + Word.start] as number;
    const end = tape[entry + Word.end] as number;
    if (size > 0) {
      frame.fill(MINUS_ONE, start, end);
      tape[entry + Word.aux] = kind === Kind.bool ? MINUS_ONE : -1;
    } else if (kind === Kind.tag) {
      frame.fill(ASTERISK, tagContent(frame, 0, start), end);
    } else {
      frame.fill(ASTERISK, auxAt(message, entry), end);
    }
  }
  return { ...copyOf(message, bytes, tape, null), sensitive: null };
}

function maskedError({ error }: Decoded): DecodeError | null {
  return error && { ...error, message: maskQuotedNumbers(error.message) };
}

/** Most config messages have no secret, and the number in their error helps to find the mistake. */
function mayQuoteSecret(message: Decoded): boolean {
  if (!configApis.has(message.plan.apiKey)) return true;
  return secretEntries(message, false) !== null || frameShowsSignOfSecret(message, false);
}

/** A wrong API key, or a size prefix that includes the next frame, puts a secret into a message of any API. */
function needsMasking(message: Decoded, showSecrets: boolean): boolean {
  return schemaHasSecrets(message.plan, showSecrets) || frameShowsSignOfSecret(message, showSecrets);
}

function schemaHasSecrets({ apiKey, side, nodes }: MessagePlan, showSecrets: boolean): boolean {
  if (!mayHoldSecrets(apiKey, showSecrets)) return false;

  const mayEchoSecret = side === 'response' && configApis.has(apiKey);
  return mayEchoSecret || nodes.some(({ jsonName }) => mayBeSecret(apiKey, jsonName));
}
