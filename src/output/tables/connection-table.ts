import type { ConnectionTableRow } from '../../wording/table-rows/block-rows.ts';
import type { Cells } from './cells.ts';
import type { Table } from './table.ts';

export function connectionTable({ title, note, columns, rows, legend, prose }: ConnectionTableRow, cells: Cells): Table {
  return {
    title: title.text,
    note: note.text,
    columns,
    prose,
    continuesBelow: true,
    rows: rows.map((row) => row.cells.map(({ text }) => (row.isNotable ? cells.notable(text) : cells.plain(text)))),
    legend: legend.map(({ text }) => cells.muted(text)),
  };
}
