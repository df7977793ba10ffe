import { errorCodesOf, producerFencingErrors } from '../../../../protocol/schema/error-codes.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { Transaction, TransactionOutcome } from './transaction.ts';
import { type TransactionalIdState, wouldShowEndTxn } from './transactional-id.ts';

/**
 * The errors that a producer gets once its transaction has timed out, depending on the API and the version. The last two also have other
 * causes.
 */
export const abortedErrors = new Set([...producerFencingErrors, ...errorCodesOf('INVALID_TXN_STATE', 'TRANSACTION_ABORTABLE')]);

/**
 * Ends transactions by the requests of their producers. That a transaction has ended (`endedAt`), who ended it (`endedBy`) and how
 * (`outcome`, which `settle` records) may each be learned from a different request.
 */
export class TransactionEnds {
  /** The latest end of a transaction, with the request that revealed it to a client. */
  #lastEnd: { readonly request: RequestInfo; readonly transaction: Transaction } | null = null;

  /** The transaction that `request` aborted, or was the first to find aborted; otherwise null. Call right after recording `request`. */
  abortRevealedBy(request: RequestInfo): Transaction | null {
    const end = this.#lastEnd;
    return end?.request === request && end.transaction.outcome === 'aborted' ? end.transaction : null;
  }

  /**
   * A producer's new instance sends InitProducerId, which ends the transaction of the old instance. The response is one of two:
   *
   * - CONCURRENT_TRANSACTIONS: the coordinator is aborting the transaction now (`TransactionCoordinator.prepareInitProducerIdTransit`).
   * - Success: the transaction is already over, so it may also have committed or timed out.
   */
  recordInitProducerId(transaction: Transaction, request: RequestInfo, isSuccess: boolean): void {
    if (transaction.endedBy === 'client' || !transaction.mayBeEndedBy(request)) return;
    transaction.endedAt ??= request.sentAt;

    const mayHaveMissedCommit = transaction.hasGap || (isSuccess && !transaction.areEndsCaptured);
    if (mayHaveMissedCommit) return;

    const hadTimedOut = isSuccess && transaction.isOverdueAt(request.sentAt);
    transaction.endedBy = hadTimedOut ? 'coordinator' : 'new-instance';
    transaction.settle('aborted');
    this.#lastEnd = { request, transaction };
  }

  /** `outcome` is null if the EndTxn has no response. */
  recordEndTxn(transaction: Transaction, request: RequestInfo, outcome: TransactionOutcome | null): void {
    const revealsEnd = outcome !== null && !isOutcomeKnownToClient(transaction);
    if (revealsEnd) this.#lastEnd = { request, transaction };

    // A commit is always the client's. An abort is the client's only if the transaction had not ended yet: in transactions v2 (KIP-890),
    // the request also succeeds after the coordinator's own abort.
    if (outcome === 'committed' || transaction.mayBeEndedBy(request)) transaction.endedBy = 'client';
    transaction.endedAt ??= request.sentAt;
    if (outcome !== null) transaction.settle(outcome);
  }

  /** Records one of the {@link abortedErrors}. `isCommit` says that the request is an EndTxn that commits. */
  recordRefusal(state: TransactionalIdState, transaction: Transaction, request: RequestInfo, errorCode: number, isCommit: boolean): void {
    if (transaction.endedBy === 'client') return;

    // The non-fencing errors, such as INVALID_TXN_STATE, have other causes too. They count only for a commit, or after the timeout.
    const provesEnd = producerFencingErrors.has(errorCode) || isCommit || transaction.isOverdueAt(request.answeredAt);
    if (!provesEnd) return;

    const isFirstRefusal = transaction.refusals === null;
    if (isFirstRefusal) this.#lastEnd = { request, transaction };
    transaction.refusals ??= { firstRequest: request, lastRequest: request, errorCode };
    transaction.refusals.lastRequest = request;

    transaction.endedAt ??= request.answeredAt;
    // If the capture may have missed an EndTxn, the client may have ended the transaction itself, so no outcome is recorded.
    if (wouldShowEndTxn(state, transaction)) transaction.abortByCoordinator();
  }
}

/** A client learns the outcome from its own EndTxn, or from a refused request. */
function isOutcomeKnownToClient({ outcome, endedBy, refusals }: Transaction): boolean {
  return outcome !== null && (endedBy === 'client' || refusals !== null);
}
