import { maxOf, sumOf, unique } from '../../../base/collections.ts';
import type { Section } from '../../../wording/description.ts';
import { literal, type Message, message } from '../../../wording/message.ts';
import { duplicatesOf, topicsWrittenBy } from '../../entities/producers.ts';
import type { Flow } from '../../entities/topics.ts';
import type { Sentences } from '../../findings/rule.ts';
import { isOverdue } from '../../inference/brokers/waits.ts';
import { lacksResponses, type UnconfirmedRecords } from '../../model/details/partitions.ts';
import * as say from '../../wording/say.ts';
import { flowKey } from '../flow-totals.ts';
import { sizeCell } from '../shared/cells.ts';
import { indexedLookup, sentByFlow } from '../shared/lookups.ts';
import { countOrLowerBound, type Quantity, quantityColumn } from '../shared/quantity.ts';
import type { ScopeFacts } from '../shared/scope-facts.ts';
import { ABNORMAL_WEIGHT, type Column, prefixedWith, table } from '../shared/table.ts';
import {
  commonHostNote,
  compressionColumn,
  type FlowTableRow,
  type FlowView,
  flowRows,
  hostsHint,
  nameAndHostColumns,
  sectionWithoutFlows,
} from './flow-rows.ts';

/**
 * What each producer sent to each topic, and what became of those records. A flow is one client's traffic in one topic, and a row sums the
 * flows in its `instances`.
 */
export function writeSection(facts: ScopeFacts, title: string, view: FlowView): Section {
  const flows = view.flows.filter(({ role }) => role === 'producer');
  if (flows.length === 0) return sectionWithoutFlows(facts, title, 'writes', view);

  const rows = flowRows(facts, flows, view);
  const columns: (Column<FlowTableRow> | false)[] = [
    ...nameAndHostColumns(view, rows),
    { heading: 'acks', of: acksCell, noteIfSame: (acks) => message`acks=${acks}` },
    quantityColumn(facts, 'sent', (row) => totalSent(facts, row, 'records')),
    ...outcomeColumns(facts),
    quantityColumn(facts, 'bytes sent', (row) => totalSent(facts, row, 'bytes'), sizeCell),
    { heading: 'largest batch', of: (row) => largestBatchCell(facts, row), isNumber: true, isExtra: true },
    view.about === 'topic' && {
      heading: 'idempotent',
      of: (row) => idempotenceCell(facts, row),
      isExtra: true,
      noteIfSame: prefixedWith('idempotent:'),
    },
    compressionColumn,
  ];

  const duplicates = duplicatesInFlows(facts, flows.map(flowKey)).filter(({ retry }) => facts.scope.isInWindow(retry.request.sentAt));
  // A client's own page has its transactions in its profile.
  const showsTransactions = view.about === 'topic' || view.about === 'group';

  return table(facts, title, rows, columns, {
    note: say.joined('; ', commonHostNote(view, rows), literal('counts of records, including retries')),
    weightOf: ({ bytes, recordsRefused }) => bytes + (recordsRefused > 0 ? ABNORMAL_WEIGHT : 0),
    footnotes: [
      hostsHint(view, rows),
      ...duplicates.map(duplicateSentence),
      ...flows.flatMap((flow) => [...deduplicationSentences(facts, flow), showsTransactions && transactionSentence(facts, flow)]),
    ],
  });
}

/** The counters of a flow for each of its partitions. */
function sentInFlow(facts: ScopeFacts, flow: Flow): ScopeFacts['sent'] {
  return sentByFlow(facts).get(flowKey(flow)) ?? [];
}

function sentInRow(facts: ScopeFacts, { instances }: FlowTableRow): ScopeFacts['sent'] {
  return instances.flatMap((flow) => sentInFlow(facts, flow));
}

function acksCell({ acks }: FlowTableRow): Message | null {
  if (acks === null) return null;
  return message`${acks === -1 ? 'all' : acks}`;
}

function totalSent(facts: ScopeFacts, row: FlowTableRow, counter: 'records' | 'acknowledged' | 'bytes'): Quantity | null {
  const partitionCounters = sentInRow(facts, row);
  const total = sumOf(partitionCounters, (each) => each[counter]);

  const isUndercounted = row.instances.some((flow) => sentInFlow(facts, flow).length === 0 || facts.isUndercounted(flow));
  const lacksAcknowledgements = counter === 'acknowledged' && partitionCounters.some(lacksResponses);
  return countOrLowerBound(total, isUndercounted || lacksAcknowledgements);
}

