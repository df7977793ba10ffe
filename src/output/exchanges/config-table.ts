import { unwrapped } from '../../base/text/no-break.ts';
import { safeText } from '../safe-text.ts';
import { columnsOf } from '../text.ts';
import { paint, type Style } from '../theme.ts';
import { type ExchangeView, STEP, textLines } from './view.ts';

/** One config. Its strings may come from the wire, and are not yet escaped. */
export interface ConfigRow {
  readonly key: string;
  readonly value: string;
  readonly source: string;
  /** How the config differs from an earlier response; empty if it doesn't. */
  readonly change: string;
  /** Why the value may not count, or isn't what was written; empty for most values. */
  readonly note: string;
  /** The value was set dynamically or statically, and is not a default. */
  readonly isOverride: boolean;
}

export const OVERRIDE_MARK = '*';
const GAP = 2;
/** Fits a change of a duration. A longer value, such as a list of listeners, doesn't widen the column for all rows. */
const WIDEST_VALUE_COLUMN = 44;
/** Fits every source, such as `static broker config`, but not a list of topics in its place. */
const SOURCE_COLUMN = 20;

interface Cell {
  /** Safe for a terminal. */
  readonly text: string;
  readonly style: Style;
  /** Null for a remark, which follows the cell before it. */
  readonly column: number | null;
}

interface RowLayout {
  readonly hanging: number;
  readonly mayShift: boolean;
}

/** The widths of a row's first two cells, or of their columns. */
interface Widths {
  readonly key: number;
  readonly value: number;
}

/** Key, value and source in columns that begin at `indent`. With `marksOverrides`, the mark goes into the indentation. Nothing is cut. */
export function configTableLines(given: readonly ConfigRow[], indent: number, marksOverrides: boolean, view: ExchangeView): string[] {
  const { theme } = view;
  const rows = given.map((row) => ({
    ...row,
    key: safeText(row.key),
    value: safeText(row.value),
    change: safeText(row.change),
    note: safeText(row.note),
  }));
  const widths = columnWidths(rows, (view.width ?? Number.POSITIVE_INFINITY) - indent);
  const valueColumn = indent + widths.key + GAP;
  const sourceColumn = widths.value === 0 ? null : valueColumn + widths.value + GAP;
  // Only a list of all configs has marks. A broker's has many long keys and values, and strict columns would make it a quarter longer.
  const layout = { hanging: indent + STEP, mayShift: view.width === null || marksOverrides };

  return rows.flatMap(({ key, value, source, change, note, isOverride }) => {
    const mark = marksOverrides && isOverride ? `${OVERRIDE_MARK} ` : '';
    const cells = [
      { text: mark + key, style: mark || change ? theme.heading : theme.name, column: indent - mark.length },
      { text: value, style: change ? theme.code : theme.value, column: valueColumn },
      { text: source, style: isOverride ? theme.name : theme.about, column: sourceColumn },
      { text: change, style: theme.heading, column: null },
      { text: note && `(${note})`, style: theme.code, column: null },
    ];
    return rowLines(cells, layout, view);
  });
}

/** How many of `columns` are left for a source beside the keys and values of these rows. */
export function sourceRoom(rows: readonly ConfigRow[], columns: number): number {
  const { key, value } = columnWidths(rows, Number.POSITIVE_INFINITY);
  return columns - key - value - 2 * GAP;
}

/**
 * A cell begins in its column, on the next line if the cell before it is too long. If it doesn't fit there, it begins a line at `hanging`.
 * With `mayShift`, a long cell pushes the next ones aside instead, as far as they fit into the line.
 */
function rowLines(cells: readonly Cell[], { hanging, mayShift }: RowLayout, view: ExchangeView): string[] {
  const width = view.width ?? Number.POSITIVE_INFINITY;
  const lines: string[] = [];
  let end = 0;
  for (const { text, style, column } of cells) {
    if (text === '') continue;

    const columns = columnsOf(text);
    const start = Math.max(column ?? 0, end + GAP);
    const mayFollow = column === null || start === column || mayShift;
    if (lines.length > 0 && mayFollow && start + columns <= width) {
      lines.push(lines.pop() + ' '.repeat(start - end) + paint(style, unwrapped(text)));
      end = start + columns;
      continue;
    }

    const indent = column !== null && (lines.length === 0 || column + columns <= width) ? column : hanging;
    lines.push(...textLines(text, style, view, indent, hanging));
    end = indent + columns;
  }
  return lines;
}

/** The widths with which the most rows fit into one line. The value column has none if no row fits. */
function columnWidths(rows: readonly ConfigRow[], room: number): Widths {
  const cells = rows.map(({ key, value }) => ({ key: columnsOf(key), value: columnsOf(value) }));
  const sourceWidth = Math.min(SOURCE_COLUMN, Math.max(0, ...rows.map(({ source }) => source.length)));
  const widestValue = Math.max(WIDEST_VALUE_COLUMN, Math.min(...cells.map(({ value }) => value)));
  const keyWidths = [...new Set(cells.map(({ key }) => key))].sort((one, other) => other - one);

  let best = { key: keyWidths[0] ?? 0, fitting: [] as Widths[] };
  for (const key of keyWidths) {
    const valueRoom = Math.min(widestValue, room - key - sourceWidth - 2 * GAP);
    const fitting = cells.filter((cell) => cell.key <= key && cell.value <= valueRoom);
    if (fitting.length > best.fitting.length) best = { key, fitting };
    if (fitting.length === cells.length) break;
  }
  return { key: best.key, value: Math.max(0, ...best.fitting.map(({ value }) => value)) };
}
