import { MAX_MEMO_BYTES } from '../../limits.ts';
import { type Decoded, Word } from '../../protocol/decode/decoded.ts';
import { isRememberedSize, WireMemo } from '../../protocol/decode/wire-memo.ts';
import type { PlanNode } from '../../protocol/schema/plan.ts';
import type { ByteBuffer } from '../byte-buffer.ts';
import { offsetDigits, type TreeLine, writeOffset } from './tree-line.ts';

/** Deepest element whose guides are told by an int32. */
const MAX_DEPTH = 30;
const GUIDE_COLUMNS = 4;
const BAR = 0x7c;
const SPACE = 0x20;
const NONE = -1;

/** The lines below an element of an array. */
interface Lines {
  readonly text: Uint8Array;
  /** As {@link TreeLine.notes} has them, but from the text's and the element's start. */
  readonly notes: Int32Array;
  /** Those that stand in the text, as {@link TreeLine.guidesBelow} tells them. */
  guides: number;
}

/**
 * The lines below elements of arrays that come again, as configs do for topic after topic: all but their guides and offsets, which are written
 * over those that were there before. Without it the tree of a response for many topics takes twice as long. The slow twin is a
 * tree that has a width, since what is cut isn't remembered.
 */
export class TreeMemo {
  readonly #out: ByteBuffer;
  readonly #line: TreeLine;
  /** Bytes that a line begins with, before its guides. */
  readonly #styleBytes: number;
  readonly #memo = new WireMemo<Lines>(MAX_MEMO_BYTES);
  /** The element whose lines are to be kept when they are there, and where they begin; {@link NONE} where there is none. */
  #index = NONE;
  #from = 0;
  #clears = 0;

  constructor(out: ByteBuffer, line: TreeLine, styleBytes: number) {
    this.#out = out;
    this.#line = line;
    this.#styleBytes = styleBytes;
  }

  /** Prints the lines below the element at `index` on the tape, if they are known. If not, {@link printed} is to be called behind them. */
  print(decoded: Decoded, index: number, depth: number): boolean {
    const { tape, bytes, origin, plan, error } = decoded;
    const start = tape[index + Word.start] as number;
    const end = tape[index + Word.end] as number;
    if (this.#index !== NONE || !isRememberedSize(end - start) || depth > MAX_DEPTH) return false;
    const digits = offsetDigits(start);
    if (digits !== offsetDigits(end)) return false;
    const memo = this.#memo;
    const node = plan.nodes[tape[index] as number] as PlanNode;
    const known = memo.get(node, contextOf(decoded, digits), bytes, origin + start, origin + end);
    if (known !== null) {
      this.#write(known, start, digits, this.#line.guidesBelow(depth));
      return true;
    }
    if (memo.isMetAgain && error === null) {
      this.#index = index;
      this.#from = this.#out.length;
      this.#clears = this.#out.clears;
      this.#line.notes = [];
    }
    return false;
  }

  /** Keeps the lines that were printed below the element, where it was met before. */
  printed(decoded: Decoded, index: number, depth: number): void {
    if (this.#index !== index) return;
    const out = this.#out;
    const notes = Int32Array.from(this.#line.notes ?? []);
    this.#index = NONE;
    this.#line.notes = null;
    if (out.clears !== this.#clears) return;
    const { tape, bytes, origin, plan } = decoded;
    const start = tape[index + Word.start] as number;
    const end = tape[index + Word.end] as number;
    for (let i = 0; i < notes.length; i += 3) {
      notes[i] = (notes[i] as number) - this.#from;
      notes[i + 1] = (notes[i + 1] as number) - this.#from;
      notes[i + 2] = (notes[i + 2] as number) - start;
    }
    const text = new Uint8Array(out.view().subarray(this.#from));
    const lines = { text, notes, guides: this.#line.guidesBelow(depth) };
    const node = plan.nodes[tape[index] as number] as PlanNode;
    const context = contextOf(decoded, offsetDigits(start));
    this.#memo.keep(node, context, bytes, origin + start, origin + end, lines, text.length + notes.byteLength);
  }

  #write(lines: Lines, start: number, digits: number, guides: number): void {
    if (lines.guides !== guides) this.#guide(lines, guides);
    const { text, notes } = lines;
    const out = this.#out;
    out.spill();
    const from = out.length;
    out.all(text);
    const data = out.room(0);
    for (let i = 0; i < notes.length; i += 3) {
      writeOffset(data, from + (notes[i + 1] as number), start + (notes[i + 2] as number), digits);
    }
  }

  /** Puts other guides into lines, of as many levels. */
  #guide(lines: Lines, guides: number): void {
    const { text, notes } = lines;
    let column = this.#styleBytes;
    for (let level = 30 - Math.clz32(guides); level >= 0; level--) {
      const guide = (guides >> level) & 1 ? BAR : SPACE;
      for (let i = 0; i < notes.length; i += 3) text[(notes[i] as number) + column] = guide;
      column += GUIDE_COLUMNS;
    }
    lines.guides = guides;
  }
}

/** What the lines depend on beside the element's bytes, which are always as deep in a message of a version. */
function contextOf({ plan }: Decoded, digits: number): number {
  return plan.version * 8 + digits - 1;
}