function outcomeColumns(facts: ScopeFacts): Column<FlowTableRow>[] {
  const unconfirmedOf = (row: FlowTableRow) => sentInRow(facts, row).flatMap(({ unconfirmed }) => unconfirmed ?? []);
  // A request is "overdue" if it has been in flight for so long that its client may time out. Later requests are queued behind it, so all
  // records in flight are overdue if the oldest request is. They are counted as unanswered instead of in flight.
  const overdueRecords = ({ oldestInFlight, inFlight }: UnconfirmedRecords) =>
    oldestInFlight && isOverdue(facts.model, oldestInFlight) ? inFlight : 0;

  return [
    quantityColumn(facts, 'acknowledged', (row) => (row.acks === 0 ? null : totalSent(facts, row, 'acknowledged'))),
    // `recordsRefused` counts only the records whose last attempt was refused, so the other refused attempts were retried.
    { heading: 'refused, then retried', of: (flow) => flow.recordsInRefusedAttempts - flow.recordsRefused, omitIfAllZero: true },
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
      isExtra: true,
    },
    { heading: 'response not captured', of: (row) => sumOf(unconfirmedOf(row), (each) => each.notCaptured), omitIfAllZero: true },
    { heading: 'aborted', of: ({ recordsAborted }) => recordsAborted ?? 0, omitIfAllZero: true },
  ];
}

/** In binary units, like max.message.bytes and the findings about it. */
function largestBatchCell(facts: ScopeFacts, row: FlowTableRow): Message | null {
  const bytes = maxOf(sentInRow(facts, row), (sent) => sent.largestBatchBytes);
  return bytes > 0 ? say.bytes(bytes) : null;
}

function idempotenceCell({ model }: ScopeFacts, { instances }: FlowTableRow): Message | null {
  const values = instances.flatMap(({ request }) => model.profiles.of(request.client)?.settings.get('enable.idempotence') ?? []);
  if (values.length === 0) return null;
  return literal(unique(values, (value) => (value === 'true' ? 'yes' : 'no')).join(' or '));
}

const duplicatesInFlows = indexedLookup(
  ({ model }) => duplicatesOf(model),
  ({ retry }) => [flowKey(retry)],
);

function duplicateSentence({ records, distinctRecords, isProven, original, retry }: ReturnType<typeof duplicatesOf>[number]): Message {
  const outcome = isProven
    ? message`the first such batch was acknowledged at offsets ${original.baseOffset} and ${retry.baseOffset}`
    : literal('one of the copies got no acknowledgement');
  return message`${say.client(retry.request.client)} sent ${say.pluralize(distinctRecords, 'record')} ${distinctRecords < records ? 'more than once' : 'twice'}; ${outcome}`;
}

/** A broker takes a batch with a known sequence number for a retry, and acknowledges it without appending it. */
function deduplicationSentences(facts: ScopeFacts, flow: Flow): Sentences {
  const deduplicatedRecords = flow.recordsDeduplicated;
  if (deduplicatedRecords === 0) return [];

  const who = say.client(flow.request.client);
  // A real retry repeats the contents of the earlier batch. These records had the same sequence number but other contents, so the broker
  // dropped new data. They are counted separately, and the minimum keeps "3 of those" from exceeding the total that it refers to.
  const recordsWithUsedSequence = sumOf(sentInFlow(facts, flow), (each) => each.withUsedSequence);
  const newRecords = Math.min(deduplicatedRecords, recordsWithUsedSequence);
  return [
    message`${say.pluralize(deduplicatedRecords, 'record')} of ${who} got the offset of an earlier acknowledged batch, so the broker did not append ${deduplicatedRecords > 1 ? 'them' : 'it'}`,
    newRecords > 0 &&
      message`${newRecords === deduplicatedRecords ? 'all' : say.number(newRecords)} of those were new records, but had the sequence number of that earlier batch`,
  ];
}

function transactionSentence(facts: ScopeFacts, { request, topic, transactionsCommitted, transactionsAborted }: Flow): Message | null {
  const { model } = facts;
  const openTransactions = model.transactions.openOf(request.client).filter((each) => facts.hasHappened(each.request.sentAt));
  const hasOpen = openTransactions.some((each) => topicsWrittenBy(model, each).includes(topic));
  if (transactionsCommitted + transactionsAborted === 0 && !hasOpen) return null;

  const outcomes = message`${transactionsCommitted} committed, ${transactionsAborted} aborted`;
  return message`transactions of ${say.client(request.client)} in ${say.topic(topic)}: ${outcomes}${hasOpen ? '; it had one open at the end' : ''}`;
}
