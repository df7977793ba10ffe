import { groupBy, groupByFields, type NonEmpty, unique } from '../../../base/collections.ts';
import { compareTimes, isAfter, isBefore } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Group } from '../../entities/groups/groups.ts';
import { groupCommittedBy } from '../../entities/producers/producers.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Transaction } from '../../model/producers/transactions/transaction.ts';
import { abortedErrors } from '../../model/producers/transactions/transaction-ends.ts';

/** The transactions of one client that timed out in one cluster, in order of time. */
export interface Timeouts {
  readonly client: Client;
  readonly transactions: NonEmpty<Transaction>;
  /** The groups whose offsets were aborted with them, so that these read the same records again. */
  readonly groups: readonly Group[];
}

export const timeoutsOf = memoized((model): Timeouts[] => {
  const timedOutTransactions = model.transactions.timedOut().sort((one, other) => compareTimes(one.request.sentAt, other.request.sentAt));
  const byClient = groupByFields(timedOutTransactions, ({ client, request }) => [client.serial, clusterIdOf(model, request.server)]);
  return byClient.map((transactions) => ({
    client: transactions[0].client,
    transactions,
    groups: [...new Set(transactions.flatMap((transaction) => groupCommittedBy(model, transaction) ?? []))],
  }));
});

export const groupsWithTimeouts = memoized((model): ReadonlySet<Group> => new Set(timeoutsOf(model).flatMap(({ groups }) => groups)));

/** A job that is restored from a checkpoint commits the transactions of its previous run, under another client id. */
const refusedByClient = memoized((model) => {
  const refused = timeoutsOf(model).flatMap((timeouts) =>
    timeouts.transactions.flatMap((transaction) => {
      const { client, refusals } = transaction;
      const senders = refusals ? new Set([client, refusals.firstRequest.client, refusals.lastRequest.client]) : [];
      return Array.from(senders, (sender) => ({ sender, transaction, timeouts }));
    }),
  );
  return groupBy(refused, ({ sender }) => sender);
});

/** The timeouts after which a client went on, and was refused. It was therefore too slow, and had not crashed. */
export function timeoutsOfSlowClient(model: Model, client: Client): Timeouts[] {
  return unique(refusedByClient(model).get(client) ?? [], ({ timeouts }) => timeouts);
}

/** The group of timed-out transactions that includes the one that caused this error, if any. */
export function timeoutsBehind(model: Model, failure: Failure): Timeouts | undefined {
  if (!abortedErrors.has(failure.code)) return undefined;

  const refused = refusedByClient(model).get(failure.request.client) ?? [];
  return refused.find(({ transaction }) => isAmongRefusals(failure, transaction))?.timeouts;
}

/** Whether a failed request is one of those that were refused after a transaction had timed out. */
function isAmongRefusals({ request, details }: Failure, { producer, refusals }: Transaction): boolean {
  if (refusals === null) return false;
  if (details.transactionalId !== null && details.transactionalId !== producer.transactionalId) return false;

  const isEarlier = isBefore(request.answeredAt, refusals.firstRequest.answeredAt);
  const isLater = isAfter(request.answeredAt, refusals.lastRequest.answeredAt);
  return !isEarlier && !isLater;
}
