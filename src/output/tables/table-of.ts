import type { Cells } from './cells.ts';
import type { Cell, Table, TextColumn } from './table.ts';

/** A column with its cells; one whose cells are all null is left out. */
export type ColumnOf<Row> = TextColumn & { cell(row: Row): Cell | null };

export function tableOf<Row>(title: string, rows: readonly Row[], all: readonly ColumnOf<Row>[], cells: Cells): Table {
  const columns = all.filter(({ cell }) => rows.some((row) => cell(row) !== null));
  const empty = cells.plain('');
  const lines = rows.map((row) => columns.map(({ cell }) => cell(row) ?? empty));
  const note = lines.some((line) => line.some(({ text }) => text === '?')) ? '"?" means unknown' : '';
  return { title, note, columns, prose: columns.at(-1)?.heading === '', rows: lines };
}
