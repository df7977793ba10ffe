import { sumOf } from '../../../../base/collections.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { duplicatesOf } from '../../../entities/producers/duplicates.ts';
import { topicsWrittenBy } from '../../../entities/producers/producers.ts';
import { type Flow, flowKey } from '../../../entities/topics/topics.ts';
import type { Sentences } from '../../../findings/rule.ts';
import * as say from '../../../names/say.ts';
import { indexedLookup, sentByFlow } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { FlowView } from '../traffic/flow-rows.ts';

type Duplicates = ReturnType<typeof duplicatesOf>[number];

/** The notes on duplicates and transactions below a table of producers. A flow is one client's traffic in one topic. */
export function writeFootnotes(facts: ScopeFacts, flows: readonly Flow[], view: FlowView): Sentences {
  const duplicates = duplicatesInFlows(facts, flows.map(flowKey)).filter(({ retry }) => facts.scope.isInWindow(retry.request.sentAt));
  // A client's own page has its transactions in its profile.
  const showsTransactions = view.about === 'topic' || view.about === 'group';

  return [
    ...duplicates.map(duplicateSentence),
    ...flows.flatMap((flow) => [...deduplicationSentences(facts, flow), showsTransactions && transactionSentence(facts, flow)]),
  ];
}

const duplicatesInFlows = indexedLookup(
  ({ model }) => duplicatesOf(model),
  ({ retry }) => [flowKey(retry)],
);

function duplicateSentence({ extraCopies, distinctRecords, isProven, original, retry }: Duplicates): Message {
  const howOften = extraCopies > distinctRecords ? 'more than once' : 'twice';
  const outcome = isProven
    ? message`the first such batch was acknowledged at offsets ${original.baseOffset} and ${retry.baseOffset}`
    : literal('one of the copies got no acknowledgement');
  return message`${say.client(retry.request.client)} sent ${say.pluralize(distinctRecords, 'record')} ${howOften}; ${outcome}`;
}

/** A broker takes a batch with a known sequence number for a retry, and acknowledges it without appending it. */
function deduplicationSentences(facts: ScopeFacts, flow: Flow): Sentences {
  const deduplicatedRecords = flow.recordsDeduplicated;
  if (deduplicatedRecords === 0) return [];

  const who = say.client(flow.request.client);
  const newRecords = newRecordsTakenForRetries(facts, flow);
  return [
    message`${say.pluralize(deduplicatedRecords, 'record')} of ${who} got the offset of an earlier acknowledged batch, so the broker did not append ${deduplicatedRecords > 1 ? 'them' : 'it'}`,
    newRecords > 0 &&
      message`${newRecords === deduplicatedRecords ? 'all' : say.number(newRecords)} of those were new records, but had the sequence number of that earlier batch`,
  ];
}

/** How many of the deduplicated records had the sequence number of an earlier batch, but other contents. */
function newRecordsTakenForRetries(facts: ScopeFacts, flow: Flow): number {
  const sentToPartitions = sentByFlow(facts).get(flowKey(flow)) ?? [];
  const recordsWithUsedSequence = sumOf(sentToPartitions, (each) => each.withUsedSequence);
  // The two numbers are counted separately, so the part could otherwise exceed the total.
  return Math.min(recordsWithUsedSequence, flow.recordsDeduplicated);
}

function transactionSentence(facts: ScopeFacts, { request, topic, transactionsCommitted, transactionsAborted }: Flow): Message | null {
  const { model } = facts;
  const openTransactions = model.transactions.openOf(request.client).filter((each) => facts.isBeforeWindowEnd(each.request.sentAt));
  const hasOpen = openTransactions.some((each) => topicsWrittenBy(model, each).includes(topic));
  if (transactionsCommitted + transactionsAborted === 0 && !hasOpen) return null;

  const outcomes = message`${transactionsCommitted} committed, ${transactionsAborted} aborted`;
  return message`transactions of ${say.client(request.client)} in ${say.topic(topic)}: ${outcomes}${hasOpen ? '; it had one open at the end' : ''}`;
}
