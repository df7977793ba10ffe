import type { Transaction } from './transaction.ts';
import type { TransactionalIdState } from './transactional-id.ts';

/** The transactions of a client. Those that ended in a way that the capture doesn't show are in none of the counts. */
export interface TransactionCounts {
  committed: number;
  aborted: number;
  /** These are also among the aborted ones. */
  timedOut: number;
  /** Transactions that haven't ended, counted only if the capture has their coordinator. */
  open: number;
}

/** The transactions of one client. Recent ones are kept whole. Older ones are retired, which leaves only their counts. */
export class ClientTransactions {
  readonly #kept = new Map<Transaction, TransactionalIdState>();
  readonly #retiredCounts: TransactionCounts = { committed: 0, aborted: 0, timedOut: 0, open: 0 };

  add(transaction: Transaction, state: TransactionalIdState): void {
    this.#kept.set(transaction, state);
  }

  retire(transaction: Transaction): void {
    if (this.#kept.delete(transaction)) addToCounts(transaction, this.#retiredCounts);
  }

  counts(): TransactionCounts {
    const counts = { ...this.#retiredCounts };
    for (const transaction of this.#kept.keys()) addToCounts(transaction, counts);
    counts.open = this.openTransactions().length;
    return counts;
  }

  /** A transaction is known to be open only if the capture has its coordinator, and would therefore show its end. */
  openTransactions(): Transaction[] {
    const openTransactions: Transaction[] = [];
    for (const [transaction, { hasCoordinator }] of this.#kept) {
      if (transaction.endedAt === null && hasCoordinator) openTransactions.push(transaction);
    }
    return openTransactions;
  }
}

function addToCounts({ outcome, isTimedOut }: Transaction, counts: TransactionCounts): void {
  if (outcome !== null) counts[outcome]++;
  if (isTimedOut) counts.timedOut++;
}
