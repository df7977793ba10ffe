import { sumOf } from '../../../../base/collections.ts';
import { literal, type Message, message } from '../../../../wording/message.ts';
import { duplicatesOf } from '../../../entities/producers/duplicates.ts';
import { topicsWrittenBy } from '../../../entities/producers/producers.ts';
import { type ClientTopicTraffic, clientTopicKey } from '../../../entities/topics/topics.ts';
import type { Sentences } from '../../../findings/rule.ts';
import * as say from '../../../names/say.ts';
import { indexedLookup, sentByClientTopic } from '../../shared/lookups.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';
import type { TrafficView } from '../traffic/traffic-rows.ts';

type Duplicates = ReturnType<typeof duplicatesOf>[number];

/** The notes on duplicates and transactions below a table of producers. */
export function writeFootnotes(facts: ScopeFacts, traffic: readonly ClientTopicTraffic[], view: TrafficView): Sentences {
  const duplicates = duplicatesInTraffic(facts, traffic.map(clientTopicKey)).filter(({ retry }) =>
    facts.scope.isInWindow(retry.request.sentAt),
  );
  // A client's own page has its transactions in its profile.
  const showsTransactions = view.about === 'topic' || view.about === 'group';

  return [
    ...duplicates.map(duplicateSentence),
    ...traffic.flatMap((each) => [...deduplicationSentences(facts, each), showsTransactions && transactionSentence(facts, each)]),
  ];
}

const duplicatesInTraffic = indexedLookup(
  ({ model }) => duplicatesOf(model),
  ({ retry }) => [clientTopicKey(retry)],
);

function duplicateSentence({ extraCopies, distinctRecords, isProven, original, retry }: Duplicates): Message {
  const howOften = extraCopies > distinctRecords ? 'more than once' : 'twice';
  const outcome = isProven
    ? message`the first such batch was acknowledged at offsets ${original.baseOffset} and ${retry.baseOffset}`
    : literal('one of the copies got no acknowledgement');
  return message`${say.client(retry.request.client)} sent ${say.pluralize(distinctRecords, 'record')} ${howOften}; ${outcome}`;
}

/** A broker takes a batch with a known sequence number for a retry, and acknowledges it without appending it. */
function deduplicationSentences(facts: ScopeFacts, clientTraffic: ClientTopicTraffic): Sentences {
  const deduplicatedRecords = clientTraffic.recordsDeduplicated;
  if (deduplicatedRecords === 0) return [];

  const who = say.client(clientTraffic.request.client);
  const newRecords = newRecordsTakenForRetries(facts, clientTraffic);
  return [
    message`${say.pluralize(deduplicatedRecords, 'record')} of ${who} got the offset of an earlier acknowledged batch, so the broker did not append ${deduplicatedRecords > 1 ? 'them' : 'it'}`,
    newRecords > 0 &&
      message`${newRecords === deduplicatedRecords ? 'all' : say.number(newRecords)} of those were new records, but had the sequence number of that earlier batch`,
  ];
}

/** How many of the deduplicated records had the sequence number of an earlier batch, but other contents. */
function newRecordsTakenForRetries(facts: ScopeFacts, clientTraffic: ClientTopicTraffic): number {
  const sentToPartitions = sentByClientTopic(facts).get(clientTopicKey(clientTraffic)) ?? [];
  const recordsWithUsedSequence = sumOf(sentToPartitions, (each) => each.withUsedSequence);
  // The two numbers are counted separately, so the part could otherwise exceed the total.
  return Math.min(recordsWithUsedSequence, clientTraffic.recordsDeduplicated);
}

function transactionSentence(
  facts: ScopeFacts,
  { request, topic, transactionsCommitted, transactionsAborted }: ClientTopicTraffic,
): Message | null {
  const { model } = facts;
  const openTransactions = model.transactions.openOf(request.client).filter((each) => facts.isBeforeWindowEnd(each.request.sentAt));
  const hasOpen = openTransactions.some((each) => topicsWrittenBy(model, each).includes(topic));
  if (transactionsCommitted + transactionsAborted === 0 && !hasOpen) return null;

  const outcomes = message`${transactionsCommitted} committed, ${transactionsAborted} aborted`;
  return message`transactions of ${say.client(request.client)} in ${say.topic(topic)}: ${outcomes}${hasOpen ? '; it had one open at the end' : ''}`;
}
