import type { LoadRow } from '../../contract/load-row.ts';
import { LOAD_TITLE, loadNote, shareText } from '../../wording/load.ts';
import type { Cells } from './cells.ts';
import type { Table } from './table.ts';

/** The largest shares of requests, bytes and new connections, by service and API. */
export function loadTable(rows: readonly LoadRow[], cells: Cells): Table {
  return {
    title: LOAD_TITLE,
    note: loadNote(rows),
    columns: [{ heading: '' }, { heading: '' }],
    prose: true,
    rows: rows.map((row) => [cells.subject(row.service), cells.plain(shareText(row))]),
  };
}
