import { byteOfPlaceholder, placeholderOf } from './character-literals.ts';
import { countLines, errorAt, hasEllipsisAt, type Paste } from './paste.ts';

/** A part of the text that should hold only numbers. */
type Span = [start: number, end: number];

/** Comments, Java's casts, Rust's suffixes, and the marks by which a log or Node shows that it truncated the output. */
const NO_DATA = /(?:\/\/|#).*|\/\*[^*]*\*\/|\(byte\)|(?<=[\da-fA-F])_?u8\b|(?<=<)Buffer|(?:\.{3}|…)(?: \d+ more \w+)?(?=\s*(?:[\]}>]|$))/g;
/** The innermost brackets; the closing one may be cut off. */
const LIST = /(?<=[[{(<])[^[\]{}()<>\u2028]+(?=[\]})>]|$)/g;
/** A dash between digits is .NET's separator. Any other dash is a minus sign. */
const TOKEN = /(?:(?<!\w)-)?[^\s,;:"'`+-]+/g;
/** `2026-11-29 18:15:00 DEBUG request: `, `payload=`, `sent `. */
const LABEL = /^.*(?:: |=)|^[a-z ]*[g-wyz][a-z]{0,20}[ :]/i;
/** A frame in hex among other words. Its first byte is zero, unlike that of most hashes and ids. */
const HEX_WORD = /(?<![\w-])(?:0x)?00[\da-f]{14,}(?![\w-])/gi;
const TIMESTAMP = /\d{4}-\d\d-\d\d|\d:\d\d:\d\d[.,]\d/;
/** Fewer numbers in brackets or after a label are a count or a list of partitions: the smallest frame is longer. */
const MIN_BYTES = 6;
/** The share of a span's characters that must be digits. Above it, other characters are errors in the data; below it, the span is prose. */
const MIN_DIGIT_SHARE = 0.75;

/** Reads arrays, as Java, Go, C, Rust, Erlang and Node print or declare them. Null if the text has none. */
export function readLists(given: string): Paste | null {
  const text = blanked(given);
  const lists = [...text.matchAll(LIST)].filter(([list]) => isData(list) && isLongEnough(list) && mayBeFrame(list));
  return pasteOf(
    given,
    text,
    lists.map(({ 0: list, index }) => [index, index + list.length]),
  );
}

/** Reads lines of hex digits or numbers. A blank line, prose or a label begins a new piece. Null if the text has none. */
export function readBareNumbers(given: string): Paste | null {
  const text = blanked(given);
  const spans: Span[] = [];
  for (const { 0: line, index } of text.matchAll(/.+/g)) {
    const label = LABEL.exec(line)?.[0].length ?? 0;
    const data = line.slice(label);
    const isNumbers = isData(data) && (label === 0 || isLongEnough(data));
    const words = !isNumbers || isProse(data.replaceAll(HEX_WORD, '')) ? [...line.matchAll(HEX_WORD)] : [];
    for (const word of words) spans.push([index + word.index, index + word.index + word[0].length]);
    if (words.length > 0 || !isNumbers) continue;
    const last = spans.at(-1);
    // A line that held only a comment is spaces now.
    if (last !== undefined && label === 0 && !/\S|[\n\u2028]{2}/.test(text.slice(last[1], index))) last[1] = index + line.length;
    else spans.push([index + label, index + line.length]);
  }
  return pasteOf(given, text, spans);
}

/** Replaces everything that `NO_DATA` matches with spaces, so that positions don't change. */
function blanked(text: string): string {
  return text.replaceAll(NO_DATA, (found) => found.replaceAll(/./g, ' '));
}

function isData(text: string): boolean {
  let characters = 0;
  let digits = 0;
  for (const [token] of text.matchAll(TOKEN)) {
    characters += token.length;
    digits += byteOfPlaceholder(token) === null ? token.replaceAll(/[^\da-fx-]+/gi, '').length : 1;
  }
  return digits / characters >= MIN_DIGIT_SHARE && !TIMESTAMP.test(text);
}

/** A list of letters, such as `['a', 'b']`, is no frame. Every frame has a zero byte, which may be a character literal too. */
function mayBeFrame(list: string): boolean {
  return /\d/.test(list) || list.includes(placeholderOf(0));
}

function isProse(text: string): boolean {
  return /[g-wyz{}]/i.test(text) && !isData(text);
}

function isLongEnough(text: string): boolean {
  return text.split(TOKEN, MIN_BYTES + 1).length > MIN_BYTES || /^\W*(?:0x)?00[\da-f ]{10}/i.test(text);
}

/** `text` is `given` after {@link blanked}. */
function pasteOf(given: string, text: string, spans: readonly Span[]): Paste | null {
  if (spans.length === 0) return null;
  const read = spans.map((span) => bytesOf(text, span));
  const lines = spans.reduce((sum, span) => sum + countLines(text.slice(...span)), 0);
  const pieces = read.map(({ bytes }) => bytes);
  const areShortened = spans.map(([start, end]) => hasEllipsisAt(given, start + text.slice(start, end).trimEnd().length));
  const shortened = new Set(pieces.filter((_, index) => areShortened[index]));
  return { form: [...new Set(read.map(({ form }) => form))].join(' and '), pieces, shortened, lines };
}

/** How the numbers of a span are written. If only some have `0x`, as in source code, the others are decimal. */
interface Notation {
  /** Some number has a letter or a leading zero. */
  readonly isHex: boolean;
  /** Some number has a leading zero, so every byte should have two digits. */
  readonly isPadded: boolean;
  /** The span is a continuous run of hex digits, which may be wrapped in the middle of a byte. */
  readonly isStream: boolean;
}

function notationOf(span: string): Notation {
  const isPadded = /\b0[\da-f]/i.test(span);
  const isHex = isPadded || /\b\d*[a-f]/i.test(span);
  const isStream = isPadded && /^[\da-f]+$/i.test(span.trim().replaceAll(/[\n\u2028] */g, ''));
  return { isHex, isPadded, isStream };
}

function bytesOf(text: string, [start, end]: Span): { readonly form: string; readonly bytes: Uint8Array } {
  const span = text.slice(start, end);
  const notation = notationOf(span);
  const digits = Buffer.allocUnsafe(2 * span.length);
  let count = 0;
  for (const { 0: token, index } of span.matchAll(TOKEN)) {
    const errorOf = (problem: string, at = 0) => errorAt(text, start + index + at, problem);
    count += digits.write(hexDigitsOf(token, notation, errorOf), count);
  }
  if (count % 2 !== 0) throw errorAt(text, start, `an odd number of hex digits (${count}): one is missing or extra`);
  const bytes = Buffer.from(digits.toString('latin1', 0, count), 'hex');
  if (notation.isHex || /0x/i.test(span)) return { form: 'hex', bytes };
  if (isSizedAsHex(bytes))
    throw errorAt(text, start, 'these numbers look decimal, but the size prefix fits only as hex: write 0x before each');
  return { form: 'decimal numbers', bytes };
}

/** The bytes that a token stands for, in hex. `errorOf` takes a position within the token. */
function hexDigitsOf(token: string, { isHex, isPadded, isStream }: Notation, errorOf: (problem: string, at?: number) => Error): string {
  const character = byteOfPlaceholder(token);
  if (character !== null) return hexOf(character);

  const [valid = '', sign, prefix, number = ''] = /^(-?)(0x)?([\da-f]*)/i.exec(token) ?? [];
  if (valid !== token || number === '') throw errorOf(`"${token[valid.length] ?? token}" is not a digit`, valid.length);

  const radix = prefix || isHex ? 16 : 10;
  const isWholeBytes = radix === 16 && !sign && number.length % 2 === 0;
  if (isStream || isWholeBytes) return number;

  const isSingleUnpaddedDigit = !sign && !isPadded && number.length === 1;
  if (isHex && !prefix && !isSingleUnpaddedDigit)
    throw errorOf('this is not a whole number of hex bytes: a digit is missing, or decimal and hex are mixed');

  const value = Number.parseInt(sign + number, radix);
  // Java's bytes are signed.
  if (value < -128 || value > 255) throw errorOf('this number is not a byte, from -128 to 255');
  return hexOf(value & 0xff);
}

function hexOf(byte: number): string {
  return byte.toString(16).padStart(2, '0');
}

/** Rust's `{:x?}` prints hex without leading zeros, and a small frame may have no letter. */
function isSizedAsHex(bytes: Buffer): boolean {
  if (bytes.length < MIN_BYTES || bytes.some((byte) => byte > 99)) return false;
  const size = bytes.readUInt32BE();
  return size !== bytes.length - 4 && Number.parseInt(String(size), 16) === bytes.length - 4;
}
