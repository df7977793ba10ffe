import { IS_WINDOWS } from '../base/platform/is-windows.ts';
import { unwrapped } from '../base/text/no-break.ts';
import { columnsOf } from './text.ts';

const CONTINUATION = ' \\';

/** A space, unless it is between a number and its unit or meaning, or after `: delete`, where a line would end in `topic orders: delete`. */
const WORD_BREAK = /(?<!: delete)(?:(?<!\d) | (?!\(unlimited|(?:\([\d.]+ )?(?:ms|s|min|h|d|hours?|days?|[kMG]?B|[KMGT]iB)(?:[,.;:) ]|$)))/;

/**
 * Wraps text between words into lines of at most `columns` columns. A word is split only if it is longer than a line, preferably after
 * punctuation. The text must already be escaped, and must have no colour codes: callers colour each line afterwards.
 */
export function wrapText(text: string, columns: number): string[] {
  return wrapWords(text, columns, piecesOf);
}

/**
 * Wraps a command from `commandText` with backslash continuations, so that sh reads it as one line. Words are never split. On Windows it
 * stays one line, because cmd.exe and PowerShell have no continuation in common.
 */
export function wrapCommand(command: string, columns: number, isWindows = IS_WINDOWS): string[] {
  if (isWindows || columnsOf(unwrapped(command)) <= columns) return [unwrapped(command)];
  const lines = wrapWords(command, columns - CONTINUATION.length, (word) => [word]);
  return lines.map((line, index) => (index === lines.length - 1 ? line : line + CONTINUATION));
}

function wrapWords(text: string, columns: number, cut: typeof piecesOf): string[] {
  const whole = unwrapped(text);
  if (columnsOf(whole) <= columns) return [whole];

  const lines: string[] = [];
  let line: string | null = null;
  let left = columns;
  for (const word of text.split(WORD_BREAK).map(unwrapped)) {
    const width = columnsOf(word);
    if (line !== null && width < left) {
      line += ` ${word}`;
      left -= width + 1;
      continue;
    }
    if (line !== null) lines.push(line);
    const pieces = width <= columns ? [word] : cut(word, columns);
    line = pieces.pop() ?? '';
    left = columns - columnsOf(line);
    for (const piece of pieces) lines.push(piece);
  }
  return [...lines, line ?? ''];
}

/** Cuts a word that is longer than a line. */
function piecesOf(word: string, columns: number): string[] {
  const pieces: string[] = [];
  let piece = '';
  let left = columns;
  for (const character of word) {
    left -= columnsOf(character);
    if (left < 0 && piece !== '') {
      const end = breakIn(piece);
      pieces.push(piece.slice(0, end));
      piece = piece.slice(end);
      left = columns - columnsOf(piece + character);
    }
    piece += character;
  }
  return [...pieces, piece];
}

/** Where to split a piece that fills a line: after its last comma, or else after other punctuation, unless that wastes half of the line. */
function breakIn(piece: string): number {
  const ends = [piece.lastIndexOf(',') + 1, piece.search(/[-./:;_&=][^-./:;_&=]*$/) + 1];
  return ends.find((end) => end > piece.length / 2) ?? piece.length;
}
