import { amountText, LOAD_TITLE, type LoadRow, loadNote, measureNames, shareText } from '../../contract/load-row.ts';
import type { Cells } from './cells.ts';
import type { Table } from './table.ts';
import { type ColumnOf, tableOf } from './table-of.ts';

/** The largest shares of requests, bytes and new connections, by service and API. */
export function loadTable(rows: readonly LoadRow[], cells: Cells): Table {
  const columns: ColumnOf<LoadRow>[] = [
    { heading: 'top client by', cell: (row) => cells.plain(measureNames[row.measure]) },
    { heading: 'share', isNumber: true, cell: (row) => cells.plain(shareText(row)) },
    { heading: 'amount', isNumber: true, isExtra: true, cell: (row) => cells.plain(amountText(row.measure, row.amount)) },
    { heading: 'API', cell: ({ apiName }) => (apiName === null ? null : cells.plain(apiName)) },
    { heading: 'client', cell: (row) => cells.subject(row.service) },
  ];
  return { ...tableOf(LOAD_TITLE, rows, columns, cells), note: loadNote(rows) };
}
