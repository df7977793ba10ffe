import { maxOf, sumOf, unique } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { type ClientTopicTraffic, clientTopicKey } from '../../../entities/topics/topics.ts';
import { isPastTimeout } from '../../../inference/brokers/waits.ts';
import { lacksResponses, type UnconfirmedRecords } from '../../../model/details/partitions.ts';
import * as say from '../../../names/say.ts';
import { sentByClientTopic } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { sizeCell } from '../../shared/tables/cells.ts';
import { countOrLowerBound, type Quantity, quantityColumn } from '../../shared/tables/quantity.ts';
import { table } from '../../shared/tables/table.ts';
import { type Column, prefixedWith } from '../../shared/tables/table-column.ts';
import { ABNORMAL_WEIGHT } from '../../shared/tables/table-rows.ts';
import {
  commonHostNote,
  compressionColumn,
  hostsHint,
  nameAndHostColumns,
  sectionWithoutTraffic,
  type TrafficTableRow,
  type TrafficView,
  trafficRows,
} from '../traffic/traffic-rows.ts';
import { writeFootnotes } from './write-footnotes.ts';

/** What each producer sent to each topic, and what became of those records. A row sums the traffic of its `instances`. */
export function writeSection(facts: ScopeFacts, title: string, view: TrafficView): Section {
  const traffic = view.traffic.filter(({ role }) => role === 'producer');
  if (traffic.length === 0) return sectionWithoutTraffic(facts, title, 'writes', view);

  const rows = trafficRows(facts, traffic, view);
  const columns: (Column<TrafficTableRow> | false)[] = [
    ...nameAndHostColumns(view, rows),
    { heading: 'acks', of: acksCell, titleNoteIfAllEqual: (acks) => message`acks=${acks}` },
    quantityColumn(facts, 'sent', (row) => totalSent(facts, row, 'records')),
    ...outcomeColumns(facts),
    quantityColumn(facts, 'bytes sent', (row) => totalSent(facts, row, 'bytes'), sizeCell),
    { heading: 'largest batch', of: (row) => largestBatchCell(facts, row), isNumber: true, omitIfNarrow: true },
    view.about === 'topic' && {
      heading: 'idempotent',
      of: (row) => idempotenceCell(facts, row),
      omitIfNarrow: true,
      titleNoteIfAllEqual: prefixedWith('idempotent:'),
    },
    compressionColumn,
  ];

  return table(facts, title, rows, columns, {
    note: say.joined('; ', commonHostNote(view, rows), literal('counts of records, including retries')),
    weightOf: ({ bytes, recordsRefused }) => bytes + (recordsRefused > 0 ? ABNORMAL_WEIGHT : 0),
    footnotes: [hostsHint(facts, view, rows), ...writeFootnotes(facts, traffic, view)],
  });
}

/** The counters of a client for each of its partitions. */
function sentByClient(facts: ScopeFacts, clientTraffic: ClientTopicTraffic): ScopeFacts['sent'] {
  return sentByClientTopic(facts).get(clientTopicKey(clientTraffic)) ?? [];
}

function sentInRow(facts: ScopeFacts, { instances }: TrafficTableRow): ScopeFacts['sent'] {
  return instances.flatMap((each) => sentByClient(facts, each));
}

function acksCell({ acks }: TrafficTableRow): Message | null {
  if (acks === null) return null;
  return message`${acks === -1 ? 'all' : acks}`;
}

function totalSent(facts: ScopeFacts, row: TrafficTableRow, counter: 'records' | 'acknowledged' | 'bytes'): Quantity | null {
  const partitionCounters = sentInRow(facts, row);
  const total = sumOf(partitionCounters, (each) => each[counter]);

  const isUndercounted = row.instances.some((each) => sentByClient(facts, each).length === 0 || facts.isUndercounted(each));
  const lacksAcknowledgements = counter === 'acknowledged' && partitionCounters.some(lacksResponses);
  return countOrLowerBound(total, isUndercounted || lacksAcknowledgements);
}

function outcomeColumns(facts: ScopeFacts): Column<TrafficTableRow>[] {
  const unconfirmedOf = (row: TrafficTableRow) => sentInRow(facts, row).flatMap(({ unconfirmed }) => unconfirmed ?? []);
  // A request is "overdue" if it has been in flight for so long that its client may time out. Later requests are queued behind it, so all
  // records in flight are overdue if the oldest request is. They are counted as unanswered instead of in flight.
  const overdueRecords = ({ oldestInFlight, inFlight }: UnconfirmedRecords) =>
    oldestInFlight && isPastTimeout(facts.model, oldestInFlight) ? inFlight : 0;

  return [
    quantityColumn(facts, 'acknowledged', (row) => (row.acks === 0 ? null : totalSent(facts, row, 'acknowledged'))),
    // `recordsRefused` counts only the records whose last attempt was refused, so the other refused attempts were retried.
    { heading: 'refused, then retried', of: (row) => row.recordsInRefusedAttempts - row.recordsRefused, omitIfAllZero: true },
    { heading: 'refused', of: ({ recordsRefused }) => recordsRefused, omitIfAllZero: true },
    {
      heading: 'timed out or unanswered',
      of: (row) => sumOf(unconfirmedOf(row), (each) => each.timedOut + overdueRecords(each)),
      omitIfAllZero: true,
    },
    {
      heading: 'in flight',
      of: (row) => sumOf(unconfirmedOf(row), (each) => each.inFlight - overdueRecords(each)),
      omitIfAllZero: true,
      omitIfNarrow: true,
    },
    { heading: 'response not found', of: (row) => sumOf(unconfirmedOf(row), (each) => each.notCaptured), omitIfAllZero: true },
    { heading: 'aborted', of: ({ recordsAborted }) => recordsAborted ?? 0, omitIfAllZero: true },
  ];
}

/** In binary units, like max.message.bytes and the findings about it. */
function largestBatchCell(facts: ScopeFacts, row: TrafficTableRow): Message | null {
  const bytes = maxOf(sentInRow(facts, row), (sent) => sent.largestBatchBytes);
  return bytes > 0 ? say.bytes(bytes) : null;
}

function idempotenceCell({ model }: ScopeFacts, { instances }: TrafficTableRow): Message | null {
  const values = instances.flatMap(({ request }) => model.profiles.of(request.client)?.settings.get('enable.idempotence') ?? []);
  if (values.length === 0) return null;
  return literal(unique(values, (value) => (value === 'true' ? 'yes' : 'no')).join(' or '));
}
