import type { UnseenRow } from '../../contract/rows.ts';
import type { Cells } from './cells.ts';
import type { TablePrinter } from './table.ts';

/** Lists the gaps in the capture that may affect the result; empty if there are none. `isEmpty`: the result has no other rows. */
export function unseenText(rows: readonly UnseenRow[], isEmpty: boolean, printer: TablePrinter, cells: Cells): string {
  return printer.print({
    title: isEmpty ? 'Cannot tell from this capture' : 'This may be incomplete',
    columns: [{ heading: '' }],
    rows: rows.map(({ explanation }) => [cells.notable(`${explanation}.`)]),
  });
}
