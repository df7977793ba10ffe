import type { ByteBuffer } from '../byte-buffer.ts';

/** The kinds other than `text` have one line for each run of exchanges or writes. */
type Kind = 'text' | 'repeats' | 'same-as-above' | 'writes';

/** The kinds after which lines of a kind follow without an empty line. */
const continued: Readonly<Record<Kind, readonly Kind[]>> = {
  text: [],
  repeats: [],
  'same-as-above': ['text', 'same-as-above'],
  writes: ['writes'],
};

/** Appends paragraphs to `out`, separated by empty lines. */
export class Paragraphs {
  readonly #out: ByteBuffer;
  #last: Kind | null = null;

  constructor(out: ByteBuffer) {
    this.#out = out;
  }

  add(lines: readonly string[], kind: Kind = 'text'): void {
    if (lines.length === 0) return;
    this.begin(kind);
    for (const line of lines) {
      this.#out.spill();
      this.#out.utf8(`${line}\n`);
    }
  }

  /** Starts a paragraph whose lines the caller appends to `out` directly. */
  begin(kind: Kind = 'text'): void {
    if (this.#last !== null && !continued[kind].includes(this.#last)) this.#out.utf8('\n');
    this.#last = kind;
  }
}
