import { maxOf, type NonEmpty } from '../../../../base/collections.ts';
import type { Section, SectionColumn, SectionRow } from '../../../../wording/description.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Sentences } from '../../../findings/rule.ts';
import { sentence } from '../../../findings/sentences.ts';
import * as say from '../../../names/say.ts';
import { type CellValue, cellText } from './cells.ts';
import { fitColumns } from './column-widths.ts';
import { isInReport, type SectionStyle } from './section-style.ts';
import type { Column } from './table-column.ts';
import { notesReplacingColumns, unseenNote } from './table-notes.ts';
import { ABNORMAL_WEIGHT, cellOf, groupIntoRows, mostImportant } from './table-rows.ts';

const TOP_ROWS = 8;
/** The width to which lists are shortened in a pipe, and in a report, whose cells wrap. */
const WIDTH_WITHOUT_TERMINAL = 400;
/** About as many characters as a line of the report has. */
const REPORT_WIDTH = 120;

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

/**
 * A section with a row for each item. If there are too many items, those that differ only in their names share a row. Entries of
 * `optionalColumns` that are false are left out.
 */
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
  const printedRows = mostImportant(rows, (rowItems) => maxOf(rowItems, weightOf), maxRows);
  const filledColumns = fillColumns(columns, printedRows);

  const width = availableWidth(style);
  // A column with the same cell in every row can become a note beside the title, except in a pipe, where grep needs complete rows.
  const mayReplaceColumns = rows.length > 1 && !isPiped(style);
  const columnNotes = mayReplaceColumns
    ? notesReplacingColumns(filledColumns, items, isInReport(style) ? REPORT_WIDTH : width)
    : new Map<Column<Item>, Message>();
  const remainingColumns = filledColumns.filter((column) => !columnNotes.has(column));

  const printedColumns = withItemCountsInFirstColumn(remainingColumns, printedRows);
  const textsByColumn = fitColumns(printedColumns, width);

  const titleNotes = [say.joined(', ', ...columnNotes.values()), note, unseenNote(columns, items)].filter(({ length }) => length > 0);
  const footnoteTexts = punctuated(footnotes);
  // `maxRows` limits the rows and the footnotes separately.
  const omittedRows = rows.length - printedRows.length;
  const omittedFootnotes = Math.max(0, footnoteTexts.length - maxRows);

  return {
    title,
    note: titleNotes.length > 0 ? say.joined('; ', ...titleNotes) : undefined,
    columns: printedColumns.map(sectionColumnOf),
    rows: printedRows.map((rowItems, rowIndex) => ({
      cells: textsByColumn.map((columnTexts) => columnTexts[rowIndex] ?? []),
      tone: toneOf?.(rowItems[0]),
      isAbnormal: rowItems.some((item) => weightOf(item) >= ABNORMAL_WEIGHT || toneOf?.(item) === 'bad'),
    })),
    omittedLines: omittedRows + omittedFootnotes,
    facts: footnoteTexts.slice(0, maxRows),
    prose,
  };
}

/** Computes the cells, and drops the columns that have nothing to show. */
function fillColumns<Item>(columns: readonly Column<Item>[], rows: readonly NonEmpty<Item>[]): FilledColumn<Item>[] {
  return columns.map((column) => ({ ...column, cells: rows.map((rowItems) => cellOf(column, rowItems)) })).filter(hasValues);
}

function hasValues<Item>({ cells, omitIfAllZero }: FilledColumn<Item>): boolean {
  const values = cells.filter((cell) => cell !== null);
  return omitIfAllZero ? values.some((value) => value !== 0) : values.length > 0;
}

function availableWidth(style: Styled['style']): number {
  const isPrintedInFull = !Number.isFinite(style.maxRows);
  if (isPrintedInFull) return Number.POSITIVE_INFINITY;
  return style.width ?? WIDTH_WITHOUT_TERMINAL;
}

function isPiped({ width }: Styled['style']): boolean {
  return width === null;
}

function withItemCountsInFirstColumn<Item>(columns: readonly FilledColumn<Item>[], rows: readonly NonEmpty<Item>[]): FilledColumn<Item>[] {
  const [firstColumn, ...otherColumns] = columns;
  if (firstColumn === undefined) return [];

  const cells = rows.map((rowItems, index) => withItemCount(firstColumn.cells[index] ?? null, rowItems.length));
  return [{ ...firstColumn, cells }, ...otherColumns];
}

/** Appends `(each of 3)` to the first cell of a row that three items share, so that the row's numbers aren't taken for sums. */
function withItemCount(cell: CellValue, itemCount: number): CellValue {
  if (itemCount === 1) return cell;
  // A cell that holds a list is a function, so that `fitColumns` can choose how many items of the list to show.
  return (maxItems) => message`${cellText(cell, maxItems)} (each of ${say.number(itemCount)})`;
}

function sectionColumnOf<Item>({ heading, isNumber, omitIfNarrow = false, cells }: FilledColumn<Item>): SectionColumn {
  return { heading, isNumber: isNumber ?? cells.some((cell) => typeof cell === 'number'), isExtra: omitIfNarrow };
}

/** The style for a table of the largest items. If not all `count` items fit, the table is cut to at most {@link TOP_ROWS} rows. */
export function topRowsOf({ style }: Styled, count: number): Styled {
  const { maxRows } = style;
  return { style: { ...style, maxRows: count > maxRows ? Math.min(maxRows, TOP_ROWS) : maxRows } };
}

/** Adds the capital letters and full stops, and leaves out the entries that are false or missing. */
export function punctuated(sentences: Sentences): Message[] {
  return sentences.flatMap((words) => (words ? [sentence(words)] : []));
}
