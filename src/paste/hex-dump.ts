import { MAX_PASTE_BYTES } from '../limits.ts';
import { hasEllipsisAt, INNER_BREAK, type Paste, PasteError } from './paste.ts';

/** An offset and what follows it, in the dumps of xxd, hexdump, od, Wireshark, tcpdump and Netty, or in a table with bars. */
const ROW = /^( *)(?:\| ?)?(?:0x)?([\da-f]{4,8})(:? {0,3}\||:|)((?:(?<=\|)| ).{0,300})?$/i;
/** A bar or dash between the halves of a row. A bar before the ASCII column is followed by neither eight bytes nor another bar. */
const MIDDLE = /^( +(?:[\da-f]{2} ){7}[\da-f]{2})(?: [|-] |-)(?=(?:[\da-f]{2}(?: |$)){8}|(?:[\da-f]{2} ){1,7} +\|)/i;
const GROUP = / +(?:[\da-f]{8}|[\da-f]{4}|[\da-f]{2})(?=[ |]|$)/giy;
/** Only od and hexdump without -C have offsets of this width. Those of od are octal, and both print 16-bit words little-endian. */
const OD_DIGITS = 7;
const ROW_BYTES = 16;
/** Wireshark's Follow TCP Stream indents the server's side, which has offsets of its own. */
const SERVER_INDENT = 4;
/** Where a row may begin after other text, and how far from the end of the line. */
const OFFSET_WORD = /(?<=[ =])\|?(?:0x)?[\da-f]{4,8}(?=[:| ]|$)/gi;
const MAX_ROW_CHARACTERS = 312;

interface Row {
  readonly line: number;
  readonly indent: number;
  readonly offset: string;
  /** Null if the row has something that is neither hex nor the ASCII column. */
  readonly bytes: Buffer | null;
  /** The row's first number is certainly an offset. In `00000014 0020 0004` it could be data. */
  readonly hasCertainOffset: boolean;
  /** The row's ASCII column matches its bytes. */
  readonly matchesAscii: boolean;
  /** The row follows a `*`, which stands for repetitions of the previous row. */
  readonly endsRepeat: boolean;
}

/** Null if the text is not a hex dump. Offsets are checked, so that a lost line is noticed. */
export function readHexDump(text: string): Paste | null {
  const rows = rowsOf(text);
  if (!rows.some((row, index) => row.hasCertainOffset || isFollowedBy(row, rows[index + 1]))) return null;

  const radix = offsetRadix(rows);
  const offsetOf = (row: Row) => Number.parseInt(row.offset, radix);
  const textLines = text.split('\n');
  const pieces: Buffer[][] = [];
  const areShortened: boolean[] = [];
  let repeatedBytes = 0;
  for (const [index, row] of rows.entries()) {
    const fail = (problem: string) => new PasteError(`line ${row.line}: ${problem}`);
    if (row.bytes === null) throw fail('this row of the dump has something other than hex bytes; od needs -t x1');

    const previous = rows[index - 1] ?? row;
    const piece = pieces.at(-1) ?? [];
    const previousBytes = previous.bytes as Buffer;
    const gap = offsetOf(row) - offsetOf(previous) - previousBytes.length;
    const isOtherSide = Math.abs(row.indent - previous.indent) === SERVER_INDENT;
    const fillsRepeat = row.endsRepeat && gap > 0 && gap % previousBytes.length === 0;
    // od and hexdump pad an odd last byte to a whole word. The final offset is then one less.
    const followsPadding = gap === -1 && row.bytes.length === 0;
    // Only the last row of a piece is shorter than its first.
    const continuesPiece = gap === 0 && !isOtherSide && previousBytes.length >= (piece[0]?.length ?? 1);
    const beginsPiece = gap === 0 || index === 0 || offsetOf(row) === 0 || isOtherSide;

    if (fillsRepeat) {
      repeatedBytes += gap;
      if (repeatedBytes > MAX_PASTE_BYTES) throw fail('the repeated rows before this one are too many');
      piece.push(Buffer.alloc(gap, previousBytes), row.bytes);
    } else if (followsPadding) {
      piece.splice(-1, 1, previousBytes.subarray(0, -1));
    } else if (continuesPiece) {
      piece.push(row.bytes);
    } else if (beginsPiece) {
      pieces.push([row.bytes]);
    } else {
      const causes = 'bytes are missing or repeated, or the lines of two dumps are mixed';
      throw fail(`offset ${row.offset} doesn't follow the ${previousBytes.length} bytes at ${previous.offset}: ${causes}`);
    }
    areShortened[pieces.length - 1] = hasEllipsisAt(textLines[row.line] ?? '', 0);
  }

  const lines = new Set(rows.flatMap(({ line, endsRepeat }) => (endsRepeat ? [line - 1, line] : line))).size;
  const joined = pieces.map((parts) => Buffer.concat(parts));
  return { form: 'a hex dump', pieces: joined, shortened: new Set(joined.filter((_, index) => areShortened[index])), lines };
}

