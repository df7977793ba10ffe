// Decides whether a transaction explains why a committed offset stands still. This uses the log's last stable offset, which a follower's
// Fetch shows too, so the consumer's own Fetch need not be captured. Times are seconds since 1970.

import { lengthOf } from '../../../../base/period.ts';
import { MIN_STALL_SECONDS } from '../../../model/consumers/group-offset.ts';
import type { Model } from '../../../model/model.ts';
import type { BlockingTransaction } from '../../../model/traffic/traffic-entries.ts';
import { MAX_UNSEEN_MARKERS } from '../consumers.ts';
import { type ConsumedPartition, isWithoutCommit } from '../group-partitions.ts';
import { positionsOfGroup } from '../partition-consumers.ts';
import type { Wait } from '../stalls/waits.ts';
import { blockedConsumersAt } from './blocked-consumers.ts';
import { CHECKPOINT_MILLIS, isHarmfulWait, isUsualWait } from './transaction-waits.ts';

/** The transaction that holds back a group at `offset`, or did until so shortly before `end` that no commit is due yet. */
export function awaitedTransaction(model: Model, consumed: ConsumedPartition, offset: number, end: number): BlockingTransaction | null {
  const isAwaited = ({ firstOffset, endedAt }: BlockingTransaction) => {
    if (endedAt !== null && end - endedAt >= MIN_STALL_SECONDS) return false;
    if (firstOffset - offset > MAX_UNSEEN_MARKERS) return false;
    // The group may have committed only the first of the records that the end of the transaction released.
    if (endedAt !== null) return true;
    // Without a commit, `offset` is only an upper bound.
    return offset <= firstOffset || isWithoutCommit(consumed);
  };
  const transaction = [consumed.log?.openTransaction, consumed.log?.lastLongTransaction].find((each) => each && isAwaited(each));
  if (!transaction) return null;

  // A consumer with read_uncommitted fetches without ever waiting.
  const positions = positionsOfGroup(model, consumed);
  const hasWaited = positions.some(({ transactionWait, pastWaitCount }) => transactionWait !== null || pastWaitCount > 0);
  return hasWaited || positions.length === 0 ? transaction : null;
}

/** Whether a consumer waits for a transaction that the rule `transaction-open` would not call a problem. */
export function waitsForOrdinaryTransaction(model: Model, wait: Wait): boolean {
  if (wait.state !== 'present' && wait.state !== 'overtaken') return false;

  const transaction = awaitedTransaction(model, wait.consumed, wait.offset, wait.to);
  if (transaction === null) return false;

  const consumers = positionsOfGroup(model, wait.consumed)
    .flatMap((position) => blockedConsumersAt(model, position))
    .filter((consumer) => consumer.wait.offset === transaction.firstOffset);
  if (consumers.some(isHarmfulWait)) return false;

  const blockedSeconds = lengthOf({ from: wait.from, to: transaction.endedAt ?? wait.to });
  return blockedSeconds * 1000 <= CHECKPOINT_MILLIS || consumers.some(isUsualWait);
}
