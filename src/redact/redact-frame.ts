import { contentBytes } from '../protocol/decode/content.ts';
import { FrameDecoder } from '../protocol/decode/decode-frame.ts';
import { type Decoded, ENTRY_WORDS, Word } from '../protocol/decode/decoded.ts';
import { doubtfulFields, mayBeMisread } from '../protocol/decode/doubtful-fields.ts';
import type { MessageContext } from '../protocol/decode/message-context.ts';
import { maskQuotedNumbers, withMaskedFields } from '../protocol/decode/secret-masking.ts';
import { isUnknownTag, nextAt, nodeAt } from '../protocol/decode/walk.ts';
import { WireWriter } from '../protocol/encode/wire-writer.ts';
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

/** A tagged field in the schema that is being rewritten. Its size prefix (KIP-482) is written when its new content is known. */
interface OpenTag {
  /** The writer of the enclosing frame or tagged field. */
  readonly outer: WireWriter;
  /** Offsets in the old frame. */
  readonly sizeStart: number;
  readonly contentStart: number;
  readonly end: number;
}

/**
 * Writes the new frame from start to end, so the methods must be called in wire order. It keeps nothing for a field, since a frame may have
 * millions. Bytes outside the decoded fields, such as the Envelope around them, become zeros.
 */
class FrameRewriter {
  readonly #decoded: Decoded;
  readonly #openTags: OpenTag[] = [];
  #writer = new WireWriter();
  /** The offset up to which the old frame has been copied or replaced. */
  #at: number;

  constructor(decoded: Decoded) {
    this.#decoded = decoded;
    this.#at = this.#word(0, Word.start);
    this.#writer.bytes(new Uint8Array(this.#at));
  }

  string(index: number, pseudonym: (index: number) => string | null): void {
    const content = this.#word(index, Word.aux);
    const text = content < 0 ? null : pseudonym(index);
    if (text !== null) this.bytes(index, Buffer.from(text));
  }

  /** Replaces the content and length prefix of a non-null string or bytes field. */
  bytes(index: number, bytes: Uint8Array): void {
    const { compact, kind } = nodeAt(this.#decoded, index);
    this.#omit(this.#word(index, Word.start), this.#word(index, Word.end));
    if (compact) this.#writer.varint(bytes.length + 1);
    else if (kind === Kind.string) this.#writer.int16(bytes.length);
    else this.#writer.int32(bytes.length);
    this.#writer.bytes(bytes);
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

  tag(index: number): void {
    const { start, end } = this.#tagSize(index);
    this.#omit(start, end);
    this.#openTags.push({ outer: this.#writer, sizeStart: start, contentStart: end, end: this.#word(index, Word.end) });
    this.#writer = new WireWriter();
  }

  finish(): Decoded {
    const { plan, error, length, tapeLength } = this.#decoded;
    const start = this.#word(0, Word.start);
    const end = this.#word(0, Word.end);
    this.#replace(end, length, new Uint8Array(length - end));

    const bytes = Buffer.from(this.#writer.take().buffer);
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

  /** The span of a tagged field's size, which lies between its tag and its content. */
  #tagSize(index: number): { start: number; end: number } {
    const { bytes, origin } = this.#decoded;
    const skipVarint = (at: number): number => ((bytes[origin + at] ?? 0) < 0x80 ? at + 1 : skipVarint(at + 1));
    const start = skipVarint(this.#word(index, Word.start));
    return { start, end: skipVarint(start) };
  }

  #replace(start: number, end: number, bytes: Uint8Array): void {
    this.#omit(start, end);
    this.#writer.bytes(bytes);
  }

  /** Copies the old frame up to `start`, and continues at `end`. */
  #omit(start: number, end: number): void {
    for (let tag = this.#openTags.at(-1); tag !== undefined && tag.end <= start; tag = this.#openTags.at(-1)) this.#closeTag(tag);

    this.#writer.bytes(this.#old(this.#at, start));
    this.#at = end;
  }

  #closeTag({ outer, sizeStart, contentStart, end }: OpenTag): void {
    this.#writer.bytes(this.#old(this.#at, end));
    const content = this.#writer.take();

    if (content.length === end - contentStart) outer.bytes(this.#old(sizeStart, contentStart));
    else outer.varint(content.length);
    outer.bytes(content);

    this.#openTags.pop();
    this.#writer = outer;
    this.#at = end;
  }

  #old(start: number, end: number): Uint8Array {
    const { bytes, origin } = this.#decoded;
    return bytes.subarray(origin + start, origin + end);
  }

  #word(index: number, word: number): number {
    return this.#decoded.tape[index + word] as number;
  }
}
