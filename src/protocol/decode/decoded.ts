// This folder decodes Kafka frames. A frame is decoded once, to a tape (defined below). Trees, NDJSON, filters and byte layouts all read
// that tape, so they can't disagree, and a malformed frame is detected before any of it is printed. A frame that differs from an earlier
// one only in its correlation id reuses the earlier tape.
//
// - Writing a tape: `decode-frame.ts` (entry point), `interpreter.ts`, `frame-memo.ts` (the reuse), `data-decoder.ts`,
//   `deferred-configs.ts`.
// - Reading a tape: `walk.ts` (navigation), `content.ts` (field values), `values.ts` (JSON), `views.ts` (typed objects), `outline.ts`
//   (Produce and Fetch).
// - Finding things in a message: `mentions.ts`, `resources.ts`, `configs.ts`, `first-error.ts`, `forwarded.ts` (Envelope), `sasl.ts`.
// - Secrets that must not be shown: `secrets.ts`, `secret-*.ts`, `inline-secrets.ts`, `doubtful-fields.ts` and `error-message-parts.ts`.
// - Fields that need context: `message-context.ts`, `topic-names.ts`, and `records/` for record batches.

import type { MessagePlan } from '../schema/plan.ts';

/**
 * A tape is the decoded form of a frame: a flat array with one entry for each field, in wire order, parents before their children. An entry
 * is identified by its index in the array, and consists of {@link ENTRY_WORDS} int32 words:
 *
 * | word | meaning |
 * | --- | --- |
 * | `node` | id of the field's `PlanNode`, its position in the plan's `nodes` |
 * | `start`, `end` | the field's span: the half-open range of its bytes, counted from the frame's size prefix |
 * | `aux` | depends on the field's kind, see below |
 * | `next` | index of the first entry after this one and all its children |
 *
 * | kind | `aux` |
 * | --- | --- |
 * | integers and varints up to 32 bits | the value; a uint32 is stored as signed |
 * | bool | the raw byte |
 * | string, bytes, records | offset of the first content byte; -1 for null |
 * | array | number of elements; -1 for null |
 * | tags | number of tagged fields |
 * | tag | the tag number |
 * | struct | -1 for null, else 0 |
 * | all others | 0 |
 *
 * The span of an array or string includes its length prefix. If decoding stopped early, the tape holds the fields that were decoded
 * completely. Unfinished structs and arrays end where decoding stopped, and their `next` is the tape's length.
 */
export type Tape = Int32Array;
export const ENTRY_WORDS = 5;
export const Word = { node: 0, start: 1, end: 2, aux: 3, next: 4 } as const;

/** Why and where decoding stopped. */
export interface DecodeError {
  /**
   * - `truncated`: bytes of the frame are missing, because of a gap, the snapshot length or the end of the capture.
   * - `malformed`: the bytes violate the schema.
   * - `too-large`: the frame exceeds one of our own limits (`MAX_FRAME_ELEMENTS`, `MAX_TAPE_ENTRIES`, `MAX_UNKNOWN_TAGS`).
   */
  readonly code: 'truncated' | 'malformed' | 'too-large';
  readonly message: string;
  /** For `too-large`, what there are too many of. */
  readonly limit?: string;
  /** Counted from the frame's size prefix. */
  readonly offset: number;
  /** The field at which decoding stopped: `results[0].configs[12].name`. */
  readonly path: string;
}

/** A tagged field that is not in the schema. */
export interface UnknownTag {
  /** Path of the enclosing struct: `results[0]`, `header`, or empty for the body. */
  readonly path: string;
  readonly tag: number;
  /** `[start, end)` is the field's content, counted from the frame's size prefix. */
  readonly start: number;
  readonly end: number;
}

/** A decoded frame. The function that returns it documents whether `bytes` is a copy or borrowed. */
export interface Decoded {
  readonly plan: MessagePlan;
  readonly bytes: Uint8Array;
  /** Index of the size prefix in `bytes`. */
  readonly origin: number;
  /** Offset after the last available byte, counted from the size prefix. */
  readonly length: number;
  readonly tape: Tape;
  /** Words of the tape in use. */
  readonly tapeLength: number;
  readonly error: DecodeError | null;
  /** At least one error code in the message is not 0. */
  readonly hasErrorCode: boolean;
  readonly unknownTags: readonly UnknownTag[];
  /** Bytes between the body's end and the frame's, 0 for a malformed frame. */
  readonly trailingBytes: number;
  /**
   * Set if `FrameMemo` caches this message. Every repeat of the message, whatever its correlation id, then has this same tape, so the tape
   * can be the cache key for anything derived from the body. Null if the next message will overwrite the tape. A copy of this object whose
   * `tape` differs from `stableTape` is a different message.
   */
  readonly stableTape: Tape | null;
  /** Caches the result of `secretEntries` for responses whose configs have an `isSensitive` field; null before the first call. */
  sensitive: { readonly entries: ReadonlySet<number> | null } | null;
  /** Caches the result of `outlineOf`, which is its only reader; null before the first call. */
  outline: object | null;
  /** Set if this is the masked copy of a message in which a secret, or with `--redact` a name, may have been misread as other fields. */
  readonly masking?: Masking;
  /** Set if this is a copy in which secrets inside config keys and values were overwritten. */
  readonly inlineSecrets?: InlineSecrets;
}

export interface InlineSecrets {
  /** The message with those secrets, which must never be printed. */
  readonly original: Decoded;
  /** For each tape entry that has a secret, the offset in its content from which it was overwritten. */
  readonly starts: ReadonlyMap<number, number>;
}

export interface Masking {
  /** The message as it was sent, which must never be printed. Null in a redacted message. */
  readonly original: Decoded | null;
  /** The tape entries that were overwritten. There may be none, if only the error or the undecoded bytes can reveal the secret. */
  readonly fields: readonly number[];
  /** What the fields may hold. No option prints a SASL token. */
  readonly hides: 'secret' | 'token' | 'name';
}

/**
 * The same message with other arrays. The members are listed one by one so that the copy has the same V8 shape as the decoder's result,
 * and its readers stay monomorphic.
 */
export function copyOf(decoded: Decoded, bytes: Uint8Array, tape: Tape, stableTape: Tape | null): Decoded {
  const { plan, origin, length, tapeLength, error, hasErrorCode, unknownTags, trailingBytes, sensitive } = decoded;
  return {
    plan,
    bytes,
    origin,
    length,
    tape,
    tapeLength,
    error,
    hasErrorCode,
    unknownTags,
    trailingBytes,
    stableTape,
    sensitive,
    outline: null,
  };
}
