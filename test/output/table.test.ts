import { stripVTControlCharacters } from 'node:util';
import test from 'ava';
import { Chalk } from 'chalk';
import { TablePrinter } from '../../src/output/tables/table.ts';
import { columnsOf } from '../../src/output/text.ts';
import { createTheme } from '../../src/output/theme.ts';

/** A table with what the tables of the incident hold: numbers, long words, sentences, wide characters. */
function tableAt(width: number | null, level: 0 | 1 | 2 | 3): string {
  const theme = createTheme(new Chalk({ level }));
  const row = (value: string, source: string, by: string) => [
    { text: '18:14:46.823', style: theme.span },
    { text: value, style: theme.value },
    { text: source, style: theme.code },
    { text: by, style: theme.bad },
  ];
  return new TablePrinter(width, theme).print({
    title: 'topic orders: retention.ms',
    columns: [{ heading: 'first seen' }, { heading: 'value', isNumber: true }, { heading: 'source' }, { heading: 'changed by' }],
    rows: [
      row('604800000', 'DYNAMIC_TOPIC_CONFIG', ''),
      row('3600000', 'DYNAMIC_TOPIC_CONFIG', 'User:ops, terraform-provider: IncrementalAlterConfigs SET 3600000 (packet 2010)'),
      row('-1', 'DEFAULT_CONFIG', '運用チーム、保持期間を変更した人'),
    ],
  });
}

for (const width of [70, 80, 120, 200, null]) {
  test(`colours change nothing but colours in a table, ${width ?? 'unlimited'} columns`, (t) => {
    const plain = tableAt(width, 0);
    for (const level of [1, 2, 3] as const) {
      const coloured = tableAt(width, level);
      t.true(coloured.includes('\u001b['));
      t.is(stripVTControlCharacters(coloured), plain);
    }
    for (const word of ['604800000', 'DYNAMIC_TOPIC_CONFIG', 'terraform-provider:']) t.true(plain.includes(word), word);
    t.true(plain.split('\n').every((line) => columnsOf(line) <= (width ?? Number.POSITIVE_INFINITY)));
  });
}

test('a column with one value moves beside the title on a terminal, and stays in a pipe', (t) => {
  const plain = createTheme(new Chalk({ level: 0 }));
  const cell = (text: string) => ({ text, style: plain.name });
  const table = {
    title: 'Lag',
    columns: [{ heading: 'group', ifSame: (group: string) => `group ${group}` }, { heading: 'topic' }],
    rows: ['a', 'b'].map((topic) => [cell('billing'), cell(topic)]),
    legend: [cell('A sentence.')],
  };
  t.is(new TablePrinter(80, plain).print(table), 'Lag  group billing\n  topic\n  a\n  b\n  A sentence.\n');
  t.is(new TablePrinter(null, plain).print(table), 'Lag\n  group    topic\n  billing  a\n  billing  b\n  A sentence.\n');
});

test('a column with an empty cell stays, unless it is sparse', (t) => {
  const plain = createTheme(new Chalk({ level: 0 }));
  const rows = ['ann', 'ann', ''].map((user) => ['a', user].map((text) => ({ text, style: plain.name })));
  const titleOf = (isSparse: boolean) => {
    const columns = [{ heading: 'client' }, { heading: 'user', isSparse, ifSame: (user: string) => `user ${user}` }];
    return new TablePrinter(80, plain).print({ title: 'Clients', columns, rows }).split('\n')[0];
  };
  t.deepEqual([titleOf(false), titleOf(true)], ['Clients', 'Clients  user ann']);
});
