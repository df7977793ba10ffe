import { isAfter } from '../../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import type { Transaction, TransactionalProducer } from './transaction.ts';

/** A transactional.id in one cluster. */
export interface TransactionalIdState {
  readonly transactionalId: string;
  /** The latest InitProducerId that succeeded. */
  init: { readonly client: Client; readonly timeoutMillis: number } | null;
  /** The capture has the traffic of the id's coordinator, and therefore the id's EndTxn and InitProducerId requests. */
  hasCoordinator: boolean;
  /** The capture has had a WriteTxnMarkers request for a transaction of this id. */
  hasMarkers: boolean;
  /** The latest transactions, oldest first. */
  readonly transactions: Transaction[];
  /** The longest of the long transactions that another one has followed. It may no longer be in `transactions`. */
  longest: Transaction | null;
}

/**
 * The latest transaction of this producer id and epoch that had begun when the request was sent. Newer transactions may exist already,
 * because a request without a response is recorded only once the wait for that response is over.
 */
export function transactionOf(
  { transactions }: TransactionalIdState,
  { sentAt }: RequestInfo,
  { producerId, producerEpoch }: TransactionalProducer,
): Transaction | undefined {
  return transactions.findLast((transaction) => {
    const { producer } = transaction;
    const beganLater = isAfter(transaction.request.sentAt, sentAt);
    return producer.producerId === producerId && producer.producerEpoch === producerEpoch && !beganLater;
  });
}

/** Whether the capture would have the producer's EndTxn, if it had sent one. */
export function wouldShowEndTxn({ hasCoordinator }: TransactionalIdState, { hasGap }: Transaction): boolean {
  return hasCoordinator && !hasGap;
}
