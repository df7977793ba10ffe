/** A line break inside one line of the input, as from `\n` in a JSON log. Patterns take it for the end of a line, but it isn't counted as one. */
export const INNER_BREAK = '\u2028';

/** The bytes that a text or file stands for. */
export interface Paste {
  /** As messages call it: `a hex dump`. */
  readonly form: string;
  /** One for each dump, list or paragraph. A piece may hold several frames, or a part of one. */
  readonly pieces: readonly Uint8Array[];
  /** Lines of the text that gave bytes. */
  readonly lines: number;
}

/** A text can't be turned into bytes without guessing. The message quotes no more than one byte of it: it may hold a secret. */
export class PasteError extends Error {
  override readonly name = 'PasteError';
}

/** `index` is a position in `text`. */
export function errorAt(text: string, index: number, problem: string): PasteError {
  const lines = text.slice(0, index).split('\n');
  const before = lines.at(-1) as string;
  // Columns of an unescaped line aren't those of the input.
  const column = before.includes(INNER_BREAK) ? '' : `, column ${before.length + 1}`;
  return new PasteError(`line ${lines.length}${column}: ${problem}`);
}

/** Lines that aren't blank. */
export function countLines(text: string): number {
  return text.match(/\S[^\n]*/g)?.length ?? 0;
}
