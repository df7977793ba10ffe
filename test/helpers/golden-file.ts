import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type StructuredPatchHunk, structuredPatch } from 'diff';

const MAX_PRINTED_LINES = 40;
/** A line of NDJSON can have many kilobytes, so only this much of it is printed, around its first difference. */
const MAX_PRINTED_COLUMNS = 160;

/** Asserts that the file has this text. `npm run golden` sets UPDATE_GOLDEN, which writes the file instead. */
export function matchesGoldenFile(t: ExecutionContext, path: string, text: string): void {
  if (process.env['UPDATE_GOLDEN'] === '1') {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }

  // `t.is` would print both texts in full.
  const expected = readFileSync(path, 'utf8');
  if (text === expected) t.pass();
  else t.fail(mismatchMessage(path, expected, text));
}

export function mismatchMessage(path: string, expected: string, actual: string): string {
  const { hunks } = structuredPatch(path, path, expected, actual, '', '', { context: 0 });
  const lines = hunks.flatMap(hunkLines);

  const printedLines = lines.slice(0, MAX_PRINTED_LINES);
  if (lines.length > MAX_PRINTED_LINES) printedLines.push(`and ${lines.length - MAX_PRINTED_LINES} more lines`);

  return [`The output (+) differs from ${path} (-). If that is intended, run: npm run golden`, ...printedLines].join('\n');
}

function hunkLines({ oldStart, lines }: StructuredPatchHunk): string[] {
  const linesWith = (sign: string) => lines.filter((line) => line.startsWith(sign)).map((line) => line.slice(1));
  const removed = linesWith('-');
  const added = linesWith('+');

  return [
    `line ${oldStart}:`,
    ...removed.map((line, index) => `- ${excerpt(line, added[index])}`),
    ...added.map((line, index) => `+ ${excerpt(line, removed[index])}`),
    // "No newline at end of file"
    ...linesWith('\\'),
  ];
}

function excerpt(line: string, otherLine = ''): string {
  if (line.length <= MAX_PRINTED_COLUMNS) return line;

  let firstDifference = 0;
  while (firstDifference < line.length && line[firstDifference] === otherLine[firstDifference]) firstDifference++;

  const start = Math.max(0, firstDifference - MAX_PRINTED_COLUMNS / 2);
  const end = start + MAX_PRINTED_COLUMNS;
  return `${start > 0 ? '…' : ''}${line.slice(start, end)}${end < line.length ? '…' : ''}`;
}
