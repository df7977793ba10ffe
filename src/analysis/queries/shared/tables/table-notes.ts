import { alternativesText } from '../../../../base/text/quantities.ts';
import { literal, type Message, messageText } from '../../../../wording/message.ts';
import { cellText } from './cells.ts';
import { MIN_LIST_WIDTH, shortened } from './column-widths.ts';
import type { Column } from './table-column.ts';

// The notes beside a table's title, which stand for columns that aren't printed.

/** The columns that a note beside the title replaces. If that would leave no column, none is replaced. */
export function notesReplacingColumns<Item>(
  columns: readonly Column<Item>[],
  items: readonly Item[],
  width: number,
): Map<Column<Item>, Message> {
  const notes = new Map<Column<Item>, Message>();
  for (const column of columns) {
    const note = commonCellNote(column, items, width);
    if (note !== null) notes.set(column, note);
  }
  return notes.size < columns.length ? notes : new Map();
}

/** A column's note, if all items have the same cell in it, including those whose rows are left out. */
function commonCellNote<Item>({ of, titleNoteIfAllEqual }: Column<Item>, items: readonly Item[], width: number): Message | null {
  const [first] = items;
  if (titleNoteIfAllEqual === undefined || first === undefined) return null;

  const firstCell = of(first);
  if (firstCell === null) return null;

  const firstText = messageText(cellText(firstCell));
  if (items.some((item) => item !== first && messageText(cellText(of(item))) !== firstText)) return null;

  // The note shares its line with the title, so the cell doesn't get the whole width.
  const cellWidth = width - MIN_LIST_WIDTH;
  return titleNoteIfAllEqual(shortened(firstCell, cellWidth), first);
}

/** `the capture doesn't show commits or the lag`, for the columns without any value. Empty if there are none. */
export function unseenNote<Item>(columns: readonly Column<Item>[], items: readonly Item[]): Message {
  if (items.length === 0) return [];

  const nouns = columns.flatMap(({ nounIfUnseen, of }) => (nounIfUnseen && items.every((item) => of(item) === null) ? [nounIfUnseen] : []));
  return nouns.length > 0 ? literal(`the capture doesn't show ${alternativesText(nouns)}`) : [];
}
