import type { MessagePlan } from '../schema/plan.ts';
import { type Decoded, ENTRY_WORDS, type UnknownTag } from './decoded.ts';
import { Interpreter } from './interpreter.ts';
import { collectUnknownTags } from './unknown-tags.ts';

const NO_TAGS: readonly UnknownTag[] = [];
const FIRST_TAPE_WORDS = 64 * ENTRY_WORDS;
/** A tape of which one frame filled more isn't kept for the next; what was never written takes no memory. */
const MAX_KEPT_TAPE_WORDS = (1 << 18) * ENTRY_WORDS;

/**
 * Decodes frame after frame into one tape: a new tape for each costs half as much again as the decoding (Node 20).
 *
 * As strict as Kafka's own decoder and no stricter (over-long varints, booleans other than 0 and 1, unknown tags and trailing bytes are
 * fine), but for lengths below -1 and varints beyond 32 bits, which Kafka takes for null, and tags out of order.
 */
export class FrameDecoder {
  readonly #interpreter = new Interpreter(new Int32Array(FIRST_TAPE_WORDS));

  /**
   * Decodes one frame. `bytes[start]` is the first byte of its size prefix; `end` is where the bytes end that are there, and may lie
   * before the frame's end (bytes are missing) or behind it (what follows isn't looked at). The result refers to `bytes`, and its tape
   * is borrowed: both are valid until the next call.
   *
   * Never throws on what the wire holds: the first contradiction to the schema, or the end of the bytes, becomes `error`, and the tape
   * holds what was decoded before it.
   */
  decode(plan: MessagePlan, bytes: Uint8Array, start = 0, end = bytes.length): Decoded {
    return this.decodeInside(plan, bytes, start, start, end);
  }

  /**
   * The same for a message without a size prefix that stands at `bytes[start, end)`, in the frame whose size prefix is at `origin`: its
   * offsets are those of that frame.
   */
  decodeInside(plan: MessagePlan, bytes: Uint8Array, origin: number, start: number, end: number): Decoded {
    const interpreter = this.#interpreter;
    const behind = interpreter.message(plan, bytes, origin, start, end);
    const { tape, tapeLength, error, hasErrorCode } = interpreter;
    if (tapeLength > MAX_KEPT_TAPE_WORDS) interpreter.tape = new Int32Array(FIRST_TAPE_WORDS);
    const unknownTags = interpreter.unknownTagCount === 0 ? NO_TAGS : collectUnknownTags(plan, bytes, origin, tape, tapeLength);
    const trailingBytes = behind < 0 ? 0 : interpreter.end - behind;
    const length = interpreter.end - origin;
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
      lasting: null,
      sensitive: null,
    };
  }
}

/** Decodes one frame as {@link FrameDecoder.decode} does, into a tape of its own, which stays valid as long as `bytes` does. */
export function decodeFrame(plan: MessagePlan, bytes: Uint8Array, start: number, end: number): Decoded {
  return new FrameDecoder().decode(plan, bytes, start, end);
}
