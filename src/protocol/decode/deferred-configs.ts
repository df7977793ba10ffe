import { DESCRIBE_CONFIGS } from '../schema/api-keys.ts';
import { BROKER } from '../schema/enums.ts';
import type { MessagePlan, PlanNode } from '../schema/plan.ts';
import { FrameDecoder } from './decode-frame.ts';
import { type Decoded, ENTRY_WORDS, Word } from './decoded.ts';
import { inlineSecretsIn } from './inline-secrets.ts';
import { Interpreter } from './interpreter.ts';
import { secretEntries } from './secrets.ts';
import { entryOf, partialViewOf } from './views.ts';
import { auxAt, NO_ENTRY, nextAt, nodeAt } from './walk.ts';

// The tape of a DescribeConfigs response is four times the size of the frame: 230 MB for 50,000 topics. So if no response is printed, the
// config lists of a huge response are deferred: each list is validated, removed from the tape, and decoded again on demand.

/** About 6,000 topics. */
const HUGE_BYTES = 8 << 20;

export function isHugeDescribeConfigs({ apiKey, side }: MessagePlan, bytes: Uint8Array): boolean {
  return bytes.length > HUGE_BYTES && apiKey === DESCRIBE_CONFIGS && side === 'response';
}

class DeferringInterpreter extends Interpreter {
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
    // The list doesn't have its resource's type, and the rules for brokers are the strictest.
    if (secretEntries(list, false) !== null || inlineSecretsIn(list, BROKER).size > 0) return end;
    this.tapeLength = index + ENTRY_WORDS;
    this.tape[index + Word.next] = this.tapeLength;
    return end;
  }
}

/**
 * Decodes a DescribeConfigs response, and leaves the elements of its config lists off the tape unless a list holds a secret. Borrows
 * `bytes`.
 */
export function decodeDeferringConfigs(plan: MessagePlan, bytes: Uint8Array): Decoded {
  const frame = { ...new FrameDecoder().decode(plan, bytes, 0, 0), length: bytes.length };
  const interpreter = new DeferringInterpreter(frame);
  const bodyEnd = interpreter.message(plan, bytes, 0, 0, bytes.length);
  const { tape, tapeLength, error, hasErrorCode, end } = interpreter;
  return { ...frame, tape, tapeLength, error, hasErrorCode, trailingBytes: bodyEnd < 0 ? 0 : end - bodyEnd };
}

/** Whether the array at `list` has elements that aren't on the tape. */
function isDeferred(decoded: Decoded, list: number): boolean {
  return list !== NO_ENTRY && auxAt(decoded, list) > 0 && nextAt(decoded, list) === list + ENTRY_WORDS;
}

/** Whether a message has configs that aren't on its tape. Such a message may contain any config key. */
export function hasDeferredConfigs(message: Decoded): boolean {
  if (!isHugeDescribeConfigs(message.plan, message.bytes)) return false;
  return (
    partialViewOf<'DescribeConfigsResponse'>(message).results?.some((result) => isDeferred(message, entryOf(result, 'configs'))) ?? false
  );
}

const decoder = new FrameDecoder();

/** The view of a DescribeConfigs result with its deferred configs decoded. Valid until the next call. */
export function withDeferredConfigs<Result extends { readonly configs: unknown }>(response: Decoded, result: Result): Result {
  if (!isDeferred(response, entryOf(result, 'configs'))) return result;
  const { plan, bytes, tape } = response;
  const entry = entryOf(result);
  const resultPlan = { ...plan, frame: null, header: { ...plan.header, fields: [] }, body: nodeAt(response, entry) };
  return partialViewOf(
    decoder.decodeInside(resultPlan, bytes, 0, tape[entry + Word.start] as number, tape[entry + Word.end] as number),
  ) as Result;
}
