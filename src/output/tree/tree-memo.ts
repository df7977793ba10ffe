import { MAX_MEMO_BYTES } from '../../limits.ts';
import { type Decoded, Word } from '../../protocol/decode/decoded.ts';
import { isCacheableSize, WireMemo } from '../../protocol/decode/wire-memo.ts';
import type { PlanNode } from '../../protocol/schema/plan.ts';
import { SPACE } from '../ascii.ts';
import type { ByteBuffer } from '../byte-buffer.ts';
import { offsetDigits, type TreeLine, writeOffset } from './tree-line.ts';

/** The deepest level whose guides (the vertical bars of the tree) fit into an int32 bit mask. */
const MAX_DEPTH = 30;
const GUIDE_COLUMNS = 4;
const BAR = 0x7c;
const NONE = -1;

/** The lines below an element of an array. */
interface Lines {
  readonly text: Uint8Array;
  /** Like {@link TreeLine.spanPositions}, but relative to the start of `text` and of the element. */
  readonly notes: Int32Array;
  /** The guides that `text` currently has, as a mask from {@link TreeLine.guidesBelow}. */
  guides: number;
}

/**
 * Caches the printed lines of array elements that repeat, as configs do for topic after topic. On a hit, only the guides and byte offsets
 * are patched. Without this cache, the tree of a response for many topics takes twice as long. A tree with a width limit doesn't use the
 * cache, so it serves as the uncached reference.
 */
export class TreeMemo {
  readonly #out: ByteBuffer;
  readonly #line: TreeLine;
  /** The length of the escape code at the start of each line, before its guides. */
  readonly #styleBytes: number;
  readonly #memo = new WireMemo<Lines>(MAX_MEMO_BYTES);
  /** The tape index of the element whose lines are being recorded, or {@link NONE}. `#from` is where those lines begin in the output. */
  #index = NONE;
  #from = 0;
  #clears = 0;

  constructor(out: ByteBuffer, line: TreeLine, styleBytes: number) {
    this.#out = out;
    this.#line = line;
    this.#styleBytes = styleBytes;
  }

  /**
   * Prints the cached lines of the element at tape index `index`. On a miss it returns false: print the lines, then call {@link printed}.
   */
  print(decoded: Decoded, index: number, depth: number): boolean {
    const { tape, bytes, origin, plan, error } = decoded;
    const start = tape[index + Word.start] as number;
    const end = tape[index + Word.end] as number;
    if (this.#index !== NONE || !isCacheableSize(end - start) || depth > MAX_DEPTH) return false;
    const digits = offsetDigits(start);
    if (digits !== offsetDigits(end)) return false;
    const memo = this.#memo;
    const node = plan.nodes[tape[index] as number] as PlanNode;
    const known = memo.get(node, contextOf(decoded, digits), bytes, origin + start, origin + end);
    if (known !== null) {
      this.#write(known, start, digits, this.#line.guidesBelow(depth));
      return true;
    }
    if (memo.wasSeenBefore && error === null) {
      this.#index = index;
      this.#from = this.#out.length;
      this.#clears = this.#out.clears;
      this.#line.spanPositions = [];
    }
    return false;
  }

  /** Stores the lines just printed for the element, if it has been seen before. */
  printed(decoded: Decoded, index: number, depth: number): void {
    if (this.#index !== index) return;
    const out = this.#out;
    const notes = Int32Array.from(this.#line.spanPositions ?? []);
    this.#index = NONE;
    this.#line.spanPositions = null;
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

  /** Overwrites the guides in cached lines with others of the same depth. */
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

/** The rest of the cache key besides the node and the bytes. It needs no depth, which is fixed for a node in a message version. */
function contextOf({ plan }: Decoded, digits: number): number {
  return plan.version * 8 + digits - 1;
}
