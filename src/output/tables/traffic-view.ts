// The tables of `traffic`, in their order. `flow-tables.ts` and `lag-tables.ts` build them, and `flow-selection.ts` chooses the flows.

import type { NonEmpty } from '../../base/collections.ts';
import { countText } from '../../base/text/quantities.ts';
import type { PartitionRow, TrafficRow } from '../../contract/traffic-rows.ts';
import type { Unread } from '../../contract/unread.ts';
import { droppedPacketsAdvice } from '../../wording/dropped-packets.ts';
import { isRowInTrouble } from '../../wording/progress.ts';
import { recordUnreadTexts } from '../../wording/unread.ts';
import type { Cells } from './cells.ts';
import { hasErrors, instancesOf, isService, type OmittedRowCounts } from './flow-selection.ts';
import { allFlowsTable, eachFlowStep, largestFlowTables, MAX_ROWS, partitionTable, topicTable, writtenFirst } from './flow-tables.ts';
import { groupTable, lagTable, troubleFirst } from './lag-tables.ts';
import { type Cell, excerpt, type Table, type TablePrinter } from './table.ts';

/** The most rows of each type from which a terminal's rows are chosen. */
const MAX_CANDIDATE_ROWS = 5000;
/** A table is laid out in memory, so a longer one is printed in parts. */
const PART_ROWS = 1000;
const NOTHING = 'No Produce, Fetch or committed offset to show.';

/** The rows that a terminal may show: the first of each type, and flows with errors. Counts the others in `leftOut`. */
export function* candidateRows(rows: Iterable<TrafficRow>, leftOut: OmittedRowCounts): Generator<TrafficRow> {
  const kept = { topic: 0, flow: 0, partition: 0, group: 0, lag: 0, failing: 0 };
  for (const row of rows) {
    if (kept[row.type === 'flow' && hasErrors(row) ? 'failing' : row.type]++ < MAX_CANDIDATE_ROWS) yield row;
    else leftOut[row.type] = (leftOut[row.type] ?? 0) + (row.type === 'flow' ? instancesOf(row) : 1);
  }
}

function ofType<Type extends TrafficRow['type']>(rows: readonly TrafficRow[], type: Type) {
  return rows.filter((row): row is Extract<TrafficRow, { type: Type }> => row.type === type);
}

/** Prints every row in the given order. Used for pipes and for `--rows`. */
export function* showAllTraffic(
  rows: Iterable<TrafficRow>,
  printer: TablePrinter,
  cells: Cells,
  unread: readonly Unread[] = [],
): Generator<string> {
  let isEmpty = true;
  let hasServices = false;
  for (const part of partsOf(rows)) {
    if (isEmpty) yield headOf(printer, cells, unread);
    isEmpty = false;
    const tables = {
      topic: () => topicTable(ofType(part, 'topic'), cells),
      flow: () => allFlowsTable(ofType(part, 'flow'), cells),
      group: () => groupTable(troubleFirst(ofType(part, 'group')), cells),
      lag: () => lagTable(ofType(part, 'lag'), cells),
      partition: () => partitionTable(ofType(part, 'partition'), cells),
    };
    yield `\n${printer.print(tables[part[0].type]())}`;
    hasServices ||= ofType(part, 'flow').some(isService);
  }
  if (hasServices) yield `\n${printer.nextSteps([eachFlowStep(cells)])}`;
  if (isEmpty) yield printer.text(cells.plain(NOTHING));
}

/** Splits the rows into chunks of one type. The flows of a topic stay in the same chunk. */
function* partsOf(rows: Iterable<TrafficRow>): Generator<NonEmpty<TrafficRow>> {
  let part: NonEmpty<TrafficRow> | undefined;
  for (const row of rows) {
    if (part?.[0].type === row.type && (part.length < PART_ROWS || (row.type === 'flow' && row.topic === part.at(-1)?.topic)))
      part.push(row);
    else {
      if (part !== undefined) yield part;
      part = [row];
    }
  }
  if (part !== undefined) yield part;
}

/** The largest rows of each type, for a terminal. The errors come first, and then the groups if one is in trouble. */
export function showTraffic(
  rows: readonly TrafficRow[],
  printer: TablePrinter,
  cells: Cells,
  leftOut: OmittedRowCounts = {},
  unread: readonly Unread[] = [],
): string {
  if (rows.length === 0) return printer.text(cells.plain(NOTHING));

  const { flows, errors, uncounted } = largestFlowTables(ofType(rows, 'flow'), ofType(rows, 'topic'), leftOut, cells);
  const [groups, lags, partitions] = shortTables(rows, leftOut, cells);
  const hasGroupInTrouble = ofType(rows, 'group').some(isRowInTrouble);
  const tables = [errors, ...(hasGroupInTrouble ? [groups, flows] : [flows, groups]), lags, partitions, uncounted];

  // One whole command is enough, since the footers name the options of the others.
  const steps = tables.flatMap((table) => table.steps ?? []).slice(0, 1);
  const parts = [headOf(printer, cells, unread), ...tables.map((each) => printer.print(each)), printer.nextSteps(steps)];
  return parts.filter((part) => part !== '').join('\n');
}

/** The tables of groups, lag and partitions. If the rows have only one type, its table shows them all. */
function shortTables(rows: readonly TrafficRow[], leftOut: OmittedRowCounts, cells: Cells): [Table, Table, Table] {
  const hasOneType = rows[0]?.type === rows.at(-1)?.type;
  const shorten = <Row extends TrafficRow>(all: Row[], chosen: Row[], make: (rows: Row[], cells: Cells) => Table): Table => {
    const shown = hasOneType ? all : chosen;
    const type = all[0]?.type ?? 'flow';
    const table = make(shown, cells);
    const moreRows = shown.length === 0 ? 0 : all.length - shown.length + (leftOut[type] ?? 0);
    if (moreRows === 0) return table;

    return {
      ...excerpt(table, leftOut[type] ? null : make(all, cells)),
      footers: [cells.muted(`and ${countText(moreRows)} more with --rows ${type}`)],
      steps: [cells.step(`All rows of "${table.title}"`, ['traffic', '--rows', type])],
    };
  };

  const groups = troubleFirst(ofType(rows, 'group'));
  const lags = ofType(rows, 'lag');
  const partitions = ofType(rows, 'partition');
  const isWritten = (row: PartitionRow) => row.recordsProduced !== null;
  const usedPartitions = partitions.filter((row) => isWritten(row) || row.bytesConsumed);

  return [
    shorten(groups, groups.slice(0, MAX_ROWS), groupTable),
    shorten(lags, lags.filter(({ lag }) => (lag ?? 0) > 0).slice(0, MAX_ROWS), lagTable),
    shorten(partitions, writtenFirst(usedPartitions.slice(0, MAX_ROWS), isWritten), partitionTable),
  ];
}

function headOf(printer: TablePrinter, cells: Cells, unread: readonly Unread[]): string {
  return [cells.heading(cells.times.span()), ...unreadWarnings(unread, cells)].map((cell) => printer.text(cell)).join('');
}

/** Warns that counts may be too low. A request that was not read at all belongs to no flow, so no single row can show that it is missing. */
export function unreadWarnings(unread: readonly Unread[], cells: Cells): Cell[] {
  const texts = [...recordUnreadTexts(unread), ...droppedPacketsAdvice(unread)];
  return texts.length === 0 ? [] : [cells.bad(`Counts may be too low. ${texts.join('. ')}.`)];
}
