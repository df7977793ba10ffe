import { maxOf, sumOf } from '../../../../base/collections.ts';
import { type Message, messageText } from '../../../../wording/message.ts';
import { type CellValue, cellText } from './cells.ts';

/** The spaces before each column. */
const GAP = 2;
export const MIN_LIST_WIDTH = 24;
const MAX_SHORTENED_ITEMS = 16;

interface ColumnCells {
  readonly heading: string;
  /** The column is left out if the terminal is too narrow. */
  readonly omitIfNarrow?: boolean;
  readonly cells: readonly CellValue[];
}

interface RenderedColumn extends ColumnCells {
  texts: Message[];
}

/** The texts of each column's cells. The columns with lists are shortened, so that they fit the width that the others leave. */
export function fitColumns(columns: readonly ColumnCells[], width: number): Message[][] {
  const renderedColumns = columns.map((column) => ({ ...column, texts: column.cells.map((cell) => cellText(cell)) }));
  if (renderedColumns.some(hasLists)) shortenLists(renderedColumns, width);
  return renderedColumns.map(({ texts }) => texts);
}

function hasLists({ cells }: ColumnCells): boolean {
  return cells.some((cell) => typeof cell === 'function');
}

/**
 * Replaces the `texts` of the list columns. Each gets an equal share of the remaining width, the narrowest first. If two columns have 100
 * characters and the narrower one needs only 30 of its 50, the wider one gets 70.
 */
function shortenLists(columns: readonly RenderedColumn[], width: number): void {
  const listColumns = columns.filter(hasLists).sort((one, other) => widthOf(one) - widthOf(other));
  const fixedColumns = columns.filter((column) => !hasLists(column));

  let remainingWidth = width - sumOf(fixedColumns, widthOf);
  for (const [index, column] of listColumns.entries()) {
    const share = Math.max(MIN_LIST_WIDTH, remainingWidth / (listColumns.length - index) - GAP);
    column.texts = column.cells.map((cell) => shortened(cell, share));
    remainingWidth -= widthOf(column);
  }
}

/** An `omitIfNarrow` column counts as 0, since it is dropped if there is no room, and so no list should be shortened for it. */
function widthOf({ heading, omitIfNarrow, texts }: RenderedColumn): number {
  return omitIfNarrow ? 0 : GAP + Math.max(heading.length, maxOf(texts, lengthOf));
}

/** The text of a cell. A list keeps as many items as fit, but at least one. */
export function shortened(cell: CellValue, width: number): Message {
  let text = cellText(cell);
  if (typeof cell !== 'function') return text;

  for (let maxItems = MAX_SHORTENED_ITEMS; maxItems > 0 && lengthOf(text) > width; maxItems--) text = cell(maxItems);
  return text;
}

function lengthOf(text: Message): number {
  return messageText(text).length;
}
