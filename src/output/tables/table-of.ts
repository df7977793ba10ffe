import type { Cells } from './cells.ts';
import type { Cell, Column, Table } from './table.ts';

/** A column with its cells; one whose cells are all null is left out. */
export type ColumnOf<Row> = Column & {
  cell(row: Row): Cell | null;
  /** If several rows all have the same text, these words about it stand beside the title instead of the column. '' just omits it. */
  ifSame?(text: string): string;
};

export function tableOf<Row>(title: string, rows: readonly Row[], all: readonly ColumnOf<Row>[], cells: Cells): Table {
  const notes: string[] = [];
  const columns = all.filter(({ cell, ifSame }) => {
    const [text, ...others] = new Set(rows.map((row) => cell(row)?.text));
    if (text === undefined || others.length > 0) return others.length > 0;
    if (ifSame === undefined || rows.length === 1) return true;
    notes.push(ifSame(text));
    return false;
  });
  const note = notes.filter(Boolean).join(', ');
  const empty = cells.plain('');
  return {
    title,
    note,
    columns,
    prose: columns.at(-1)?.heading === '',
    rows: rows.map((row) => columns.map(({ cell }) => cell(row) ?? empty)),
  };
}
