import { groupByFields, type NonEmpty } from '../../../../base/collections.ts';
import { type CellValue, cellText, listOf, unshortened } from './cells.ts';
import type { Column } from './table-column.ts';

/** The weight of a row that shows something wrong. It is above any count of records or bytes. */
export const ABNORMAL_WEIGHT = 1e12;

/** The items of each row. Each item has its own row, unless there are too many: then those that differ only in their names share one. */
export function groupIntoRows<Item>(items: readonly Item[], columns: readonly Column<Item>[], maxRows: number): NonEmpty<Item>[] {
  if (items.length <= maxRows || !columns.some(({ isName }) => isName)) return items.map((item) => [item]);

  const valueColumns = columns.filter(({ isName }) => !isName);
  return groupByFields(items, (item) => valueColumns.map((column) => unshortened(column.of(item))));
}

/** The `maxRows` rows of the greatest weight: the abnormal ones first, and otherwise in the given order. */
export function mostImportant<Row>(rows: readonly Row[], weightOf: (row: Row) => number, maxRows: number): Row[] {
  const heaviest = rows
    .map((row, index) => ({ row, index, weight: weightOf(row) }))
    .sort((one, other) => other.weight - one.weight)
    .slice(0, maxRows)
    .sort((one, other) => one.index - other.index);

  const isAbnormal = ({ weight }: { weight: number }) => weight >= ABNORMAL_WEIGHT;
  return [...heaviest.filter(isAbnormal), ...heaviest.filter((each) => !isAbnormal(each))].map(({ row }) => row);
}

/** The cell of items that share a row. */
export function cellOf<Item>(column: Column<Item>, items: NonEmpty<Item>): CellValue {
  return column.isName && items.length > 1 ? listOf(items.map((item) => cellText(column.of(item)))) : column.of(items[0]);
}
