import { readdirSync } from 'node:fs';
import test from 'ava';
import { Chalk } from 'chalk';
import { summary, traffic } from '../../src/library/analyses.ts';
import { Cells } from '../../src/output/tables/cells.ts';
import { RowTimes } from '../../src/output/tables/row-times.ts';
import { showSummary } from '../../src/output/tables/summary-tables.ts';
import { type Table, TablePrinter } from '../../src/output/tables/table.ts';
import { showTraffic } from '../../src/output/tables/traffic-view.ts';
import { createTheme } from '../../src/output/theme.ts';

const COLUMNS = 100;
/** A longer name leaves no room for other columns, and gets a line of its own. */
const LONGEST_NAME = 60;
const SAMPLE_STEP = 8;
/** The last column of these tables is a sentence, or a list of any length. */
const FREE_TEXT = ['change', 'asked for', 'error', 'decrypted'];

const theme = createTheme(new Chalk({ level: 0 }));
const recordings = ['test/data/findings', 'test/data/cluster', 'test/data/lag']
  .flatMap((folder) => readdirSync(folder).flatMap((name) => (name.endsWith('.pcap.gz') ? `${folder}/${name}` : [])))
  .filter((_, index) => index % SAMPLE_STEP === 0);

/** Notes the tables in which the headings or a row take several lines. */
class WrapDetector extends TablePrinter {
  readonly wrapped: string[] = [];

  override print(table: Table): string {
    const { columns, rows } = table;
    const text = super.print(table);
    if (rows.length === 0 || columns.every(({ heading }) => heading === '') || FREE_TEXT.includes(columns.at(-1)?.heading ?? ''))
      return text;
    if (rows.some(([name]) => (name?.text.length ?? 0) > LONGEST_NAME)) return text;
    const lines = super
      .print({ ...table, legend: [], footers: [] })
      .trimEnd()
      .split('\n');
    // If each row has one line, this line has all headings.
    const headings = lines.at(-rows.length - 1) ?? '';
    const required = columns.filter(({ ifSame, isExtra }) => !ifSame && !isExtra);
    if (!required.every(({ heading }) => headings.includes(heading))) this.wrapped.push(text);
    return text;
  }
}

for (const file of recordings) {
  test.serial(`at 100 columns, summary and traffic of ${file} have one line for each row, and few commands`, async (t) => {
    const rows = await summary(file);
    const span = rows.find((row) => row.type === 'capture') ?? { firstTime: null, lastTime: null };
    const cells = new Cells(theme, new RowTimes('utc', span), { captures: [file], keyLogs: [], isRedacted: false });
    const printer = new WrapDetector(COLUMNS, theme);
    const screens = [showSummary(rows, printer, cells, false), showTraffic(await traffic(file), printer, cells)];
    t.deepEqual(printer.wrapped, []);
    for (const screen of screens) t.true(screen.split(file).length - 1 <= 5, screen);
  });
}
