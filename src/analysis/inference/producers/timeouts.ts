import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { compareTimes, isAfter, isBefore } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { clusterIdOf } from '../../entities/brokers/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Transaction } from '../../model/producers/transactions/transaction.ts';
import { abortedErrors } from '../../model/producers/transactions/transaction-ends.ts';

/** The transactions of one client that timed out in one cluster, in order of time. */
export interface Timeouts {
  readonly client: Client;
  readonly transactions: NonEmpty<Transaction>;
}

export const timeoutsOf = memoized((model): Timeouts[] => {
  const timedOutTransactions = model.transactions.timedOut().sort((one, other) => compareTimes(one.request.sentAt, other.request.sentAt));
  const groups = groupByFields(timedOutTransactions, ({ client, request }) => [client.serial, clusterIdOf(model, request.server)]);
  return groups.map((transactions) => ({ client: transactions[0].client, transactions }));
});

const byClient = memoized((model) => groupBy(timeoutsOf(model), ({ client }) => client));

/** The group of timed-out transactions that includes the one that caused this error, if any. */
export function timeoutsBehind(model: Model, failure: Failure): Timeouts | undefined {
  if (!abortedErrors.has(failure.code)) return undefined;

  const timeoutsOfClient = byClient(model).get(failure.request.client) ?? [];
  return timeoutsOfClient.find(({ transactions }) => transactions.some((transaction) => isAmongRefusals(failure, transaction)));
}

/** Whether a failed request is one of those that were refused after a transaction had timed out. */
function isAmongRefusals({ request, details }: Failure, { producer, refusals }: Transaction): boolean {
  if (refusals === null) return false;
  if (details.transactionalId !== null && details.transactionalId !== producer.transactionalId) return false;

  const isEarlier = isBefore(request.answeredAt, refusals.firstRequest.answeredAt);
  const isLater = isAfter(request.answeredAt, refusals.lastRequest.answeredAt);
  return !isEarlier && !isLater;
}
