import type { ByteBuffer } from '../byte-buffer.ts';

/** Appends paragraphs to `out`, separated by empty lines. */
export class Paragraphs {
  readonly #out: ByteBuffer;
  #isFirst = true;

  constructor(out: ByteBuffer) {
    this.#out = out;
  }

  add(lines: readonly string[]): void {
    if (lines.length === 0) return;
    this.begin();
    this.extend(lines);
  }

  /** Adds lines to the last paragraph. */
  extend(lines: readonly string[]): void {
    for (const line of lines) {
      this.#out.spill();
      this.#out.utf8(`${line}\n`);
    }
  }

  /** Starts a paragraph whose lines the caller appends to `out` directly. */
  begin(): void {
    if (!this.#isFirst) this.#out.utf8('\n');
    this.#isFirst = false;
  }
}
