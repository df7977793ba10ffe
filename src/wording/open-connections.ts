import { countText } from '../base/text/quantities.ts';
import type { OpenConnectionsRow } from '../contract/open-connections-row.ts';

export const OPEN_CONNECTIONS_TITLE = 'Open connections';

/** A few processes have this many in normal use: each producer and consumer needs one or two for each broker. */
const MIN_NOTABLE_CONNECTIONS = 50;
const SERVICES_SHOWN = 3;

/** The rows that people are shown unless they ask for all. */
export function notableConnectionRows(rows: readonly OpenConnectionsRow[]): OpenConnectionsRow[] {
  return rows.filter(({ open }) => open >= MIN_NOTABLE_CONNECTIONS).slice(0, SERVICES_SHOWN);
}

/** The total, and how far it can be trusted. */
export function openConnectionsNote({ total, showsCloses, isLowerBound }: OpenConnectionsRow): string {
  const count = `${isLowerBound ? 'at least ' : ''}${countText(total)}`;
  return showsCloses
    ? `${count} at the end, not counting any that sent no packet`
    : `${count} seen, but the capture can't show which of them were closed`;
}
