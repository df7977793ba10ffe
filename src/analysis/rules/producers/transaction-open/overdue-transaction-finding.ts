import { unique } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../wording/message.ts';
import { partitionsWrittenBy } from '../../../entities/producers/producers.ts';
import type { Partition } from '../../../entities/topics/topics.ts';
import { type Finding, resourceFields, senderFields } from '../../../findings/rule.ts';
import type { LongTransaction } from '../../../inference/producers/long-transactions.ts';
import type { Model } from '../../../model/model.ts';
import { LONG_MILLIS, type Transaction } from '../../../model/producers/transactions/transaction.ts';
import * as say from '../../../names/say.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import { describeProducers, RESTART_PRODUCER } from './open-transaction-advice.ts';
import { paceSentence } from './open-transaction-finding.ts';

// The finding about a transaction that only its producer shows. No consumer is seen to wait for it, so it is a possible problem.

export function findingOfOverdueTransaction(model: Model, overdue: LongTransaction): Finding {
  const { transaction, until, openMillis, pace } = overdue;
  const { client, request, lastRequest, endedAt } = transaction;
  const partitions = partitionsWrittenBy(model, transaction);
  const topics = unique(partitions, ({ topic }) => topic);
  const [topic] = topics;

  const isOpen = endedAt === null;
  const didNotEnd = isOpen ? 'has not committed or aborted its transaction' : 'did not commit or abort a transaction';
  const isIntervalKnown = pace !== null && pace.intervalMillis !== null;
  const otherDoubt = isIntervalKnown ? '' : ', or whether the producer just commits that rarely';
  // In transactions v2, a request may be from a broker that added a partition on the producer's behalf.
  const sender = lastRequest.client === client ? senderFields(lastRequest) : null;

  return {
    title: message`${say.client(client)} ${didNotEnd} for ${say.duration(openMillis)}`,
    seen: [writesSentence(overdue, partitions), pace && paceSentence(pace)],
    impact: message`until a transaction ends or times out, consumers with read_committed get no later records from its partitions`,
    outcome: outcomeSentence(overdue),
    doubt: message`the capture does not show whether a consumer with read_committed ${isOpen ? 'waits' : 'waited'} for it${otherDoubt}`,
    actionInDoubt: adviceFor(transaction, partitions),
    about: { clients: [client], topics },
    variant: 'at the producer',
    count: 1,
    first: request.sentAt,
    last: until,
    ...sender,
    ...(topic && resourceFields(topic)),
    evidence: { view: 'trace', clients: [client] },
    affectedThrough: [client],
  };
}

function writesSentence({ transaction, silentMillis }: LongTransaction, partitions: readonly Partition[]): Message {
  const name = message`transaction ${say.quoted(transaction.producer.transactionalId)}`;
  if (partitions.length === 0) return message`partitions were added to ${name}, but the capture lacks its writes`;

  const wrote = message`${name} wrote to ${say.partitions(partitions)}`;
  return silentMillis < LONG_MILLIS
    ? wrote
    : message`${wrote}, and the capture shows nothing added to it for ${say.duration(silentMillis)}`;
}

function outcomeSentence({ transaction, openMillis }: LongTransaction): Message | null {
  const { endedAt, outcome, timeoutMillis } = transaction;
  if (endedAt !== null) return outcome === null ? message`the transaction then ended` : message`the transaction was then ${outcome}`;

  if (timeoutMillis === null || openMillis <= timeoutMillis) return null;
  return message`its ${say.configKey('transaction.timeout.ms')} of ${say.duration(timeoutMillis)} has passed, so the coordinator has probably aborted it`;
}

function adviceFor({ client, endedAt }: Transaction, [partition]: readonly Partition[]): Message {
  if (endedAt !== null)
    return message`to find out, check whether consumers read its topics with read_committed. If so, look in the log of ${say.client(client)} for the reason of the delay`;

  return joinSentences(
    message`to find out, compare this time with the producer's commit or checkpoint interval`,
    partition && message`if that has passed, check with ${describeProducers(partition)} whether the transaction is still open`,
    message`check why ${say.client(client)} does not commit`,
    RESTART_PRODUCER,
  );
}
