import type { Section } from '../../../../wording/description.ts';
import { LOAD_TITLE, leadingShares, loadNote, shareText } from '../../../../wording/load.ts';
import { literal, messageOf } from '../../../../wording/message.ts';
import type { Scope } from '../../../scope/scope.ts';
import { table } from '../tables/table.ts';
import { loadRows } from './load.ts';

/** The table of `summary` with the largest shares of the load. It has no rows if there are only a few clients. */
export function loadShareSection(scope: Scope): Section {
  const rows = leadingShares(loadRows(scope));
  return table(
    { style: { maxRows: rows.length } },
    LOAD_TITLE,
    rows,
    [
      { heading: '', of: (row) => messageOf(row, 'service') },
      { heading: '', of: (row) => literal(shareText(row)) },
    ],
    { note: rows.length > 0 ? literal(loadNote(rows)) : undefined, prose: true },
  );
}
