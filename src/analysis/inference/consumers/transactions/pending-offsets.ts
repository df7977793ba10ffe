import { groupBy, maxOf, unique } from '../../../../base/collections.ts';
import { UNSTABLE_OFFSET_COMMIT } from '../../../../protocol/schema/error-codes.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import { mayBeOneCluster } from '../../../entities/brokers/brokers.ts';
import { type Failure, failuresOf } from '../../../entities/failures.ts';
import { topicAt } from '../../../entities/topics/topics.ts';
import type { Member } from '../../../model/groups/members.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { OffsetWait } from '../../../model/producers/transactions/pending-offsets.ts';
import { LONG_MILLIS, type Transaction } from '../../../model/producers/transactions/transaction.ts';
import type { BlockedConsumer } from './blocked-consumers.ts';

const waitsByClient = memoized((model) => groupBy(model.pendingOffsets.waits.values(), ({ firstRefusal }) => firstRefusal.client));

/** The transactions that stayed open the longest during UNSTABLE_OFFSET_COMMIT. None if the error went on long after they had ended. */
export function transactionsWithPendingOffsets(model: Model, { request, topic, first, last }: Failure): Transaction[] {
  const isDuringError = (wait: OffsetWait) =>
    topicAt(model, wait.topic, wait.firstRefusal.server) === topic &&
    !isAfter(wait.firstRefusal.answeredAt, last) &&
    !isAfter(first, wait.lastRefusal.answeredAt);
  const waits = waitsByClient(model).get(request.client)?.filter(isDuringError) ?? [];

  const errorMillis = elapsed(first, last);
  const openMillis = ({ lastRefusal }: OffsetWait) => Math.min(elapsed(first, lastRefusal.answeredAt), errorMillis);
  const longestMillis = maxOf(waits, openMillis);
  if (errorMillis - longestMillis >= LONG_MILLIS) return [];

  const longestWaits = waits.filter((wait) => openMillis(wait) === longestMillis);
  return unique(longestWaits, ({ transaction }) => transaction);
}

/** An UNSTABLE_OFFSET_COMMIT error, and a transaction that caused it. */
export interface PendingOffsetsFailure {
  readonly failure: Failure;
  readonly transaction: Transaction;
}

export const pendingOffsetsFailures = memoized((model): PendingOffsetsFailure[] => {
  const failures = failuresOf(model).filter(({ code }) => code === UNSTABLE_OFFSET_COMMIT);
  return failures.flatMap((failure) => transactionsWithPendingOffsets(model, failure).map((transaction) => ({ failure, transaction })));
});
const failuresByTransactionalId = memoized((model) =>
  groupBy(pendingOffsetsFailures(model), ({ transaction }) => transaction.producer.transactionalId),
);
const failuresByMemberId = memoized((model) => groupBy(pendingOffsetsFailures(model), ({ transaction }) => transaction.memberId));

/** The errors that are due to a transaction which has this member's offsets, and is still open. */
export function failuresDueToMember(model: Model, { id }: Member): PendingOffsetsFailure[] {
  return (failuresByMemberId(model).get(id) ?? []).filter(({ transaction }) => transaction.endedAt === null);
}

/** The UNSTABLE_OFFSET_COMMIT errors that are due to the transaction for which a consumer waits. */
export function failuresDueTo(model: Model, { atCoordinator: { transactionalId }, position, wait }: BlockedConsumer): Failure[] {
  if (transactionalId === null) return [];

  const isDuringWait = ({ request, first, last }: Failure) =>
    mayBeOneCluster(model, request.server, position.request.server) && !isAfter(first, wait.until.last) && !isAfter(wait.first, last);
  const causes = failuresByTransactionalId(model).get(transactionalId) ?? [];
  return causes.map(({ failure }) => failure).filter(isDuringWait);
}
