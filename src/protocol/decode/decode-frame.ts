import type { MessagePlan } from '../schema/plan.ts';
import { type Decoded, ENTRY_WORDS, type UnknownTag } from './decoded.ts';
import { Interpreter } from './interpreter.ts';
import { collectUnknownTags } from './unknown-tags.ts';

const NO_TAGS: readonly UnknownTag[] = [];
const FIRST_TAPE_WORDS = 64 * ENTRY_WORDS;
/** A tape that one frame filled beyond this size is not reused for the next frame. Its unwritten part uses no memory. */
const MAX_KEPT_TAPE_WORDS = (1 << 18) * ENTRY_WORDS;

/**
 * Decodes successive frames into one reused tape, which saves an allocation for each frame.
 *
 * It accepts what Kafka's own decoder accepts: over-long varints, booleans other than 0 and 1, unknown tags and trailing bytes. It is
 * stricter only about lengths below -1 and varints beyond 32 bits, which Kafka reads as null, and about tags that are out of order.
 */
export class FrameDecoder {
  readonly #interpreter = new Interpreter(new Int32Array(FIRST_TAPE_WORDS));

  /**
   * Decodes one frame. `bytes[start]` is the first byte of its size prefix. `end` is the end of the available bytes: it may lie before the
   * frame's end (bytes are missing) or after it (the rest is ignored). The result refers to `bytes` and to the reused tape, so it is valid
   * only until the next call.
   *
   * Never throws on bad input. The first schema violation, or running out of bytes, is returned as `error`, and the tape holds the fields
   * that were decoded before it.
   */
  decode(plan: MessagePlan, bytes: Uint8Array, start = 0, end = bytes.length): Decoded {
    return this.decodeInside(plan, bytes, start, start, end);
  }

  /**
   * Like {@link decode}, for an embedded message at `bytes[start, end)`, which has no size prefix. Offsets count from `origin`, the size
   * prefix of the enclosing frame. If the message is cut off, `missingBytes` is the most that it may lack.
   */
  decodeInside(plan: MessagePlan, bytes: Uint8Array, origin: number, start: number, end: number, missingBytes = 0): Decoded {
    const interpreter = this.#interpreter;
    const bodyEnd = interpreter.message(plan, bytes, origin, start, end, missingBytes);
    const { tape, tapeLength, error, hasErrorCode } = interpreter;
    if (tapeLength > MAX_KEPT_TAPE_WORDS) interpreter.tape = new Int32Array(FIRST_TAPE_WORDS);
    const unknownTags = interpreter.unknownTagCount === 0 ? NO_TAGS : collectUnknownTags(plan, bytes, origin, tape, tapeLength);
    const trailingBytes = bodyEnd < 0 ? 0 : interpreter.end - bodyEnd;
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
      stableTape: null,
      sensitive: null,
      outline: null,
    };
  }
}

/** Decodes one frame like {@link FrameDecoder.decode}, but into a new tape, so the result stays valid as long as `bytes` does. */
export function decodeFrame(plan: MessagePlan, bytes: Uint8Array, start: number, end: number): Decoded {
  return new FrameDecoder().decode(plan, bytes, start, end);
}
