import type { Section } from '../../../wording/description.ts';
import { literal, type Message, messageText, withMessages } from '../../../wording/message.ts';
import type { ConnectionTableRow, TextMember } from '../../../wording/table-rows/block-rows.ts';
import type { Scope } from '../../scope/scope.ts';
import { closeSection } from '../shared/connections/close-section.ts';
import { headerSection } from '../shared/connections/header-section.ts';
import type { SectionStyle } from '../shared/tables/section-style.ts';

/** The tables about connections that `summary` shares with a broker's page and the report. */
export function connectionTableRows(scope: Scope, clock: SectionStyle['clock']): ConnectionTableRow[] {
  const maxRows = Number.POSITIVE_INFINITY;
  const tables = [tableRow('servers', headerSection(scope, { maxRows, clock })), tableRow('closes', closeSection(scope, maxRows))];
  return tables.filter(({ rows }) => rows.length > 0);
}

/** Packs a whole table into one output row. Each text keeps its message, so that `--redact` can replace the names in it. */
function tableRow(
  kind: ConnectionTableRow['kind'],
  { title, note = [], columns = [], rows = [], facts = [], prose }: Section,
): ConnectionTableRow {
  return {
    type: 'connection-table',
    kind,
    title: textMember(literal(title)),
    note: textMember(note),
    columns: columns.map((column) => withMessages({ ...column }, { heading: literal(column.heading) })),
    rows: rows.map(({ cells, tone }) => ({ cells: cells.map(textMember), isNotable: tone === 'notable' })),
    legend: facts.map(textMember),
    prose: prose === true,
  };
}

function textMember(text: Message): TextMember {
  return withMessages({ text: messageText(text) }, { text });
}
