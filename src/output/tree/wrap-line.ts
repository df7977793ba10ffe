import { columnsOf } from '../text.ts';

/** Patterns for SGR colour codes (ECMA-48, 8.3.117): any code, the codes that end a style, and the code that resets all styles. */
const STYLES = /\u001b\[[\d;]*m/g;
const CLOSING = /\[(?:0|22|39|49)?m/;
const RESET = '\u001b[0m';
/** The spaces at which a line may break. Excludes those inside `(int16 len=5)` and `[0x0010, 7B]`. */
const BREAKS = / (?!len|ms|\d+(?: of \d+)?B\])/;

/** Wraps a line that already has colour codes, as tree lines do. Each continuation line begins with `indent`. */
export function wrapLine(line: string, columns: number, indent: string): string {
  const [first = '', ...words] = line.split(BREAKS);
  const indentColumns = shownColumns(indent);
  let wrapped = first;
  let left = columns - shownColumns(first);
  for (const word of words) {
    const width = shownColumns(word);
    if (width < left) {
      wrapped += ` ${word}`;
      left -= width + 1;
      continue;
    }
    const style = openStyles(wrapped);
    wrapped += `${style === '' ? '' : RESET}\n${indent}${style}${word}`;
    left = columns - indentColumns - width;
  }
  return wrapped;
}

function shownColumns(text: string): number {
  return columnsOf(text.replace(STYLES, ''));
}

/** The codes of the styles that are still active at the end of a text. */
function openStyles(text: string): string {
  let open = '';
  for (const [code] of text.matchAll(STYLES)) open = CLOSING.test(code) ? '' : open + code;
  return open;
}
