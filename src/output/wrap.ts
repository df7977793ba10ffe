import { unwrapped } from '../base/text/no-break.ts';
import { columnsOf } from './text.ts';

const CONTINUATION = ' \\';

/** A blank, unless it stands between a number and its unit. */
const WORD_BREAK = /(?<!\d) | (?!(?:ms|s|min|h|d|hours?|days?|[kMG]?B|[KMGT]iB)(?:[,.;:) ]|$))/;

/**
 * The text in lines of at most `columns` columns, broken between words; inside a word only where it is longer than a whole line, and then
 * behind a dot, dash or the like if there is one. Expects safe text without colours: those are put on each line afterwards, since a colour
 * code has no width and must not be torn.
 */
export function wrapText(text: string, columns: number): string[] {
  return wrapWords(text, columns, piecesOf);
}

/** A command of `commandText` in lines that sh takes as one. A word is never cut, however long it is. */
export function wrapCommand(command: string, columns: number): string[] {
  if (columnsOf(unwrapped(command)) <= columns) return [unwrapped(command)];
  const lines = wrapWords(command, columns - CONTINUATION.length, (word) => [word]);
  return lines.map((line, index) => (index === lines.length - 1 ? line : line + CONTINUATION));
}

function wrapWords(text: string, columns: number, cut: typeof piecesOf): string[] {
  if (columnsOf(unwrapped(text)) <= columns) return [unwrapped(text)];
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

/** Where a piece that fills a line is best cut: behind its last comma or else other punctuation, unless that wastes half of the line. */
function breakIn(piece: string): number {
  const ends = [piece.lastIndexOf(',') + 1, piece.search(/[-./:;_&=][^-./:;_&=]*$/) + 1];
  return ends.find((end) => end > piece.length / 2) ?? piece.length;
}
