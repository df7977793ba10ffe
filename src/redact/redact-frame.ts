import { contentBytes } from '../protocol/decode/content.ts';
import { FrameDecoder } from '../protocol/decode/decode-frame.ts';
import { type Decoded, ENTRY_WORDS, Word } from '../protocol/decode/decoded.ts';
import { doubtfulFields, mayBeMisread } from '../protocol/decode/doubtful-fields.ts';
import type { MessageContext } from '../protocol/decode/message-context.ts';
import { maskQuotedNumbers, withMaskedFields } from '../protocol/decode/secret-masking.ts';
import { isUnknownTag, nextAt, nodeAt } from '../protocol/decode/walk.ts';
import { FETCH_SNAPSHOT } from '../protocol/schema/api-keys.ts';
import { Kind } from '../protocol/schema/plan.ts';
import { type ParentEntry, pseudonymAt } from './frame-pseudonyms.ts';
import type { Pseudonyms } from './pseudonyms.ts';
import { redactBatches } from './redact-batches.ts';

const SIZE_ENTRY = 2 * ENTRY_WORDS;
const MAX_INT32 = 0x7fffffff;

/**
 * Rewrites a message as if it had been sent with pseudonyms. The result is decoded from the new bytes, so nothing that was cached for the
 * original can reach it. It has its own offsets and sizes, but every tape entry keeps its index.
 *
 * `bytes` and `records` fields, unknown tagged fields and undecoded bytes are zeroed. Batch headers are kept and, with a `context`,
 * consumers' subscriptions and assignments are kept with pseudonyms. In a message that may be misread, doubtful fields are masked unless
 * they get a pseudonym.
 */
export function redactDecoded(
  decoded: Decoded,
  pseudonyms: Pseudonyms,
  context: MessageContext | null = null,
  nameAt = pseudonymAt,
): Decoded {
  if (!mayBeMisread(decoded) && decoded.masking === undefined) return rewritten(decoded, pseudonyms, context, nameAt);

  // Any name may have been read as a number, or as a text that is normally kept, such as a config key.
  const masked = new Set(decoded.masking?.fields);
  const doubtful = new Set(doubtfulFields(decoded));
  const numbers = [...doubtful].filter((entry) => nodeAt(decoded, entry).kind < Kind.uuid);
  for (const entry of numbers) masked.add(entry);

  const nameOrMaskAt: typeof nameAt = (message, entry, parent) => {
    if (masked.has(entry)) return null;

    const pseudonym = nameAt(message, entry, parent, pseudonyms);
    if (pseudonym !== null || !doubtful.has(entry)) return pseudonym;

    masked.add(entry);
    return '*'.repeat(contentBytes(message, entry));
  };

  const redacted = rewritten(withMaskedFields(decoded, numbers), pseudonyms, context, nameOrMaskAt);
  return { ...redacted, masking: { original: null, fields: [...masked], hides: 'name' } };
}

function rewritten(decoded: Decoded, pseudonyms: Pseudonyms, context: MessageContext | null, nameAt: typeof pseudonymAt): Decoded {
  const rewriter = new FrameRewriter(decoded);
  const parents: (ParentEntry & { readonly next: number })[] = [];
  for (let index = 0; index < decoded.tapeLength; index += ENTRY_WORDS) {
    while (parents.length > 0 && (parents.at(-1)?.next ?? 0) <= index) parents.pop();
    const node = nodeAt(decoded, index);
    const parent = parents.at(-1);
    const consumerData = node.kind === Kind.bytes ? context?.consumerData(decoded, index)?.data : null;
    if (node.kind === Kind.string && parent !== undefined) rewriter.string(index, (at) => nameAt(decoded, at, parent, pseudonyms));
    else if (node.kind === Kind.uuid) rewriter.uuid(index, pseudonyms);
    // A chunk of a snapshot may begin inside a record value, so it is zeroed entirely.
    else if (node.kind === Kind.records && decoded.plan.apiKey !== FETCH_SNAPSHOT) rewriter.records(index, pseudonyms);
    else if (consumerData) rewriter.bytes(index, redactDecoded(consumerData, pseudonyms).bytes);
    else if (isOpaque(decoded, index)) rewriter.blank(index);
    else if (node.kind === Kind.tag) rewriter.tag(index);
    if (node.kind >= Kind.array) parents.push({ index, node, next: nextAt(decoded, index) });
  }
  return rewriter.finish();
}

/** Whether an entry's content is not decoded: a `bytes` or `records` field, or an unknown tagged field. */
function isOpaque(decoded: Decoded, index: number): boolean {
  const { kind } = nodeAt(decoded, index);
  return kind === Kind.bytes || kind === Kind.records || isUnknownTag(decoded, index);
}

/** `bytes` replace `[start, end)` of the old frame. */
interface Edit {
  readonly start: number;
  readonly end: number;
  bytes: Uint8Array;
}

/** Collects edits in wire order, and builds the new frame from them. */
class FrameRewriter {
  readonly #decoded: Decoded;
  readonly #edits: Edit[] = [];
  /** For each tagged field in the schema: the index of the edit that rewrites its size, and its end offset in the old frame. */
  readonly #tags: { readonly edit: number; readonly end: number }[] = [];

