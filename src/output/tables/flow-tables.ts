import { grouped, type NonEmpty } from '../../base/collections.ts';
import { bytesText, countText, durationText, many, millisText } from '../../base/text/quantities.ts';
import type { SummaryRecord } from '../../contract/records.ts';
import type {
  Deliveries,
  FlowRow,
  GroupRow,
  LagMembers,
  LagRow,
  PartitionRow,
  TopicMembers,
  TopicRow,
  TrafficRow,
} from '../../contract/traffic-rows.ts';
import { sparkline } from '../sparkline.ts';
import type { Cells } from './cells.ts';
import type { Cell, Table, TablePrinter } from './table.ts';
import { tableOf } from './table-of.ts';

/** Row limits for a terminal without --rows. */
const MAX_TOPICS = 15;
const MAX_CLIENTS = 5;
const MAX_ROWS = 20;
const MAX_CANDIDATE_ROWS = 5000;
/** A table is laid out in memory, so a longer one is printed in parts. */
const PART_ROWS = 1000;
const NOTHING = 'No Produce, Fetch or committed offset to show.';
const SHARE_COLUMNS = 8;

/** The rows that a terminal may show: the first of each type, and flows with errors. Counts the others in `leftOut`. */
export function* candidateRows(rows: Iterable<TrafficRow>, leftOut: LeftOut): Generator<TrafficRow> {
  const kept = { topic: 0, flow: 0, partition: 0, group: 0, lag: 0, failing: 0 };
  for (const row of rows) {
    if (kept[row.type === 'flow' && hasErrors(row) ? 'failing' : row.type]++ < MAX_CANDIDATE_ROWS) yield row;
    else leftOut[row.type] = (leftOut[row.type] ?? 0) + 1;
  }
}

export type LeftOut = Partial<Record<TrafficRow['type'], number>>;

const hasErrors = ({ errors }: FlowRow) => Object.keys(errors).length > 0;

function ofType<Type extends TrafficRow['type']>(rows: readonly TrafficRow[], type: Type) {
  return rows.filter((row): row is Extract<TrafficRow, { type: Type }> => row.type === type);
}

