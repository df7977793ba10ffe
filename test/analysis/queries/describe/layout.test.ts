import test from 'ava';
import { Chalk } from 'chalk';
import { name, numberList } from '../../../../src/analysis/queries/shared/tables/cells.ts';
import { table } from '../../../../src/analysis/queries/shared/tables/table.ts';
import { type Column, prefixedWith } from '../../../../src/analysis/queries/shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../../../src/analysis/queries/shared/tables/table-rows.ts';
import { type Extras, TablePrinter } from '../../../../src/output/tables/table.ts';
import { createTheme } from '../../../../src/output/theme.ts';
import type { Section } from '../../../../src/wording/description.ts';
import { messageText } from '../../../../src/wording/message.ts';

const columns: Column<readonly [string, number]>[] = [
  { heading: 'client', of: ([id]) => name('client', id), isName: true },
  { heading: 'lag', of: ([, lag]) => lag },
];

function linesOf(maxRows: number, lags: Record<string, number>): [string[], Section['omittedLines']] {
  const weightOf = ([id, lag]: readonly [string, number]) => (id === 'stuck' ? ABNORMAL_WEIGHT : lag);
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

test('a folded row is abnormal if any of its items is', (t) => {
  const items = Object.entries({ a: 5, stuck: 5, c: 9 });
  const { rows = [] } = table({ style: { maxRows: 2 } }, 'Readers', items, columns, {
    weightOf: ([id]) => (id === 'stuck' ? ABNORMAL_WEIGHT : 0),
  });
  t.deepEqual(
    rows.map(({ isAbnormal }) => isAbnormal),
    [true, false],
  );
});

type Read = readonly [client: string, topic: string, partitions: number[], errors: number];
const readColumns: Column<Read>[] = [
  { heading: 'client', of: ([id]) => name('client', id), titleNoteIfAllEqual: prefixedWith('client') },
  { heading: 'topic', of: ([, topic]) => name('topic', topic), titleNoteIfAllEqual: prefixedWith('topic') },
  { heading: 'partitions', of: ([, , indexes]) => numberList(indexes) },
  { heading: 'errors', of: ([, , , errors]) => errors, omitIfAllZero: true },
];
const a: Read = ['a', 'orders', [0], 0];
const b: Read = ['b', 'orders', [1], 0];
const many: Read = ['c', 'refunds', Array.from({ length: 30 }, (_, index) => 2 * index), 3];
const ALL = 'client | topic | partitions';

/** A title, the rows, the most rows, the terminal's width, and the note, the headings and the rows of the section. */
const sectionCases: [string, Read[], number, number | null, string[]][] = [
  ['has a column with one value in its title', [a, b], 9, 100, ['topic orders', 'client | partitions', 'a | 0', 'b | 1']],
  ['keeps the columns of a single row', [a], 9, 100, ['', ALL, 'a | orders | 0']],
  ['keeps a column with one value in a pipe', [a, b], 9, null, ['', ALL, 'a | orders | 0', 'b | orders | 1']],
  ['keeps a column whose other value is in an omitted row', [a, b, many], 2, 100, ['', ALL, 'a | orders | 0', 'b | orders | 1']],
  [
    'shortens a list to the width, and prints 0 beside a rare count',
    [a, many],
    9,
    54,
    ['', `${ALL} | errors`, 'a | orders | 0 | 0', 'c | refunds | 0, 2, 4, 6, … (30 in all) | 3'],
  ],
];

for (const [what, items, maxRows, width, expected] of sectionCases)
  test(`a section ${what}`, (t) => {
    const { note = [], columns = [], rows = [] } = table({ style: { maxRows, width } }, 'Reads', items, readColumns);
    const lines = [
      [messageText(note)],
      columns.map(({ heading }) => heading),
      ...rows.map(({ cells }) => cells.map((cell) => messageText(cell))),
    ];
    t.deepEqual(
      lines.map((cells) => cells.join(' | ')),
      expected,
    );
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

const consumer = ['pdf-worker', 'snappy', 'pdf-makers', '530'];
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
  test(`a table that is too wide ${what} at ${width} columns`, (t) => t.deepEqual(printed(width, [consumer], extras), [...lines]));

test('a name that is too long for its column goes below its row, whole', (t) => {
  const group = 'connect-cluster-of-the-billing-department';
  const lines = printed(60, [consumer, ['sink', 'none', group, '0']]);
  t.regex(lines.at(-2) ?? '', /^ {2}sink +none +↓ +0$/);
  t.is(lines.at(-1), `      group: ${group}`);
});
