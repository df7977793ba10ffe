/**
 * A line break inside one input line, such as `\n` in a JSON log. Regular expressions treat it as a line end, but line numbers ignore it.
 */
export const INNER_BREAK = '\u2028';

/** The bytes that were parsed from a text or file. */
export interface Paste {
  /** The name of the input format in messages: `a hex dump`. */
  readonly form: string;
  /** One for each dump, list or paragraph. A piece may hold several frames, or a part of one. */
  readonly pieces: readonly Uint8Array[];
  /** The pieces that end in an ellipsis, by which a program shows that it printed only their beginning. */
  readonly shortened: ReadonlySet<Uint8Array>;
  /** The number of lines that contained bytes. */
  readonly lines: number;
}

/** A text can't be turned into bytes without guessing. The message quotes at most one byte, since the text may hold a secret. */
export class PasteError extends Error {
  override readonly name = 'PasteError';
}

/** An error with the line and column of `index`, which is a position in `text`. */
export function errorAt(text: string, index: number, problem: string): PasteError {
  const lines = text.slice(0, index).split('\n');
  const before = lines.at(-1) as string;
  // After unescaping, columns no longer match those of the input.
  const column = before.includes(INNER_BREAK) ? '' : `, column ${before.length + 1}`;
  return new PasteError(`line ${lines.length}${column}: ${problem}`);
}

/** Whether an ellipsis is the next thing in `text` from `index` on, after at most a quote and separators: `, ...>>`, `"...`. */
export function hasEllipsisAt(text: string, index: number): boolean {
  const ellipsis = /["']?[\s,;]*(?:<> )?(?:\.{3}|…)/y;
  ellipsis.lastIndex = index;
  return ellipsis.test(text);
}

/** Counts the lines that aren't blank. */
export function countLines(text: string): number {
  return text.match(/\S[^\n]*/g)?.length ?? 0;
}
