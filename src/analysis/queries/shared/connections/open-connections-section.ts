import type { Section } from '../../../../wording/description.ts';
import { literal, message, messageOf } from '../../../../wording/message.ts';
import { notableConnectionRows, OPEN_CONNECTIONS_TITLE, openConnectionsNote } from '../../../../wording/open-connections.ts';
import type { CapturedConnection } from '../../../entities/connections/connections.ts';
import * as say from '../../../names/say.ts';
import type { Scope } from '../../../scope/scope.ts';
import { table } from '../tables/table.ts';
import { openConnectionRows } from './open-connections.ts';

/** The services that hold the most open connections, optionally only among `connections`. It has no rows if each holds only a few. */
export function openConnectionsSection(scope: Scope, connections?: readonly CapturedConnection[]): Section {
  const rows = notableConnectionRows(openConnectionRows(scope, connections));
  return table(
    { style: { maxRows: rows.length } },
    OPEN_CONNECTIONS_TITLE,
    rows,
    [
      { heading: 'service', of: (row) => messageOf(row, 'service') },
      { heading: 'open', of: (row) => row.open },
      { heading: 'of which new', of: (row) => row.newlyOpened },
      { heading: 'most on one host', of: ({ topHost }) => message`${say.number(topHost.open)} on ${say.host(topHost.client)}` },
    ],
    { note: rows[0] && literal(openConnectionsNote(rows[0])) },
  );
}
