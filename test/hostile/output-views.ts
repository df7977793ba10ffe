// What the tests of secrets share: the ways to print a capture, and the search for a secret in their output.

import { readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { runCli } from '../helpers/run-cli.ts';
import { unpackPage } from '../report/incident.ts';

const PIECE_BYTES = 6;

/** Matches any six consecutive bytes of these, as text or in hexadecimal. */
export function patternOf(...secrets: readonly (string | Buffer)[]): RegExp {
  const pieces = secrets.flatMap((secret) => {
    const bytes = Buffer.from(secret);
    return Array.from({ length: bytes.length - PIECE_BYTES + 1 }, (_, at) => bytes.toString('hex', at, at + PIECE_BYTES));
  });
  return new RegExp([...new Set(pieces)].flatMap((hex) => [hex, hex.replaceAll(/../g, '\\x$&')]).join('|'));
}

/** The bytes of all hex dumps without their spaces and line breaks, and the numbers that are too large for an int32, in hexadecimal. */
export function hexadecimalForms(output: string): string {
  const dumped = Array.from(output.matchAll(/^[\da-f]{4}((?: {1,2}(?:[\da-f]{2}|\*\*)){1,16})/gm), ([, row = '']) =>
    row.replaceAll(' ', ''),
  );
  const numbers = Array.from(output.matchAll(/-?\d{14,}/g), ([number]) => BigInt.asUintN(64, BigInt(number)).toString(16));
  return `${dumped.join('')} ${numbers.join(' ')}`;
}

const EXTRACT = 'EXTRACT';
/** These have every byte of every message that is printed at all. */
export const COMPLETE_VIEWS = [
  ['--api', 'all', '-f', 'tree', '--full', '--hex', '--verbose'],
  ['--api', 'all', '-f', 'ndjson', '--events'],
  ['--redact=k', '--api', 'all', '-w', EXTRACT],
];
export const OTHER_VIEWS = [
  ['--api', 'all', '-f', 'line', '--full'],
  ['--api', 'all', '-f', 'table', '--full'],
  ['-f', 'table', '--full'],
  ['-f', 'configs'],
  ['--rows', 'config', '-f', 'csv'],
  ['show', '2', '--api', 'all', '-f', 'tree'],
  ...['summary', 'describe', 'timeline', 'trace', 'traffic'].flatMap((command) =>
    ['ndjson', 'table'].map((format) => [command, '-f', format]),
  ),
  ['report'],
  ['--redact=k', '--api', 'all', '-f', 'tree', '--full', '--hex', '--verbose'],
  ['--redact=k', '--api', 'all', '-f', 'ndjson', '--events'],
  ['--redact=k', '-f', 'table', '--full'],
  ['summary', '--redact=k', '-f', 'ndjson'],
  ['report', '--redact=k'],
];

export async function outputOf(t: ExecutionContext, view: readonly string[], file: string): Promise<string> {
  const extract = `${file}.pcapng`;
  const { code, stdout, stderr } = await runCli([...view.map((word) => (word === EXTRACT ? extract : word)), file]);
  t.is(code, 0, `${view.join(' ')}: ${stderr.slice(0, 500)}`);

  if (view.includes(EXTRACT)) return readFileSync(extract, 'latin1') + stderr;
  if (view[0] === 'report') return unpackPage(stdout).everything + stderr;
  return stdout + stderr + hexadecimalForms(stdout);
}
