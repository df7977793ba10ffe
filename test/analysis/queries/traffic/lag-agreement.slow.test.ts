import { readdirSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { Chalk } from 'chalk';
import type { GroupRow, LagRow } from '../../../../src/contract/traffic-rows.ts';
import { traffic } from '../../../../src/library/analyses.ts';
import { Cells } from '../../../../src/output/tables/cells.ts';
import { groupTable, lagTable } from '../../../../src/output/tables/lag-tables.ts';
import { RowTimes } from '../../../../src/output/tables/row-times.ts';
import type { Table } from '../../../../src/output/tables/table.ts';
import { createTheme } from '../../../../src/output/theme.ts';
import { sweep } from '../../../helpers/sweep.ts';

// A table splits `lag` in two: the lag at the group's last commit, and what was written since.

/** Many files in these folders are damaged on purpose. */
const DAMAGED_FILES = /^answers\/(files|tcp)\//;

const recordings = ['captures', 'test/data'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.pcap(ng)?(\.gz|\.zst)?$/.test(name) && !DAMAGED_FILES.test(name))
    .sort()
    .map((name) => `${folder}/${name}`),
);

const times = new RowTimes('utc', { firstTime: null, lastTime: null });
const cells = new Cells(createTheme(new Chalk({ level: 0 })), times, { captures: [], keyLogs: [], isRedacted: false });

function textIn({ columns, rows }: Table, rowIndex: number, heading: string): string {
  return rows[rowIndex]?.[columns.findIndex((column) => column.heading === heading)]?.text ?? '';
}

/** The number in a cell such as `≥ 1,500`; null if it has none. */
function numberIn(text: string): number | null {
  const digits = text.replace(/\D/g, '');
  return digits === '' ? null : Number(digits);
}

function checkTable(t: ExecutionContext, rows: readonly (GroupRow | LagRow)[], table: Table, lagHeading: string): void {
  for (const [index, row] of rows.entries()) {
    const rowText = JSON.stringify(row);
    const lagText = textIn(table, index, lagHeading);
    const shownLag = numberIn(lagText);
    const writtenSince = numberIn(textIn(table, index, 'written since')) ?? 0;
    t.is(row.lag, shownLag === null ? null : shownLag + writtenSince - (row.lastKnown?.writtenSince ?? 0), rowText);

    const mayBeTooHigh = row.lastKnown !== null && !row.isShareGroup;
    if (lagText.startsWith('≥')) t.is(row.isLagLowerBound, !mayBeTooHigh, rowText);
  }
}

for (const file of sweep(recordings)) {
  test.serial(`the member lag agrees with the tables of ${file}`, async (t) => {
    const rows = await traffic(file);
    const groups = rows.filter((row) => row.type === 'group');
    const lags = rows.filter((row) => row.type === 'lag');

    checkTable(t, groups, groupTable(groups, cells), 'latest lag');
    checkTable(t, lags, lagTable(lags, cells), 'lag');

    const partitionLags = lags.map(({ lag }) => lag ?? -1);
    t.deepEqual(
      partitionLags,
      partitionLags.toSorted((one, other) => other - one),
    );
  });
}
