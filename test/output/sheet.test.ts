import test from 'ava';
import { MAX_SHEET_COLUMNS } from '../../src/limits.ts';
import { csvLines, markdownLines } from '../../src/output/sheet.ts';

const csvText = (rows: readonly object[]) => [...csvLines(() => rows)].join('');
const markdownText = (rows: readonly object[]) => [...markdownLines(() => rows)].join('');

test('clients have a column each up to MAX_SHEET_COLUMNS, and one of JSON beyond', (t) => {
  const lines = (length: number) =>
    csvText(Array.from({ length }, (_, at) => ({ type: 'value', clients: { [`c${at}`]: 1 } }))).split('\r\n');
  t.is(lines(MAX_SHEET_COLUMNS)[0]?.split(',').length, MAX_SHEET_COLUMNS + 1);
  t.deepEqual(lines(MAX_SHEET_COLUMNS + 1).slice(0, 2), ['type,clients', 'value,"{""c0"":1}"']);
});

const rows = [
  { type: 'api', apiName: 'Fetch', latencyMs: { p50: 1.5 }, list: [1, 'a'] },
  { type: 'api', apiName: 'Produce', latencyMs: null, more: true },
  { type: 'value', key: 'retention.ms', value: '-1' },
];

test('a table for each type, with all columns that its rows have', (t) => {
  t.is(
    csvText(rows),
    'type,apiName,latencyMs.p50,list,more\r\napi,Fetch,1.5,"[1,""a""]",\r\napi,Produce,,,true\r\n\r\ntype,key,value\r\nvalue,retention.ms,-1\r\n',
  );
  t.true(markdownText(rows).endsWith('## value\n\n| type | key | value |\n| --- | --- | --- |\n| value | retention.ms | -1 |\n'));
});

const cells: readonly (readonly [value: string | number, csv: string, markdown: string])[] = [
  [-1, '-1', '-1'],
  ['-1', '-1', '-1'],
  ['=1+1', "'=1+1", '=1+1'],
  ['+A1', "'+A1", '+A1'],
  ['-A1', "'-A1", '-A1'],
  ['@SUM(A1)', "'@SUM(A1)", '\\@SUM(A1)'],
  ['=A1,"x"', '"\'=A1,""x"""', '=A1,"x"'],
  ['\t=1', '\\u0009=1', '\\\\u0009=1'],
  ['a|b\n# c', 'a|b\\u000a# c', 'a\\|b\\\\u000a# c'],
  ['<b>&amp;', '<b>&amp;', '&lt;b\\>&amp;amp;'],
  ['[x](http://y.example)', '[x](http://y.example)', '\\[x\\](http\\://y.example)'],
];

for (const [value, csv, markdown] of cells) {
  test(`${JSON.stringify(value)} stays what it is in a cell`, (t) => {
    t.is(csvText([{ type: 'x', value }]), `type,value\r\nx,${csv}\r\n`);
    t.is(markdownText([{ type: 'x', value }]).split('\n')[4], `| x | ${markdown} |`);
  });
}
