import { durationText, pluralize } from '../../base/text/quantities.ts';
import { joined } from '../../wording/exchanges/words.ts';
import type { Transaction } from '../model/producers/transactions/transaction.ts';

/** The transactions that the requests of a step aborted, or found aborted. */
export interface Aborts {
  readonly transactions: number;
  readonly records: number;
  /** The transaction timeout that all of them exceeded; null if any was aborted for another reason, or if their timeouts differ. */
  readonly timeoutMillis: number | null;
}

export function abortsOf({ abortedRecords, isTimedOut, timeoutMillis }: Transaction): Aborts {
  return { transactions: 1, records: abortedRecords, timeoutMillis: isTimedOut ? timeoutMillis : null };
}

export function addAborts(sum: Aborts | null, more: Aborts): Aborts {
  if (sum === null) return more;
  const timeoutMillis = sum.timeoutMillis === more.timeoutMillis ? sum.timeoutMillis : null;
  return { transactions: sum.transactions + more.transactions, records: sum.records + more.records, timeoutMillis };
}

/** `1 transaction with 4 records aborted after the timeout of 10 s` */
export function abortsText({ transactions, records, timeoutMillis }: Aborts): string {
  return joined(
    ' ',
    pluralize(transactions, 'transaction'),
    records > 0 && `with ${pluralize(records, 'record')}`,
    'aborted',
    timeoutMillis !== null && `after the timeout of ${durationText(timeoutMillis)}`,
  );
}
