// Finds the transactions that stayed open for too long, from the requests of their producers alone. A long transaction by itself is no
// fault: a stream processor keeps one open until its next checkpoint, even if it has nothing more to write.

import { groupBy } from '../../../base/collections.ts';
import type { Instant } from '../../../contract/time.ts';
import { elapsed } from '../../../request/instants.ts';
import { type PartitionWriter, topicsWrittenBy } from '../../entities/producers/producers.ts';
import { topicAt } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Transaction } from '../../model/producers/transactions/transaction.ts';
import { capturedUntil } from '../capture/captured-spans.ts';
import { wouldShowTraffic } from '../capture/coverage.ts';
import { STALL_FACTOR } from '../consumers/commit-rhythm.ts';
import { epochSeconds } from '../statistics/intervals.ts';
import { isFarPastPace, paceAround, type TransactionPace } from './transaction-pace.ts';

/** This allows twice the 60 s at which Connect commits. */
export const CHECKPOINT_MILLIS = 120_000;
/** The default `transaction.max.timeout.ms`. */
export const MAX_TRANSACTION_MILLIS = 900_000;
/** Without a consumer that is seen to wait, a shorter transaction isn't worth a finding. This is a heuristic. */
const MIN_OVERDUE_MILLIS = 30_000;

export interface LongTransaction {
  readonly transaction: Transaction;
  /** Its end, or else that of the capture. */
  readonly until: Instant;
  readonly openMillis: number;
  /** The longest time in which the capture shows nothing added to it. */
  readonly silentMillis: number;
  readonly pace: TransactionPace | null;
}

/** The latest transactions of each transactional.id, and its longest one. They may be of several clusters. */
export const transactionsById = memoized((model) =>
  groupBy(model.transactions.keptAndLongest(), ({ producer }) => producer.transactionalId),
);

/** The writer's transaction whose first record in the writer's partition has this offset. */
export function transactionAt(model: Model, { transactionalId, partition }: PartitionWriter, offset: number): Transaction | undefined {
  const beganThere = ({ writes }: Transaction) =>
    writes
      .entries()
      .some(
        ([log, [write]]) => write?.firstOffset === offset && topicAt(model, log.nameOrId, log.server).partition(log.index) === partition,
      );
  return transactionsById(model).get(transactionalId)?.find(beganThere);
}

/** The transactions with records that their producers did not end in their usual time. `timeoutsOf` has those that were seen to time out. */
export function overdueTransactions(model: Model): LongTransaction[] {
  return model.transactions
    .keptAndLongest()
    .filter((transaction) => transaction.hasRecords && !transaction.isTimedOut && isEndVisible(transaction))
    .flatMap((transaction) => asLongTransaction(model, transaction) ?? [])
    .filter((each) => !isUsual(model, each) && each.openMillis > dueMillis(each));
}

/** Whether the capture shows the end of a transaction, or would show it. */
function isEndVisible({ hasGap, endedAt, areEndsCaptured, endedBy, isEndFirstSeenInMarker }: Transaction): boolean {
  if (hasGap) return false;
  return endedAt === null ? areEndsCaptured : endedBy !== null || isEndFirstSeenInMarker;
}

function asLongTransaction(model: Model, transaction: Transaction): LongTransaction | null {
  const { producer, request, lastRequest, endedAt, longestPauseMillis } = transaction;
  const until = endedAt ?? capturedUntil(model, lastRequest.server);
  const openMillis = elapsed(request.sentAt, until);
  const isLong = until !== null && openMillis >= MIN_OVERDUE_MILLIS;
  if (!isLong || !wouldShowTraffic(model, lastRequest, request.sentAt, until)) return null;

  const [topic] = topicsWrittenBy(model, transaction);
  const period = { from: epochSeconds(request.sentAt), to: epochSeconds(until) };
  const pace = paceAround(model, { transactionalId: producer.transactionalId, topic, transaction }, period);
  return { transaction, until, openMillis, silentMillis: Math.max(longestPauseMillis, elapsed(lastRequest.answeredAt, until)), pace };
}

/** Whether the producer took about as long for an earlier transaction or, if the capture has none, for a later one. */
function isUsual(model: Model, { transaction, openMillis, pace }: LongTransaction): boolean {
  if (pace !== null) return openMillis <= STALL_FACTOR * pace.longestMillis;

  const ofSameId = transactionsById(model).get(transaction.producer.transactionalId) ?? [];
  return ofSameId.some((other) => other !== transaction && other.period !== null && openMillis <= STALL_FACTOR * other.lengthMillis);
}

/** A producer that keeps writing may have any checkpoint interval, unless the capture shows it. */
function dueMillis({ transaction, openMillis, silentMillis, pace }: LongTransaction): number {
  // A capture at the coordinator may have none of the writes.
  const isMostlySilent = transaction.writes.size > 0 && silentMillis > openMillis / 2;
  if (isFarPastPace(openMillis, pace)) return isMostlySilent ? MIN_OVERDUE_MILLIS : CHECKPOINT_MILLIS;
  return isMostlySilent ? CHECKPOINT_MILLIS : MAX_TRANSACTION_MILLIS;
}
