import { DESCRIBE_CONFIGS } from '../schema/api-keys.ts';
import type { MessagePlan, PlanNode } from '../schema/plan.ts';
import { FrameDecoder } from './decode-frame.ts';
import { type Decoded, ENTRY_WORDS, Word } from './decoded.ts';
import { Interpreter } from './interpreter.ts';
import { secretEntries } from './secrets.ts';
import { entryOf, partialViewOf } from './views.ts';
import { auxAt, NO_ENTRY, nextAt, nodeAt } from './walk.ts';

// The tape of a DescribeConfigs response is four times its size: 230 MB for 50,000 topics. Where no response is printed, each list of configs is
// checked and then taken off the tape, and whoever needs it decodes it again.

/** About 6,000 topics. */
const HUGE_BYTES = 8 << 20;

export function isHugeDescription({ apiKey, side }: MessagePlan, bytes: Uint8Array): boolean {
  return bytes.length > HUGE_BYTES && apiKey === DESCRIBE_CONFIGS && side === 'response';
}

class FoldingInterpreter extends Interpreter {
  readonly #frame: Decoded;

  constructor(frame: Decoded) {
    super(frame.tape);
    this.#frame = frame;
  }

  protected override array(node: PlanNode, start: number): number {
    const index = this.tapeLength;
    const end = super.array(node, start);
    if (node.jsonName !== 'configs' || this.error !== null) return end;
    const list = { ...this.#frame, tape: this.tape.subarray(index), tapeLength: this.tapeLength - index };
    if (secretEntries(list, false) !== null) return end;
    this.tapeLength = index + ENTRY_WORDS;
    this.tape[index + Word.next] = this.tapeLength;
    return end;
  }
}

/** Decodes a DescribeConfigs response without the elements of its lists of configs, except lists that hold a secret. Borrows `bytes`. */
export function decodeFolded(plan: MessagePlan, bytes: Uint8Array): Decoded {
  const frame = { ...new FrameDecoder().decode(plan, bytes, 0, 0), length: bytes.length };
  const interpreter = new FoldingInterpreter(frame);
  const behind = interpreter.message(plan, bytes, 0, 0, bytes.length);
  const { tape, tapeLength, error, hasErrorCode, end } = interpreter;
  return { ...frame, tape, tapeLength, error, hasErrorCode, trailingBytes: behind < 0 ? 0 : end - behind };
}

/** Whether the array at `list` has elements that aren't on the tape. */
function isFolded(decoded: Decoded, list: number): boolean {
  return list !== NO_ENTRY && decoded.error === null && auxAt(decoded, list) > 0 && nextAt(decoded, list) === list + ENTRY_WORDS;
}

/** Whether a message has configs that aren't on its tape, so that it may hold any key. */
export function isFoldedResponse(message: Decoded): boolean {
  if (!isHugeDescription(message.plan, message.bytes)) return false;
  return (
    partialViewOf<'DescribeConfigsResponse'>(message).results?.some((result) => isFolded(message, entryOf(result, 'configs'))) ?? false
  );
}

const decoder = new FrameDecoder();

/** The view of a result with all its configs; valid until the next call. */
export function unfolded<Result extends { readonly configs: unknown }>(response: Decoded, result: Result): Result {
  if (!isFolded(response, entryOf(result, 'configs'))) return result;
  const { plan, bytes, tape } = response;
  const entry = entryOf(result);
  const alone = { ...plan, frame: null, header: { ...plan.header, fields: [] }, body: nodeAt(response, entry) };
  return partialViewOf(
    decoder.decodeInside(alone, bytes, 0, tape[entry + Word.start] as number, tape[entry + Word.end] as number),
  ) as Result;
}
