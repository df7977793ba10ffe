// Says where and why a message violates its schema. The list of exchanges, `show` and `decode` all print these notes.

import type { NonEmpty } from '../base/collections.ts';
import { alternativesText, plural, pluralizeRaw } from '../base/text/quantities.ts';
import type { DecodedExchange } from '../pipeline/kafka/decoded-exchange.ts';
import { type Decoded, Word } from '../protocol/decode/decoded.ts';
import { type EncodingHint, encodingHint } from '../protocol/decode/encoding-hint.ts';
import { excessSize, hasEncodingFault, isMalformed } from '../protocol/decode/malformed.ts';
import { nodeAt } from '../protocol/decode/walk.ts';
import { SIZE_PREFIX_BYTES } from '../protocol/schema/headers.ts';
import type { LayoutMistake } from '../protocol/schema/mistaken-plans.ts';
import { Kind, type MessagePlan, nodeOfPath, type PlanNode } from '../protocol/schema/plan.ts';
import type { MessageSide } from '../protocol/schema/schemas.ts';

const MASKED_THINGS = { secret: 'a secret', token: 'a SASL token', name: 'a name or a secret' } as const;

/** The notes on one message of an exchange. Empty if it is valid, as far as the capture has it. */
export function encodingNotesOf(decoded: DecodedExchange, side: MessageSide): string[] {
  const message = decoded[side];
  if (message === null || (!hasEncodingFault(message) && maskingNote(message) === null)) return [];

  const hint = decoded.encodingHints ? decoded.encodingHints[side] : encodingHint(message, decoded.exchange[side]?.followingBytes);
  return encodingNotes(message, hint);
}

/** Where decoding stopped or the body ended, what was expected there, the hint, and what was masked. */
export function encodingNotes(message: Decoded, hint: EncodingHint | null): string[] {
  return [...positionNotes(message), hint && hintText(hint, message), maskingNote(message)].filter((note) => note !== null);
}

/** Where a malformed message goes wrong, as the predicate of a sentence. It has none of the message's values. */
export function faultPlaceText(message: Decoded): string {
  const { error, trailingBytes } = message;
  if (error !== null) return `stops matching its schema at ${error.path === '' ? 'its start' : `the field ${error.path}`}`;
  if (trailingBytes > 0) return `has ${pluralizeRaw(trailingBytes, 'byte')} after the end of its body`;
  return `has a size prefix that is ${excessSize(message)} too large`;
}

/** Explains the placeholders in a message that may be misread; null if it has none. */
export function maskingNote({ masking, error }: Decoded): string | null {
  if (masking === undefined) return null;

  const { fields, hides, original } = masking;
  const reason = `that may be part of ${MASKED_THINGS[hides]}`;
  const remedy = hides === 'secret' ? '; --show-secrets turns masking off' : '';
  if (fields.length > 0) return `masked ${pluralizeRaw(fields.length, 'field')} ${reason} (text as *, numbers as -1)${remedy}`;

  const masksError = original !== null && original.error?.message !== error?.message;
  return masksError ? `** stands for a number ${reason}${remedy}` : null;
}

function positionNotes(message: Decoded): string[] {
  const { error, plan, length, trailingBytes } = message;
  if (error !== null) {
    const stop = `decoding stopped at offset ${error.offset}${error.path === '' ? '' : `, in ${error.path}`}: ${error.message}`;
    const field = isMalformed(message) ? nodeOfPath(plan, error.path) : undefined;
    return field === undefined ? [stop] : [stop, `expected there: ${encodingText(field)}`];
  }
  if (trailingBytes === 0) return [];

  const trailing = `${pluralizeRaw(trailingBytes, 'byte')} after the end of the body, at offset ${length - trailingBytes}`;
  return [isMalformed(message) ? trailing : `${trailing}, which Apache Kafka ignores`];
}

function encodingText({ kind, compact, type }: PlanNode): string {
  switch (kind) {
    case Kind.tags:
      return 'tagged fields (a single zero byte if there are none)';
    case Kind.array:
      return compact ? 'a compact array (a varint of the count + 1, then the elements)' : 'an array (an int32 count, then the elements)';
    case Kind.string:
      return compact ? 'a compact string (a varint of the length + 1, then the text)' : 'a string (an int16 length, then the text)';
    case Kind.bytes:
    case Kind.records:
      return compact ? `compact ${type} (a varint of the length + 1, then the data)` : `${type} (an int32 length, then the data)`;
    default:
      return `a value of type ${type}`;
  }
}

function hintText(hint: EncodingHint, message: Decoded): string {
  switch (hint.kind) {
    case 'layout':
      return layoutText(hint.mistakes, message.plan);
    case 'size-too-large':
      return excessSizeText(message);
    case 'stray-bytes':
      return `the frame is followed by ${pluralizeRaw(hint.count, 'more byte')}, so its size prefix may be too small`;
    case 'implausible-value':
      return `the first unusual value is ${nodeAt(message, hint.entry).jsonName}, at offset ${message.tape[hint.entry + Word.start]}`;
  }
}

function layoutText(mistakes: NonEmpty<LayoutMistake>, plan: MessagePlan): string {
  const [first] = mistakes;
  switch (first.kind) {
    case 'header': {
      const difference = first.headerVersion > plan.headerVersion ? 'with' : 'without';
      return `the message fits header version ${first.headerVersion} (${difference} taggedFields), but must use header version ${plan.headerVersion}`;
    }
    case 'version':
      return `the body fits ${versionsText(mistakes.flatMap((each) => (each.kind === 'version' ? each.version : [])))}`;
    case 'omitted':
      return `the message fits the schema without ${alternativesText(mistakes.flatMap((each) => (each.kind === 'omitted' ? each.path : [])))}`;
  }
}

/** `the size prefix is 4 too large: the header and body have 34 bytes` */
export function excessSizeText(message: Decoded): string {
  const messageBytes = message.length - message.trailingBytes - SIZE_PREFIX_BYTES;
  return `the size prefix is ${excessSize(message)} too large: the header and body have ${pluralizeRaw(messageBytes, 'byte')}`;
}

/** `versions 3, 4` */
export function versionsText(versions: readonly number[]): string {
  return `${plural(versions.length, 'version')} ${versions.join(', ')}`;
}
