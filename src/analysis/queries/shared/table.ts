import { groupByFields, maxOf, type NonEmpty } from '../../../base/collections.ts';
import { alternativesText } from '../../../base/text/quantities.ts';
import type { Section, SectionColumn, SectionRow } from '../../../wording/description.ts';
import { literal, type Message, message, messageText } from '../../../wording/message.ts';
import type { Topic } from '../../entities/topics.ts';
import { sentence } from '../../findings/render.ts';
import type { Sentences } from '../../findings/rule.ts';
import * as say from '../../wording/say.ts';
import { type CellValue, cellText, listOf, topicName, unshortened } from './cells.ts';
import { fitColumns, MIN_LIST_WIDTH, shortened } from './column-widths.ts';
import type { SectionStyle } from './scope-facts.ts';

/** A column, and how to get its cell from an item. A column without any value is left out. */
export interface Column<Item> {
  readonly heading: string;
  of(item: Item): CellValue;
  /** Right-aligns cells that are formatted quantities, such as `3 kB`. Cells of type `number` are right-aligned anyway. */
  readonly isNumber?: true;
  /** If the terminal is too narrow, the column is printed only with `--full`. */
  readonly isExtra?: boolean;
  /** The cell names the item. In a table that is too long, items that differ only in such cells share a row. */
  readonly isName?: true;
  /** The column is left out if every count in it is 0. */
  readonly omitIfAllZero?: true;
  /** Completes "the capture doesn't show …", which the section says if the column has no value. */
  readonly nounIfUnseen?: string;
  /** If several rows all have the same cell, this note beside the title replaces the column. If it returns null, the column stays. */
  noteIfSame?(cell: Message, item: Item): Message | null;
}

/** The weight of a row that shows something wrong. It is above any count of records or bytes. */
export const ABNORMAL_WEIGHT = 1e12;

const TOP_ROWS = 8;
/** The widths to which lists are shortened in a report, and in a pipe. */
const REPORT_WIDTH = 120;
const PIPE_WIDTH = 400;

export interface TableOptions<Item> extends Pick<Section, 'note' | 'prose'> {
  /** Printed below the table. */
  readonly footnotes?: Sentences;
  /** A table that is too long keeps the rows with the greatest weight. Rows of {@link ABNORMAL_WEIGHT} or more are listed first. */
  weightOf?(item: Item): number;
  toneOf?(item: Item): SectionRow['tone'];
}

/** `width` is a number on a terminal, null in a pipe, and undefined in the HTML report. `maxRows` is infinite with `--full`. */
interface Styled {
  readonly style: Pick<SectionStyle, 'maxRows' | 'width'>;
}

/** A column with its cell for each printed row. */
interface FilledColumn<Item> extends Column<Item> {
  readonly cells: readonly CellValue[];
}

/** A section with a row for each item. Entries of `optionalColumns` that are false are left out. */
export function table<Item>(
  { style }: Styled,
  title: string,
  items: readonly Item[],
  optionalColumns: readonly (Column<NoInfer<Item>> | false)[],
  { weightOf = () => 0, toneOf, footnotes = [], note = [], prose = false }: TableOptions<NoInfer<Item>> = {},
): Section {
  const { maxRows } = style;
  const columns = optionalColumns.filter((column) => column !== false);
  const rows = groupIntoRows(items, columns, maxRows);
  const printedRows = mostImportant(rows, (row) => maxOf(row, weightOf), maxRows);
  const filledColumns = columns.map((column) => ({ ...column, cells: printedRows.map((row) => cellOf(column, row)) })).filter(hasValues);

  const width = availableWidth(style);
  const isPiped = style.width === null;
  // A column with the same cell in every row can become a note beside the title, except in a pipe, where grep needs complete rows.
  const mayReplaceColumns = rows.length > 1 && !isPiped;
  const columnNotes = mayReplaceColumns ? notesReplacingColumns(filledColumns, items, width) : new Map<Column<Item>, Message>();
  const printedColumns = filledColumns.filter((column) => !columnNotes.has(column));

  const [firstColumn] = printedColumns;
  if (firstColumn) firstColumn.cells = printedRows.map((row, index) => withItemCount(firstColumn.cells[index] ?? null, row.length));
  const textsByColumn = fitColumns(printedColumns, width);

  const notes = [say.joined(', ', ...columnNotes.values()), note, unseenNote(columns, items)].filter(({ length }) => length > 0);
  const footnoteTexts = punctuated(footnotes);
  // `maxRows` limits the rows and the footnotes separately.
  const omittedRows = rows.length - printedRows.length;
  const omittedFootnotes = Math.max(0, footnoteTexts.length - maxRows);

  return {
    title,
    note: notes.length > 0 ? say.joined('; ', ...notes) : undefined,
    columns: printedColumns.map(sectionColumnOf),
    rows: printedRows.map((row, index) => ({
      cells: textsByColumn.map((texts) => texts[index] ?? []),
      tone: toneOf?.(row[0]),
      isAbnormal: row.some((item) => weightOf(item) >= ABNORMAL_WEIGHT || toneOf?.(item) === 'bad'),
    })),
    omittedLines: omittedRows + omittedFootnotes,
    facts: footnoteTexts.slice(0, maxRows),
    prose,
  };
}

