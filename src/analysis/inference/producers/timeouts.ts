import { groupBy, groupByFields, type NonEmpty } from '../../../base/collections.ts';
import { compareTimes, isAfter } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import type { Failure } from '../../entities/failures.ts';
import { type Model, memoized } from '../../model/model.ts';
import type { Transaction } from '../../model/transaction.ts';
import { abortedErrors } from '../../model/transactions.ts';

/** The transactions of one client that timed out in one cluster, in order of time. */
export interface Timeouts {
  readonly client: Client;
  readonly transactions: NonEmpty<Transaction>;
}

export const timeoutsOf = memoized((model): Timeouts[] => {
  const all = model.transactions.timedOut().sort((one, other) => compareTimes(one.request.sentAt, other.request.sentAt));
  const groups = groupByFields(all, ({ client, request }) => [client.serial, clusterIdOf(model, request.server)]);
  return groups.map((transactions) => ({ client: transactions[0].client, transactions }));
});

const byClient = memoized((model) => groupBy(timeoutsOf(model), ({ client }) => client));

/** The group of timed-out transactions that includes the one that caused this error, if any. */
export function timeoutsBehind(model: Model, { code, request, details }: Failure): Timeouts | undefined {
  if (!abortedErrors.has(code)) return undefined;
  const isCause = ({ producer, refusals }: Transaction) =>
    refusals !== null &&
    producer.transactionalId === (details.transactionalId ?? producer.transactionalId) &&
    !isAfter(refusals.firstRequest.answeredAt, request.answeredAt) &&
    !isAfter(request.answeredAt, refusals.lastRequest.answeredAt);
  return byClient(model)
    .get(request.client)
    ?.find(({ transactions }) => transactions.some(isCause));
}