  constructor(decoded: Decoded) {
    this.#decoded = decoded;
  }

  string(index: number, pseudonym: (index: number) => string | null): void {
    const content = this.#word(index, Word.aux);
    const text = content < 0 ? null : pseudonym(index);
    if (text !== null) this.bytes(index, Buffer.from(text));
  }

  /** Replaces the content and length prefix of a non-null string or bytes field. */
  bytes(index: number, bytes: Uint8Array): void {
    const { compact, kind } = nodeAt(this.#decoded, index);
    const shifts = kind === Kind.string ? [8, 0] : [24, 16, 8, 0];
    const prefix = compact ? varint(bytes.length + 1) : shifts.map((shift) => bytes.length >> shift);
    this.#replace(this.#word(index, Word.start), this.#word(index, Word.end), Buffer.concat([Uint8Array.from(prefix), bytes]));
  }

  records(index: number, pseudonyms: Pseudonyms): void {
    const content = this.#word(index, Word.aux);
    const end = this.#word(index, Word.end);
    if (content >= 0 && content < end) this.#replace(content, end, redactBatches(this.#old(content, end), pseudonyms));
  }

  uuid(index: number, pseudonyms: Pseudonyms): void {
    const start = this.#word(index, Word.start);
    const end = this.#word(index, Word.end);
    const bytes = this.#old(start, end);
    if (bytes.some((byte) => byte !== 0)) this.#replace(start, end, pseudonyms.uuid(bytes));
  }

  /** Overwrites the content with zeros, and keeps its length prefix. */
  blank(index: number): void {
    const end = this.#word(index, Word.end);
    const isTag = nodeAt(this.#decoded, index).kind === Kind.tag;
    const content = isTag ? this.#tagSize(index).end : this.#word(index, Word.aux);
    if (content >= 0 && content < end) this.#replace(content, end, new Uint8Array(end - content));
  }

  /** A tagged field has a size prefix (KIP-482), which must change when the strings in it do. */
  tag(index: number): void {
    const { start, end } = this.#tagSize(index);
    this.#tags.push({ edit: this.#edits.length, end: this.#word(index, Word.end) });
    this.#replace(start, end, this.#old(start, end));
  }

  /** Inner fields come first, because a size may itself grow by a byte and change the size of the enclosing field. */
  #resizeTags(): void {
    for (const { edit, end } of this.#tags.toReversed()) {
      let growth = 0;
      for (let at = edit + 1, inner = this.#edits[at]; inner !== undefined && inner.start < end; inner = this.#edits[++at]) {
        growth += inner.bytes.length - (inner.end - inner.start);
      }
      const size = this.#edits[edit] as Edit;
      if (growth !== 0) size.bytes = Uint8Array.from(varint(end - size.end + growth));
    }
  }

  finish(): Decoded {
    this.#resizeTags();
    const { plan, error, length, tapeLength } = this.#decoded;
    const start = this.#word(0, Word.start);
    const bytes = this.#editedBytes(start, this.#word(0, Word.end));
    const growth = bytes.length - length;
    // A damaged size prefix may be too large to grow.
    if (plan.frame !== null && tapeLength > SIZE_ENTRY) bytes.writeInt32BE(Math.min(this.#word(SIZE_ENTRY, Word.aux) + growth, MAX_INT32));
    if (error === null) return new FrameDecoder().decodeInside(plan, bytes, 0, start, bytes.length);
    // The bytes from the error on are now zeros, which would decode as fields.
    const offset = error.offset + growth;
    const message = maskQuotedNumbers(error.message);
    return {
      ...new FrameDecoder().decodeInside(plan, bytes, 0, start, offset),
      length: bytes.length,
      error: { ...error, offset, message },
    };
  }

  /** Applies the edits to the decoded fields in `[start, end)`. The rest, such as the Envelope around them, becomes zeros. */
  #editedBytes(start: number, end: number): Buffer {
    const parts: Uint8Array[] = [new Uint8Array(start)];
    let at = start;
    for (const edit of this.#edits) {
      parts.push(this.#old(at, edit.start), edit.bytes);
      at = edit.end;
    }
    parts.push(this.#old(at, end), new Uint8Array(this.#decoded.length - end));
    return Buffer.concat(parts);
  }

  /** The span of a tagged field's size, which lies between its tag and its content. */
  #tagSize(index: number): { start: number; end: number } {
    const { bytes, origin } = this.#decoded;
    const skipVarint = (at: number): number => ((bytes[origin + at] ?? 0) < 0x80 ? at + 1 : skipVarint(at + 1));
    const start = skipVarint(this.#word(index, Word.start));
    return { start, end: skipVarint(start) };
  }

  #replace(start: number, end: number, bytes: Uint8Array): void {
    this.#edits.push({ start, end, bytes });
  }

  #old(start: number, end: number): Uint8Array {
    const { bytes, origin } = this.#decoded;
    return bytes.subarray(origin + start, origin + end);
  }

  #word(index: number, word: number): number {
    return this.#decoded.tape[index + word] as number;
  }
}

function varint(value: number): number[] {
  const bytes: number[] = [];
  let rest = value;
  for (; rest > 0x7f; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80);
  return [...bytes, rest];
}
