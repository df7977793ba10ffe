import { type StableOffsetWait, waitMillis } from '../../../model/consumers/stable-offset-waits.ts';
import { STALL_FACTOR } from '../commit-rhythm.ts';
import { RESTART_SECONDS } from '../consumers.ts';
import { RARE_SHARE } from '../stalls/rare-stalls.ts';
import type { BlockedConsumer } from './blocked-consumers.ts';

// Judges how long a read_committed consumer waited for an open transaction. The owner is the producer of that transaction.

/** A producer that keeps writing may hold a transaction for a whole checkpoint interval. This allows twice the 60 s of Connect. */
export const CHECKPOINT_MILLIS = 120_000;

export function isHarmfulWait(consumer: BlockedConsumer): boolean {
  const { wait, ownerActivity } = consumer;
  if (isUsualWait(consumer)) return false;
  if (waitMillis(wait) > CHECKPOINT_MILLIS) return true;
  if (ownerActivity === 'stopped') return true;
  if (ownerActivity === 'writing') return false;

  // The owner's activity is unknown, so only the wait itself can be judged.
  if (wait.isOver) return false;
  const hasOtherWaitToJudgeBy = wait.longestOtherMillis > 0;
  const outlastsProducerRestart = waitMillis(wait) >= RESTART_SECONDS * 1000;
  return hasOtherWaitToJudgeBy && outlastsProducerRestart;
}

/** A wait is usual if the consumer had a comparable one, and waits often. Long waits that repeat only rarely are a recurring fault. */
export function isUsualWait({ wait, position: { waitedMillis, pastWaitCount, catchUps } }: BlockedConsumer): boolean {
  // Each time that the consumer caught up with the log end counts as a wait of 0 ms.
  const meanWaitMillis = waitedMillis / (pastWaitCount + catchUps);
  const meanIfSuchWaitsWereRare = RARE_SHARE * waitMillis(wait);
  const waitsOften = meanWaitMillis >= meanIfSuchWaitsWereRare;
  return hasComparableWait(wait) && waitsOften;
}

/** Whether the consumer had another wait of comparable length in the partition: at least a third as long, as STALL_FACTOR is 3. */
export function hasComparableWait(wait: StableOffsetWait): boolean {
  return waitMillis(wait) <= STALL_FACTOR * wait.longestOtherMillis;
}
