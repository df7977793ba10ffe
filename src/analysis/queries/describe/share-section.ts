import type { Section } from '../../../contract/description.ts';
import { amountText, LOAD_TITLE, leadingShares, loadNote, measureNames, shareText } from '../../../contract/load-row.ts';
import { literal, messageOf } from '../../../contract/message.ts';
import * as say from '../../findings/say.ts';
import type { Scope } from '../../scope/scope.ts';
import { loadRows } from '../load.ts';
import { table } from './table.ts';

/** The table of `summary` with the largest shares of the load. It has no rows if there are only a few clients. */
export function shareSection(scope: Scope): Section {
  const rows = leadingShares(loadRows(scope));
  return table(
    { style: { maxRows: rows.length } },
    LOAD_TITLE,
    rows,
    [
      { heading: 'top client by', of: ({ measure }) => literal(measureNames[measure]) },
      { heading: 'share', of: (row) => literal(shareText(row)), isNumber: true },
      { heading: 'amount', of: ({ measure, amount }) => literal(amountText(measure, amount)), isNumber: true },
      { heading: 'API', of: ({ apiKey }) => (apiKey === null ? [] : say.api(apiKey)) },
      { heading: 'client', of: (row) => messageOf(row, 'service') },
    ],
    { note: rows.length > 0 ? literal(loadNote(rows)) : undefined },
  );
}
