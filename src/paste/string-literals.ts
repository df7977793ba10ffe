import { int32 } from '../base/wire/bytes.ts';
import { countLines, errorAt, hasEllipsisAt, type Paste } from './paste.ts';
import { matchesSizePrefix } from './pasted-frame.ts';

const ZERO = /\\(?:x00|0|u0000)/;
/** A quote that isn't an apostrophe in a word, with Python's and Rust's `b`. */
const OPENING = /(?<!\w)b?(['"])/g;
const ESCAPE = /\\(?:x([\da-fA-F]{2})|u00([0-7][\da-fA-F])|([0-3][0-7]{2}|[0-7]{1,2})|(.?))|[^\0-\x7f]+/g;
/** Three dots, or the bytes of `…` in UTF-8, read as Latin-1. */
const FINAL_ELLIPSIS = /(?:\.{3}|\xe2\x80\xa6)$/;
const ELLIPSIS_BYTES = 3;
const NAMED: Readonly<Record<string, string>> = { a: '\x07', b: '\b', e: '\x1b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

/** Whether a text has an escaped zero byte, as every frame in a string does. */
export function hasEscapedZero(text: string): boolean {
  return ZERO.test(text);
}

/** The byte that the content of a character literal stands for: one ASCII character, or one valid escape. */
export function byteOfEscape(content: string): number {
  return unescaped(content, 0, content.length)[0] as number;
}

/** Reads strings with escapes, as Python, Go, Rust, Ruby and strace print bytes. Null if the text has none. */
export function readStringLiterals(text: string): Paste | null {
  const strings: { readonly parts: Buffer[]; end: number }[] = [];
  let lines = 0;
  let previousEnd = Number.NaN;
  for (const [start, end] of literalsIn(text)) {
    const gap = Number.isNaN(previousEnd) ? null : text.slice(previousEnd + 1, start - 1);
    const goesOn = gap !== null && /^[\s+\\]*b?$/.test(gap);
    previousEnd = goesOn || ZERO.test(text.slice(start, end)) ? end : Number.NaN;
    if (Number.isNaN(previousEnd)) continue;

    const string = (goesOn && strings.at(-1)) || { parts: [], end };
    if (!goesOn) strings.push(string);
    string.parts.push(unescaped(text, start, end));
    string.end = end;
    lines += countLines(text.slice(start, end));
  }
  if (strings.length === 0) return null;

  const shortened = new Set<Uint8Array>();
  const pieces = strings.map(({ parts, end }) => {
    const content = Buffer.concat(parts);
    const bytes = endsInEllipsis(content) ? content.subarray(0, -ELLIPSIS_BYTES) : content;
    if (bytes !== content || hasEllipsisAt(text, end)) shortened.add(bytes);
    return bytes;
  });
  return { form: 'a string with escapes', pieces, shortened, lines };
}

/** An ellipsis inside the quotes is data if the size prefix counts it. */
function endsInEllipsis(bytes: Buffer): boolean {
  return FINAL_ELLIPSIS.test(bytes.subarray(-ELLIPSIS_BYTES).toString('latin1')) && !matchesSizePrefix({ bytes, size: int32(bytes, 0) });
}

/** The start and end of each literal's content. A shell may have removed the quotes, and a log may have truncated the end. */
function* literalsIn(text: string): Generator<[start: number, end: number]> {
  if (/^\s*b?\\/.test(text)) return yield [text.indexOf('\\'), text.trimEnd().length];
  const opening = new RegExp(OPENING);
  for (let found = opening.exec(text); found !== null; found = opening.exec(text)) {
    let end = opening.lastIndex;
    while (end < text.length && text[end] !== found[1]) end += text[end] === '\\' ? 2 : 1;
    yield [opening.lastIndex, end];
    opening.lastIndex = end + 1;
  }
}

function unescaped(text: string, start: number, end: number): Buffer {
  // A line feed in the data would be escaped, so literal ones come from line wrapping.
  const literal = text.slice(start, end).replaceAll('\n', '');
  if (literal.startsWith('\\\\') && literal.length > 2)
    throw errorAt(text, start, 'the backslashes are doubled, as in JSON: unescape the string once');
  // Rust prints `\0` as well as `\x01`, and has no octal escapes: its `\012` is three bytes.
  const isRust = /\\0\D/.test(literal) && literal.includes('\\x');
  const bytes = literal.replaceAll(ESCAPE, (whole, hex?: string, unicode?: string, octal?: string, letter?: string, at = 0) => {
    const digits = hex ?? unicode ?? octal;
    if (isRust && octal?.startsWith('0')) return `\0${octal.slice(1)}`;
    if (digits !== undefined) return String.fromCharCode(Number.parseInt(digits, octal === undefined ? 16 : 8));
    if (whole.includes('\ufffd')) throw errorAt(text, start + at, 'a byte was lost when this was printed as UTF-8: print it as hex');
    if (letter === undefined) return Buffer.from(whole).toString('latin1');
    if (/\W/.test(letter) || letter in NAMED) return NAMED[letter] ?? letter;
    throw errorAt(text, start + at, `the escape \\${letter} is unknown or incomplete`);
  });
  return Buffer.from(bytes, 'latin1');
}
