import test from 'ava';
import { Chalk } from 'chalk';
import { ABNORMAL, type Column, name, table } from '../../../src/analysis/queries/describe/table.ts';
import type { Section } from '../../../src/contract/description.ts';
import { messageText } from '../../../src/contract/message.ts';
import { type Extras, TablePrinter } from '../../../src/output/tables/table.ts';
import { createTheme } from '../../../src/output/theme.ts';

const columns: Column<readonly [string, number]>[] = [
  { heading: 'client', of: ([id]) => name('client', id), isName: true },
  { heading: 'lag', of: ([, lag]) => lag },
];

function linesOf(maxRows: number, lags: Record<string, number>): [string[], Section['omittedLines']] {
  const weightOf = ([id, lag]: readonly [string, number]) => (id === 'stuck' ? ABNORMAL : lag);
  const { rows = [], omittedLines } = table({ style: { maxRows } }, 'Readers', Object.entries(lags), columns, { weightOf });
  return [rows.map(({ cells }) => cells.map((cell) => messageText(cell)).join(': ')), omittedLines];
}

test('a section lists abnormal rows first, and keeps the heaviest of the others in their order', (t) => {
  t.deepEqual(linesOf(3, { a: 5, b: 1, c: 9, stuck: 0 }), [['stuck: 0', 'a: 5', 'c: 9'], 1]);
});

test('equal rows are folded only in a section that is too long', (t) => {
  t.deepEqual(linesOf(3, { a: 5, b: 5, c: 9 }), [['a: 5', 'b: 5', 'c: 9'], 0]);
  t.deepEqual(linesOf(2, { a: 5, b: 5, c: 9 }), [['a and b (each of 2): 5', 'c: 9'], 0]);
});

function printed(width: number, rows: readonly (readonly string[])[], extras: Extras = 'kept'): string[] {
  const theme = createTheme(new Chalk({ level: 0 }));
  const text = new TablePrinter(width, theme, extras).print({
    title: 'Readers',
    columns: [{ heading: 'client' }, { heading: 'codec', isExtra: true }, { heading: 'group' }, { heading: 'group lag', isNumber: true }],
    rows: rows.map((row) => row.map((each) => ({ text: each, style: theme.name }))),
    continuesBelow: true,
  });
  return text.trimEnd().split('\n').slice(1);
}

const reader = ['pdf-worker', 'snappy', 'pdf-makers', '530'];
const withoutCodec = ['  client      group       group lag', '  pdf-worker  pdf-makers        530'];
const layouts = [
  ['omits the extra column', 'omitted', 39, withoutCodec],
  ['names the omitted column', 'named', 39, [...withoutCodec, '  More columns with --full: codec']],
  ['moves the extra column below', 'kept', 39, [...withoutCodec, '      codec: snappy']],
  [
    'moves the last column too',
    'kept',
    30,
    ['  client      group', '  pdf-worker  pdf-makers', '      codec: snappy;', '      group lag: 530'],
  ],
] as const;

for (const [what, extras, width, lines] of layouts)
  test(`a table that is too wide ${what} at ${width} columns`, (t) => t.deepEqual(printed(width, [reader], extras), [...lines]));

test('a name that is too long for its column goes below its row, whole', (t) => {
  const group = 'connect-cluster-of-the-billing-department';
  const lines = printed(60, [reader, ['sink', 'none', group, '0']]);
  t.regex(lines.at(-2) ?? '', /^ {2}sink +none +below +0$/);
  t.is(lines.at(-1), `      group: ${group}`);
});
