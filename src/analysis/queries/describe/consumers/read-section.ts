import { sumOf, unique } from '../../../../base/collections.ts';
import type { Section } from '../../../../wording/description.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { totalDeliveries } from '../../../entities/consumers/shares.ts';
import { type ClientTopicTraffic, clientTopicKey, type Partition } from '../../../entities/topics/topics.ts';
import { partialConsumersOf } from '../../../inference/consumers/partial-consumers.ts';
import { countRereadRecords } from '../../../inference/consumers/reread-records.ts';
import * as say from '../../../names/say.ts';
import { deliveriesByClientTopic } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import { listOf, name, numberRanges, type ShortenableList, sizeCell } from '../../shared/tables/cells.ts';
import { quantityColumn } from '../../shared/tables/quantity.ts';
import { table } from '../../shared/tables/table.ts';
import { type Column, prefixedWith } from '../../shared/tables/table-column.ts';
import { volumeOf } from '../../shared/traffic/traffic-counts.ts';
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
import { beginningText, discardedRecordsOf, type PartitionRead, partitionReadsOf } from './partition-reads.ts';

/** What each consumer read from each topic. A row sums the traffic of its `instances`. */
export function readSection(facts: ScopeFacts, title: string, view: TrafficView): Section {
  const traffic = view.traffic.filter(({ role }) => role === 'consumer');
  if (traffic.length === 0) return sectionWithoutTraffic(facts, title, 'reads', view);

  const rows = trafficRows(facts, traffic, view);
  const isOfGroup = view.about === 'group';
  const volume = (row: TrafficTableRow, unit: 'records' | 'bytes') => volumeOf(facts, row.instances, 'consumer', unit, isOfGroup);
  const hasAborts = traffic.some(({ recordsAborted }) => recordsAborted);

  const columns: (Column<TrafficTableRow> | false)[] = [
    ...nameAndHostColumns(view, rows),
    !isOfGroup && { heading: 'group', of: (row) => groupsCell(facts, row), titleNoteIfAllEqual: prefixedWith('group') },
    view.about === 'topic' && {
      heading: 'began reading',
      of: (row) => beginningText(readsOf(facts, row).flatMap(({ began }) => began ?? [])),
      titleNoteIfAllEqual: prefixedWith('all began reading'),
    },
    quantityColumn(facts, 'records', (row) => volume(row, 'records')),
    { heading: 'of which discarded', of: (row) => discardedRecords(facts, row), omitIfAllZero: true },
    { heading: 'of which read again', of: (row) => rereadRecords(facts, row), omitIfAllZero: true },
    // A broker names aborted transactions only to a consumer with read_committed.
    hasAborts && { heading: 'of which aborted', of: ({ recordsAborted }) => recordsAborted ?? literal('unknown') },
    { heading: 'accepted', of: (row) => shareTotalsOf(facts, row)?.accepted ?? null },
    { heading: 'released', of: (row) => shareTotalsOf(facts, row)?.released ?? null },
    { heading: 'rejected', of: (row) => shareTotalsOf(facts, row)?.rejected ?? null },
    { ...quantityColumn(facts, 'bytes', (row: TrafficTableRow) => volume(row, 'bytes'), sizeCell), omitIfNarrow: true },
    compressionColumn,
  ];

  return table(facts, title, rows, columns, {
    note: commonHostNote(view, rows),
    weightOf: ({ bytes }) => bytes,
    footnotes: [
      hostsHint(facts, view, rows),
      rows.some((row) => discardedRecords(facts, row) > 0) &&
        literal('a broker sends whole batches, so a client discards the records before the offset that it asked for'),
      severalGroupsSentence(facts, traffic),
      ...traffic.map((each) => partialConsumerSentence(facts, each)),
    ],
  });
}

function groupsCell(facts: ScopeFacts, { instances }: TrafficTableRow): ShortenableList | null {
  const groups = instances.flatMap((each) => facts.groupsOf(each));
  return listOf(groups.map(({ id }) => name('group', id)));
}

function readsOf(facts: ScopeFacts, { instances }: TrafficTableRow): PartitionRead[] {
  return instances.flatMap((each) => partitionReadsOf(facts, each));
}

function discardedRecords(facts: ScopeFacts, { instances }: TrafficTableRow): number {
  return sumOf(instances, (each) => discardedRecordsOf(facts, each));
}

function rereadRecords(facts: ScopeFacts, row: TrafficTableRow): number {
  const shareTotals = shareTotalsOf(facts, row);
  if (shareTotals !== null) return shareTotals.deliveredAgain;

  // The count covers the whole capture.
  if (facts.scope.filter !== null) return 0;
  return countRereadRecords(facts.model, row.instances)?.minRecords ?? 0;
}

/** What share consumers (KIP-932) did with the records that they acquired; null for other consumers. */
function shareTotalsOf(facts: ScopeFacts, { instances }: TrafficTableRow) {
  const deliveries = instances.flatMap((each) => deliveriesByClientTopic(facts).get(clientTopicKey(each)) ?? []);
  return deliveries.length > 0 ? totalDeliveries(deliveries) : null;
}

function severalGroupsSentence(facts: ScopeFacts, traffic: readonly ClientTopicTraffic[]): Message | null {
  const ambiguousTraffic = traffic.filter((each) => facts.groupsOf(each).length > 1);
  if (ambiguousTraffic.length === 0) return null;

  const clients = unique(ambiguousTraffic, ({ request }) => request.client);
  return message`a Fetch names no group, so the counts of ${say.clients(clients)} are of several groups together`;
}

/** Says that a client fetches only some partitions of a topic. This is judged on the whole capture, so a filtered page leaves it out. */
function partialConsumerSentence({ model, scope }: ScopeFacts, { request: { client }, topic }: ClientTopicTraffic): Message | undefined {
  const consumer = scope.filter === null ? partialConsumersOf(model, topic).get(client) : undefined;
  if (consumer === undefined) return undefined;

  const indexesText = (partitions: readonly Partition[]) =>
    message`${say.plural(partitions.length, 'partition')} ${numberRanges(partitions.map(({ index }) => index))}`;
  const reads = message`${say.clientOnHost(client)} fetches ${indexesText(consumer.fetched)} of ${say.topic(topic)}`;
  return message`${reads}, which has ${say.pluralize(topic.partitionCount ?? 0, 'partition')}, but not ${indexesText(consumer.omitted)}`;
}
