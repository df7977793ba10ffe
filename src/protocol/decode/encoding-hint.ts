// Decoding often stops long after an encoder's mistake. If a client leaves out a boolean, each later field is read one byte too late, and
// the error may be an impossible string length 40 bytes on. This file looks for the mistake itself: it decodes the frame again with each
// schema that a common mistake would give (`mistaken-plans.ts`), and reports those that fit. Each such attempt is called a trial.

import type { NonEmpty } from '../../base/collections.ts';
import { SIZE_PREFIX_BYTES } from '../schema/headers.ts';
import { type LayoutMistake, mistakenPlans } from '../schema/mistaken-plans.ts';
import { nodeOfPath } from '../schema/plan.ts';
import { FrameDecoder } from './decode-frame.ts';
import { type Decoded, ENTRY_WORDS, Word } from './decoded.ts';
import { excessSize, hasEncodingFault, isMalformed } from './malformed.ts';
import { firstImplausibleEntry } from './plausibility.ts';
import { NO_ENTRY } from './walk.ts';

/** A fact about a message that points to its encoder's mistake. It holds none of the message's values. */
export type EncodingHint =
  /** The frame decodes to its last byte after any one of these mistakes, which are all of one kind. */
  | { readonly kind: 'layout'; readonly mistakes: NonEmpty<LayoutMistake> }
  | { readonly kind: 'size-too-large' }
  /** The frame ends inside the message, and is followed by too few bytes for another frame. */
  | { readonly kind: 'stray-bytes'; readonly count: number }
  /** A value that no real message has, such as a boolean of 7, was probably read at a wrong position. `entry` is the first one's tape index. */
  | { readonly kind: 'implausible-value'; readonly entry: number };

/** A larger frame gets no hint about its layout, since each trial needs a second tape. */
const MAX_SEARCHED_BYTES = 1 << 20;
/** The trials of one frame end once they have read it this many times, plus SPARE_BYTES. Most fail within their first few fields. */
const MAX_READS = 4;
const SPARE_BYTES = 32 << 10;
/** A trial reads the rest of a frame only if this much of it has plausible values. */
const FIRST_CHECKED_BYTES = 512;
/** A size prefix and a correlation id. */
const MIN_FRAME_BYTES = 8;

/** `followingBytes` came right after the frame, in its last packet. Null for a valid message, and if nothing points to the mistake. */
export function encodingHint(message: Decoded, followingBytes = 0): EncodingHint | null {
  if (!hasEncodingFault(message)) return null;
  if (message.masking?.original) return encodingHint(message.masking.original, followingBytes);

  const endsAtLastByte = message.error === null && message.trailingBytes === 0;
  if (endsAtLastByte) return { kind: 'size-too-large' };

  const implausible = firstImplausibleEntry(message);
  // A message that is cut off would seem to lack its last fields, or to be of an older version. A paste without a size prefix may be cut
  // off, and so is a frame whose size prefix is too small.
  if (implausible === NO_ENTRY && message.error !== null && message.plan.frame === null) return null;
  if (implausible === NO_ENTRY && mayContinueIn(followingBytes, message))
    return followingBytes < MIN_FRAME_BYTES ? { kind: 'stray-bytes', count: followingBytes } : null;

  const [first, ...others] = fittingMistakes(message);
  if (first !== undefined) return { kind: 'layout', mistakes: [first, ...others] };
  if (!isMalformed(message)) return null;
  if (implausible !== NO_ENTRY) return { kind: 'implausible-value', entry: implausible };

  // A size prefix that counts itself makes the frame include the next size prefix.
  return excessSize(message) === SIZE_PREFIX_BYTES ? { kind: 'size-too-large' } : null;
}

/** Whether the field at which decoding stopped would have room if the bytes after the frame belonged to it. */
function mayContinueIn(followingBytes: number, { plan, error, bytes, origin, length }: Decoded): boolean {
  if (followingBytes === 0 || error === null || length > MAX_SEARCHED_BYTES) return false;

  const resized = Buffer.from(bytes.subarray(origin, origin + length));
  resized.writeInt32BE(length - SIZE_PREFIX_BYTES + followingBytes);
  return new FrameDecoder().decode(plan, resized).error?.code === 'truncated';
}

/** The mistakes of the first kind that makes the whole frame decode with plausible values. */
function fittingMistakes(message: Decoded): Set<LayoutMistake> {
  const { bytes, origin, length } = message;
  const fitting = new Set<LayoutMistake>();
  if (length > MAX_SEARCHED_BYTES) return fitting;

  const decoder = new FrameDecoder();
  const isReached = reachedFields(message);
  let bytesLeft = MAX_READS * length + SPARE_BYTES;
  let fittingKind: LayoutMistake['kind'] | null = null;

  for (const { mistake, plan } of mistakenPlans(message.plan)) {
    if (bytesLeft <= 0 || (fittingKind !== null && mistake.kind !== fittingKind)) break;
    if (mistake.kind === 'omitted' && !isReached[mistake.field.id]) continue;

    const beginning = decoder.decode(plan, bytes, origin, origin + Math.min(length, FIRST_CHECKED_BYTES));
    if (firstImplausibleEntry(beginning) !== NO_ENTRY) continue;

    const trial = decoder.decode(plan, bytes, origin, origin + length);
    bytesLeft -= trial.error?.offset ?? length - trial.trailingBytes;
    if (trial.error !== null || hasEncodingFault(trial)) continue;

    fitting.add(mistake);
    fittingKind = mistake.kind;
  }
  return fitting;
}

/** By node id: 1 if decoding got to that field. Omitting any other field would change nothing. */
function reachedFields({ plan, tape, tapeLength, error }: Decoded): Uint8Array {
  const isReached = new Uint8Array(plan.nodes.length);
  for (let index = 0; index < tapeLength; index += ENTRY_WORDS) isReached[tape[index + Word.node] as number] = 1;

  const failedField = error && nodeOfPath(plan, error.path);
  if (failedField) isReached[failedField.id] = 1;
  return isReached;
}