function offsetRadix(rows: readonly Row[]): number {
  const isOctal = rows[0]?.offset.length === OD_DIGITS && rows.every(({ offset }) => /^[0-7]+$/.test(offset) && offset !== '0000010');
  if (isOctal) return 8;
  return hasDecimalOffsets(rows) ? 10 : 16;
}

/** Whether the offset of the second row is the length of the first as a decimal number: `0000`, `0016`. */
function hasDecimalOffsets([first, second]: readonly Row[]): boolean {
  const length = first?.bytes?.length ?? 0;
  return length > 9 && Number(first?.offset) === 0 && Number(second?.offset) === length;
}

function rowsOf(text: string): Row[] {
  const rows: Row[] = [];
  let endsRepeat = false;
  for (const [index, line] of text.split('\n').entries()) {
    for (const part of line.split(INNER_BREAK).map((each) => each.trimEnd())) {
      const row = rowIn(part, index + 1, endsRepeat, rows.at(-1));
      if (row !== null) rows.push(row);
      endsRepeat = row === null && (part === '*' || part.endsWith(' *'));
    }
  }
  return rows;
}

/** Parses a line as a row of a dump, possibly after a prefix of any kind. */
function rowIn(text: string, line: number, endsRepeat: boolean, previous: Row | undefined): Row | null {
  const whole = rowOf(text, line, endsRepeat);
  if (whole?.matchesAscii) return whole;
  const tail = text.slice(-MAX_ROW_CHARACTERS);
  const later = [...tail.matchAll(OFFSET_WORD)].flatMap(({ index }) => rowOf(tail.slice(index), line, endsRepeat) ?? []);
  if (whole?.bytes)
    return later.find(({ matchesAscii, bytes }) => matchesAscii && !whole.hasCertainOffset && bytes?.length === ROW_BYTES) ?? whole;
  return later.find((row) => isRowAfterPrefix(row, previous)) ?? whole;
}

/** Log lines are full of numbers, so a row after a prefix must continue the previous row, or have a round offset and other evidence. */
function isRowAfterPrefix({ offset, bytes, matchesAscii, hasCertainOffset, endsRepeat }: Row, previous: Row | undefined): boolean {
  if (offset.length === previous?.offset.length && previous.bytes !== null) {
    const gaps = [8, 16].map((radix) => Number.parseInt(offset, radix) - Number.parseInt(previous.offset, radix));
    if (endsRepeat || gaps.includes(previous.bytes.length)) return true;
  }
  return /^0.*0$/.test(offset) && (matchesAscii || hasCertainOffset || (bytes?.length ?? 0) >= ROW_BYTES / 2);
}

function isFollowedBy({ offset, bytes }: Row, next: Row | undefined): boolean {
  return bytes?.length === ROW_BYTES && Number.parseInt(next?.offset ?? '', 16) === Number.parseInt(offset, 16) + ROW_BYTES;
}

function rowOf(text: string, line: number, endsRepeat: boolean): Row | null {
  const [, indent = '', offset, mark, columns = ''] = ROW.exec(text) ?? [];
  if (offset === undefined) return null;

  const rest = columns.replace(/^(?=\S)/, ' ').replace(MIDDLE, '$1 ');
  const groups = rest.match(GROUP) ?? [];
  const isProse = groups.length === 0 && rest !== '' && !offset.startsWith('0');
  if (isProse) return null;

  const confirmedBytes = beforeAscii(groups, rest);
  const endsAfterHex = /^(?:$| {2}| ?\|| >)/.test(rest.slice(groups.join('').length));
  const bytes = confirmedBytes ?? (endsAfterHex ? bytesOf(groups) : null);

  const isOd = /^0[\da-f]{6}$/.test(offset) && mark === '';
  const hasLittleEndianWords = isOd && groups.every((group) => group.trim().length === 4);
  if (hasLittleEndianWords) bytes?.swap16();

  const isFirstRow = /^0+$/.test(offset) && rest !== '' && (isOd || /^ (?: [\da-f]{2}){2}/i.test(rest));
  return {
    line,
    indent: indent.length,
    offset,
    bytes,
    endsRepeat,
    matchesAscii: confirmedBytes !== null,
    hasCertainOffset: confirmedBytes !== null || isFirstRow || (mark !== '' && groups.length > 0),
  };
}

/**
 * The bytes of a row that ends with a matching ASCII column; else null. That column may look like hex, and HTML collapses the spaces before
 * it.
 */
function beforeAscii(groups: readonly string[], row: string): Buffer | null {
  const letters = (text: string) => text.replaceAll(/\W+/g, '');
  for (let count = groups.length; count > 0; count--) {
    const hex = groups.slice(0, count);
    const bytes = bytesOf(hex);
    const ascii = row.slice(hex.join('').length).trim();
    const text = bytes.toString('latin1').replaceAll(' ', '');
    const asciiLetters = letters(ascii);
    if (asciiLetters.length > text.length) break;
    if (ascii !== '' && ascii.length >= text.length && asciiLetters === letters(text)) return bytes;
  }
  return null;
}

function bytesOf(groups: readonly string[]): Buffer {
  return Buffer.from(groups.join('').replaceAll(' ', ''), 'hex');
}