/** The items of each row. Each item has its own row, unless there are too many: then those that differ only in their names share one. */
function groupIntoRows<Item>(items: readonly Item[], columns: readonly Column<Item>[], maxRows: number): NonEmpty<Item>[] {
  if (items.length <= maxRows || !columns.some(({ isName }) => isName)) return items.map((item) => [item]);

  const valueColumns = columns.filter(({ isName }) => !isName);
  return groupByFields(items, (item) => valueColumns.map((column) => unshortened(column.of(item))));
}

/** The `maxRows` rows of the greatest weight: the abnormal ones first, and otherwise in the given order. */
function mostImportant<Row>(rows: readonly Row[], weightOf: (row: Row) => number, maxRows: number): Row[] {
  const heaviest = rows
    .map((row, index) => ({ row, index, weight: weightOf(row) }))
    .sort((one, other) => other.weight - one.weight)
    .slice(0, maxRows)
    .sort((one, other) => one.index - other.index);

  const isAbnormal = ({ weight }: { weight: number }) => weight >= ABNORMAL_WEIGHT;
  return [...heaviest.filter(isAbnormal), ...heaviest.filter((each) => !isAbnormal(each))].map(({ row }) => row);
}

/** The cell of items that share a row. */
function cellOf<Item>(column: Column<Item>, items: NonEmpty<Item>): CellValue {
  return column.isName && items.length > 1 ? listOf(items.map((item) => cellText(column.of(item)))) : column.of(items[0]);
}

function hasValues<Item>({ cells, omitIfAllZero }: FilledColumn<Item>): boolean {
  const values = cells.filter((cell) => cell !== null);
  return omitIfAllZero ? values.some((value) => value !== 0) : values.length > 0;
}

/** A page that is printed in full has no limit on its rows, and none on its width. */
function availableWidth({ maxRows, width }: Styled['style']): number {
  if (!Number.isFinite(maxRows)) return Number.POSITIVE_INFINITY;
  if (width === null) return PIPE_WIDTH;
  return width ?? REPORT_WIDTH;
}

/** The columns that a note beside the title replaces. If that would leave no column, none is replaced. */
function notesReplacingColumns<Item>(columns: readonly Column<Item>[], items: readonly Item[], width: number): Map<Column<Item>, Message> {
  const notes = new Map<Column<Item>, Message>();
  for (const column of columns) {
    const note = commonCellNote(column, items, width);
    if (note !== null) notes.set(column, note);
  }
  return notes.size < columns.length ? notes : new Map();
}

/** A column's note, if all items have the same cell in it, including those whose rows are left out. */
function commonCellNote<Item>({ of, noteIfSame }: Column<Item>, items: readonly Item[], width: number): Message | null {
  const [first] = items;
  if (noteIfSame === undefined || first === undefined || of(first) === null) return null;

  const textOf = (item: Item) => messageText(cellText(of(item)));
  const firstText = textOf(first);
  if (items.some((item) => textOf(item) !== firstText)) return null;

  // The note shares its line with the title, so the cell doesn't get the whole width.
  const cellWidth = width - MIN_LIST_WIDTH;
  return noteIfSame(shortened(of(first), cellWidth), first);
}

/** Appends `(each of 3)` to the first cell of a row that three items share, so that the row's numbers aren't taken for sums. */
function withItemCount(cell: CellValue, itemCount: number): CellValue {
  if (itemCount === 1) return cell;
  // A cell that holds a list is a function, so that `fitColumns` can choose how many items of the list to show.
  return (maxItems) => message`${cellText(cell, maxItems)} (each of ${say.number(itemCount)})`;
}

/** `the capture doesn't show commits or the lag`, for the columns without any value. Empty if there are none. */
function unseenNote<Item>(columns: readonly Column<Item>[], items: readonly Item[]): Message {
  if (items.length === 0) return [];

  const nouns = columns.flatMap(({ nounIfUnseen, of }) => (nounIfUnseen && items.every((item) => of(item) === null) ? [nounIfUnseen] : []));
  return nouns.length > 0 ? literal(`the capture doesn't show ${alternativesText(nouns)}`) : [];
}

function sectionColumnOf<Item>({ heading, isNumber, isExtra = false, cells }: FilledColumn<Item>): SectionColumn {
  return { heading, isNumber: isNumber ?? cells.some((cell) => typeof cell === 'number'), isExtra };
}

/** The style for a table of the largest items. If not all `count` items fit, the table is cut to at most {@link TOP_ROWS} rows. */
export function topRowsOf({ style }: Styled, count: number): Styled {
  const { maxRows } = style;
  return { style: { ...style, maxRows: count > maxRows ? Math.min(maxRows, TOP_ROWS) : maxRows } };
}

/** A `noteIfSame` that puts some words before the common cell, as in `all in rack r1`. */
export function prefixedWith(words: string): (cell: Message) => Message {
  return (cell) => message`${literal(words)} ${cell}`;
}

export function topicColumn<Item>(topicOf: (item: Item) => Topic): Column<Item> {
  return { heading: 'topic', of: (item) => topicName(topicOf(item)), noteIfSame: (_, item) => say.topic(topicOf(item)) };
}

/** Adds the capital letters and full stops, and leaves out the entries that are false or missing. */
export function punctuated(sentences: Sentences): Message[] {
  return sentences.flatMap((words) => (words ? [sentence(words)] : []));
}