/** Prints every row in the given order. Used for pipes and for `--rows`. */
export function* showAllTraffic(rows: Iterable<TrafficRow>, printer: TablePrinter, cells: Cells, lost: Lost = {}): Generator<string> {
  let isEmpty = true;
  for (const part of partsOf(rows)) {
    if (isEmpty) yield headOf(printer, cells, lost);
    isEmpty = false;
    const tables = {
      topic: () => topicTable(ofType(part, 'topic'), cells),
      flow: () => flowTable(ofType(part, 'flow'), [], cells),
      group: () => groupTable(ofType(part, 'group'), cells),
      lag: () => lagTable(ofType(part, 'lag'), cells),
      partition: () => partitionTable(ofType(part, 'partition'), cells),
    };
    yield `\n${printer.print(tables[part[0].type]())}`;
  }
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

/** The largest rows of each type, for a terminal. */
export function showTraffic(
  rows: readonly TrafficRow[],
  printer: TablePrinter,
  cells: Cells,
  leftOut: LeftOut = {},
  lost: Lost = {},
): string {
  if (rows.length === 0) return printer.text(cells.plain(NOTHING));
  const isWhole = rows[0]?.type === rows.at(-1)?.type;
  const table = <Row extends TrafficRow>(all: Row[], make: (rows: Row[], cells: Cells) => Table, choose: (rows: Row[]) => Row[]): Table => {
    const shown = isWhole ? all : choose(all);
    const type = all[0]?.type ?? 'flow';
    const more = all.length - shown.length + (leftOut[type] ?? 0);
    return {
      ...make(shown, cells),
      footers: more === 0 ? [] : [cells.command(['traffic', '--rows', type], `and ${countText(more)} more: `)],
    };
  };
  const first = <Row>(all: Row[]) => all.slice(0, MAX_ROWS);
  const [topics, flows] = [ofType(rows, 'topic'), ofType(rows, 'flow')];
  const tables = [
    table(
      flows,
      (shown) => flowTable(shown, topics, cells),
      (all) => largestFlows(all, topics),
    ),
    table(ofType(rows, 'group'), groupTable, first),
    table(ofType(rows, 'lag'), lagTable, (all) => first(all.filter(({ lag }) => lag))),
    table(ofType(rows, 'partition'), partitionTable, (all) =>
      first(all.filter((row) => row.recordsProduced !== null || row.bytesConsumed)),
    ),
  ];
  const head = headOf(printer, cells, lost);
  return [head, ...tables.map((each) => printer.print(each))].filter((part) => part !== '').join('\n');
}

type Lost = SummaryRecord['lost'];

function headOf(printer: TablePrinter, cells: Cells, lost: Lost): string {
  return [cells.heading(cells.times.span()), ...lossWarnings(lost, cells)].map((cell) => printer.text(cell)).join('');
}

/** The losses that {@link lossWarnings} reports. */
export const LOSSES_IN_HEADING = ['tcp-gap', 'tcp-snaplen'] as const;

/** Warns that counts may be too low. A completely lost request belongs to no flow, so no single row can show that it is missing. */
export function lossWarnings(lost: Lost, cells: Cells) {
  const [gaps, cuts] = LOSSES_IN_HEADING.map((code) => lost[code]?.count);
  return [
    ...(gaps ? [`the capture has ${many(gaps, 'gap')}`] : []),
    ...(cuts ? ['the snapshot length cut packets (use tcpdump -s 0)'] : []),
  ].map((reason) => cells.bad(`Counts may be too low: ${reason}.`));
}

/** The largest topics with their producers, and the groups with their lag: what `summary` shows. */
export function shortTrafficTables(topics: readonly TopicRow[], groups: readonly GroupRow[], cells: Cells): Table[] {
  const written = topics.filter(({ producerCount, bytesConsumed }) => producerCount > 0 || bytesConsumed);
  const unnamed = written.some(({ topic, topicId }) => topic === topicId)
    ? [cells.muted('Topics that the capture never names are shown by their ids: kafka-topics --describe lists both.')]
    : [];
  const footers = [...unnamed, cells.command(['traffic'], 'All traffic: ')];
  return [{ ...topicTable(written, cells), title: 'Largest topics', footers }, groupTable(groups, cells)];
}

/**
 * The flows to show. Some with errors are included whatever their size, so that a client whose requests all fail is not dropped. Followers
 * are shown only if there are no clients.
 */
function largestFlows(flows: readonly FlowRow[], topics: readonly TopicRow[]): FlowRow[] {
  const clients = flows.filter(({ role }) => role !== 'follower');
  const largest = new Set(topics.slice(0, MAX_TOPICS).map(({ topic }) => topic));
  const chosen = (clients.length > 0 ? clients : flows).filter(({ topic }) => largest.has(topic));
  const shown = new Set([
    ...clients.filter(hasErrors).slice(0, MAX_CLIENTS),
    ...grouped(chosen, ({ topic, role }) => [topic, role]).flatMap((each) => each.slice(0, MAX_CLIENTS)),
  ]);
  return flows.filter((flow) => shown.has(flow));
}

const count = (value: number | null, cells: Cells) => cells.orUnknown(value === null ? null : countText(value));
const aborted = ({ recordsAborted }: Pick<FlowRow, 'recordsAborted'>, cells: Cells) =>
  recordsAborted ? cells.notable(countText(recordsAborted)) : null;
const size = (value: number | null, cells: Cells) => cells.orUnknown(value === null ? null : bytesText(value));

const cluster = ({ clusterId }: TopicMembers, cells: Cells) => (clusterId ? cells.muted(clusterId) : null);
const topicText = ({ topic, clusterId }: TopicMembers) => (clusterId ? `${topic} (cluster ${clusterId})` : topic);

function topicTable(rows: readonly TopicRow[], cells: Cells): Table {
  const producers = ({ producers, producerCount }: TopicRow) =>
    producers.map(clientText).join(', ') +
    (producerCount > producers.length ? ` and ${countText(producerCount - producers.length)} more` : '');
  const table = tableOf(
    'Topics',
    rows,
    [
      { heading: 'topic', cell: (row) => cells.subject(row.topic) },
      { heading: 'cluster', cell: (row) => cluster(row, cells) },
      { heading: 'records', isNumber: true, cell: (row) => count(row.records, cells) },
      { heading: 'refused', isNumber: true, cell: (row) => (row.recordsRefused ? cells.bad(countText(row.recordsRefused)) : null) },
      { heading: 'aborted', isNumber: true, cell: (row) => aborted(row, cells) },
      { heading: 'in', isNumber: true, cell: (row) => size(row.bytes, cells) },
      { heading: 'out', isNumber: true, isExtra: true, cell: (row) => size(row.bytesConsumed, cells) },
      { heading: 'over time', cell: (row) => cells.good(sparkline(row.bytesOverTime)) },
      {
        heading: 'producers',
        cell: (row) => (row.producerCount === 0 ? cells.muted(cells.isFiltered ? 'none match' : 'none seen') : cells.plain(producers(row))),
      },
    ],
    cells,
  );
  return { ...table, prose: true };
}

export function clientText(clientId: string | null): string {
  return clientId || '(no client id)';
}

const directions = { producer: 'from', consumer: 'to', follower: 'to follower' } as const;
const roles = Object.keys(directions);

/** Each topic on a line of its own, with its clients below it. */
function flowTable(flows: readonly FlowRow[], topics: readonly TopicRow[], cells: Cells): Table {
  const ranks = new Map(topics.map(({ topic }, rank) => [topic, rank]));
  const byTopic = grouped(flows, topicText).sort(([one], [other]) => (ranks.get(one.topic) ?? 0) - (ranks.get(other.topic) ?? 0));
  const ambiguous = new Set(
    grouped(flows, ({ topic, role, clientId }) => [topic, role, clientId]).flatMap((same) => (same.length > 1 ? same : [])),
  );
  const lines = byTopic.flatMap((each) => [
    topicText(each[0]),
    ...each.sort((one, other) => roles.indexOf(one.role) - roles.indexOf(other.role)),
  ]);
  const last = new Set(byTopic.map((each) => each.at(-1)));
  const name = (row: FlowRow) => {
    const client = clientText(row.clientId) + (ambiguous.has(row) ? ` at ${row.client}` : '');
    return `${last.has(row) ? '└' : '├'} ${directions[row.role]} ${client}${row.group === null ? '' : ` (${row.group})`}`;
  };
  const ofFlow = (cell: (row: FlowRow) => Cell | null) => (line: FlowRow | string) => (typeof line === 'string' ? null : cell(line));
  const extra = (heading: string, text: (row: FlowRow) => string | number | null, isNumber = false) => ({
    heading,
    isNumber,
    isExtra: true,
    cell: ofFlow((row) => (text(row) === null ? null : cells.muted(text(row) ?? ''))),
  });
  const deliveries = (heading: string, member: keyof Deliveries, style: 'plain' | 'notable') => ({
    heading,
    isNumber: true,
    cell: ofFlow((row) => (row.deliveries?.[member] ? cells[style](countText(row.deliveries[member])) : null)),
  });
  const table = tableOf(
    'Producers and consumers',
    lines,
    [
      { heading: 'topic, client (group)', cell: (line) => (typeof line === 'string' ? cells.subject(line) : cells.plain(name(line))) },
      { heading: 'records', isNumber: true, cell: ofFlow((row) => count(row.records, cells)) },
      { heading: 'aborted', isNumber: true, cell: ofFlow((row) => aborted(row, cells)) },
      deliveries('again', 'deliveredAgain', 'notable'),
      deliveries('accepted', 'accepted', 'plain'),
      deliveries('released', 'released', 'notable'),
      deliveries('rejected', 'rejected', 'notable'),
      { heading: 'bytes', isNumber: true, cell: ofFlow((row) => size(row.bytes, cells)) },
      { heading: 'over time', cell: ofFlow((row) => cells.good(sparkline(row.bytesOverTime))) },
      extra('transactions', transactionsText),
      extra('acks', ({ acks }) => (acks === -1 ? 'all' : acks)),
      extra('p95', ({ role, latencyMs }) => (role === 'producer' && latencyMs ? millisText(latencyMs.p95) : null), true),
      extra('host', (row) => row.client),
      extra('codec', (row) => row.compression),
      extra('per batch', (row) => row.recordsPerBatch?.toFixed(1) ?? null, true),
      extra('principal', (row) => row.principal),
      { heading: '', cell: ofFlow((row) => errorsCell(row, cells)) },
    ],
    cells,
  );
  return withNotes(
    table,
    flows.some(({ recordsAborted }) => recordsAborted) && 'records include aborted ones, which read_committed consumers drop',
    flows.some((row) => row.deliveries?.deliveredAgain) && 'again: records that the share group had been given before',
  );
}

function withNotes(table: Table, ...notes: readonly (string | false)[]): Table {
  const note = notes.filter(Boolean).join('; ');
  return note === '' ? table : { ...table, note };
}

function transactionsText({ transactions }: FlowRow): string | null {
  const { committed = 0, aborted = 0 } = transactions ?? {};
  return transactions && `${countText(committed)} committed${aborted > 0 ? `, ${countText(aborted)} aborted` : ''}`;
}

/** A flow's errors. They are styled as a failure only if records were refused, and not if retries succeeded. */
function errorsCell({ recordsRefused, errors, uncounted, deliveries }: FlowRow, cells: Cells): Cell | null {
  const text = [
    ...(recordsRefused ? [`${countText(recordsRefused)} refused`] : []),
    ...(deliveries?.refused ? [`${many(deliveries.refused, 'acknowledgement')} refused`] : []),
    ...Object.entries(errors).map(([name, times]) => `${name} ×${countText(times)}`),
    ...(uncounted > 0 ? [`not counted: cut or malformed batches ×${countText(uncounted)}`] : []),
  ].join(', ');
  return text === '' ? null : recordsRefused ? cells.bad(text) : cells.notable(text);
}

function partitionTable(rows: readonly PartitionRow[], cells: Cells): Table {
  const bar = (share: number) => '▇'.repeat(Math.round(share * SHARE_COLUMNS));
  const table = tableOf(
    'Partitions',
    rows,
    [
      { heading: 'partition', cell: (row) => cells.subject(`${row.topic}-${row.partition}`) },
      { heading: 'cluster', cell: (row) => cluster(row, cells) },
      { heading: 'leader', isNumber: true, cell: (row) => cells.muted(row.leader === -1 ? 'none' : (row.leader ?? '?')) },
      { heading: 'records', isNumber: true, cell: (row) => count(row.recordsProduced, cells) },
      { heading: 'refused', isNumber: true, cell: (row) => (row.recordsRefused ? cells.bad(countText(row.recordsRefused)) : null) },
      { heading: 'lost', isNumber: true, cell: (row) => (row.recordsLost ? cells.bad(countText(row.recordsLost)) : null) },
      {
        heading: 'unconfirmed',
        isNumber: true,
        cell: (row) => (row.recordsUnconfirmed ? cells.notable(countText(row.recordsUnconfirmed)) : null),
      },
      { heading: 'aborted', isNumber: true, cell: (row) => aborted(row, cells) },
      { heading: 'share', isNumber: true, cell: ({ share }) => (share === null ? null : cells.plain(`${Math.round(share * 100)}%`)) },
      { heading: '', isExtra: true, cell: ({ share }) => (share === null ? null : cells.good(bar(share))) },
      // Only acknowledged bytes are counted, so with acks=0 they are unknown.
      {
        heading: 'in',
        isNumber: true,
        isExtra: true,
        cell: (row) => size(row.recordsUnconfirmed && !row.recordsProduced ? null : row.bytesProduced, cells),
      },
      { heading: 'out', isNumber: true, isExtra: true, cell: (row) => size(row.bytesConsumed, cells) },
      { heading: 'high watermark', isNumber: true, isExtra: true, cell: (row) => count(row.highWatermark, cells) },
      { heading: 'replicated', isNumber: true, isExtra: true, cell: (row) => size(row.bytesReplicated, cells) },
    ],
    cells,
  );
  return { ...table, note: "share of the topic's records in this capture" };
}

export function groupTable(rows: readonly GroupRow[], cells: Cells): Table {
  const table = tableOf(
    'Consumer lag',
    rows,
    [
      { heading: 'group', cell: (row) => cells.subject(row.group) },
      { heading: 'topic', cell: (row) => cells.plain(row.topic) },
      { heading: 'cluster', cell: (row) => cluster(row, cells) },
      { heading: 'at first', isNumber: true, isExtra: true, cell: (row) => count(row.firstLag, cells) },
      { heading: 'lag', isNumber: true, cell: (row) => lagCell(row, isPartial(row), cells) },
      { heading: 'behind', isNumber: true, cell: (row) => behindCell(row, cells) },
      ...lastKnownColumns<GroupRow>(cells),
      { heading: 'subscribers', cell: (row) => (row.isUnsubscribed ? cells.notable('none') : null) },
      {
        heading: 'committed earlier',
        cell: (row) => (row.resumedAfter ? cells.notable(`all ${countText(row.resumedAfter)} offsets`) : null),
      },
      { heading: 'over time', cell: (row) => row.lagOverTime && cells[row.lag === 0 ? 'muted' : 'notable'](sparkline(row.lagOverTime)) },
      {
        heading: 'partitions',
        isExtra: true,
        cell: (row) => (isPartial(row) ? cells.muted(`${row.partitionsKnown} of ${row.partitions}`) : null),
      },
    ],
    cells,
  );
  const lacksOffsets = rows.some((row) => isPartial(row) && !row.isShareGroup);
  return withNotes(
    table,
    lacksOffsets && '≥ and ?: the capture lacks the offsets of some partitions',
    rows.some(({ isUnsubscribed }) => isUnsubscribed) && 'none: no member subscribes to the topic, but the group keeps its old offsets',
    rows.some(({ resumedAfter }) => resumedAfter) &&
      'committed earlier: this group started during the capture, and resumed from its earlier commits, so auto.offset.reset did not apply. ' +
        'The commits equal the log ends, so it had nothing to read',
    ...lastKnownNotes(rows),
  );
}

function isPartial({ partitions, partitionsKnown }: GroupRow): boolean {
  return partitionsKnown < partitions;
}

function lagTable(rows: readonly LagRow[], cells: Cells): Table {
  const table = tableOf(
    'Lag by partition',
    rows,
    [
      { heading: 'group', cell: (row) => cells.subject(row.group) },
      { heading: 'partition', cell: (row) => cells.plain(`${row.topic}-${row.partition}`) },
      { heading: 'lag', isNumber: true, cell: (row) => lagCell(row, false, cells) },
      { heading: 'markers', isNumber: true, cell: (row) => (row.markers ? count(row.markers, cells) : null) },
      { heading: 'behind', isNumber: true, cell: (row) => behindCell(row, cells) },
      ...lastKnownColumns<LagRow>(cells),
      { heading: 'committed', isNumber: true, isExtra: true, cell: (row) => count(row.committed, cells) },
      { heading: 'seen', isExtra: true, cell: (row) => cells.clock(row.committedTime) },
      { heading: 'high watermark', isNumber: true, isExtra: true, cell: (row) => count(row.highWatermark, cells) },
      { heading: 'seen', isExtra: true, cell: (row) => cells.clock(row.highWatermarkTime) },
    ],
    cells,
  );
  return withNotes(table, ...lastKnownNotes(rows), rows.some(({ isShareGroup }) => isShareGroup) && 'committed is its start offset');
}

function knownLag({ lag, lastKnown }: LagMembers): number | null {
  return lastKnown?.lag ?? lag;
}

function lagCell(row: LagMembers, isLowerBound: boolean, cells: Cells): Cell {
  const lag = knownLag(row);
  return lag !== null && isLowerBound ? cells.plain(`≥${countText(lag)}`) : count(lag, cells);
}

/** When the lag was last known, and the records that arrived after that. */
function lastKnownColumns<Row extends LagMembers>(cells: Cells) {
  const since = (row: LagMembers) => (row.lag ?? 0) - (knownLag(row) ?? 0);
  return [
    { heading: 'as of', cell: ({ lastKnown }: Row) => lastKnown && cells.clock(lastKnown.time) },
    { heading: 'written since', isNumber: true, cell: (row: Row) => (since(row) > 0 ? count(since(row), cells) : null) },
  ];
}

function lastKnownNotes(rows: readonly LagMembers[]): (string | false)[] {
  return [
    rows.some(({ lastKnown, isShareGroup }) => lastKnown && !isShareGroup) && 'commits after "as of" are not visible in this capture',
    rows.some(({ isShareGroup }) => isShareGroup) && "a share group's lag is as the broker reported it",
  ];
}

function behindCell(row: LagMembers, cells: Cells): Cell {
  const [lag, { lagSeconds, lagSecondsAtLeast: seconds }] = [knownLag(row), row];
  if (lag === 0 || seconds === null) return cells.muted(lag === 0 ? '-' : '?');
  const text = durationText(seconds * 1000);
  return cells.plain(lagSeconds === null ? `>${text}` : text);
}
