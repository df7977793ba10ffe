import { groupBy, maxOf, unique } from '../../../../base/collections.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import type { Failure } from '../../../entities/failures.ts';
import { topicAt } from '../../../entities/topics/topics.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { OffsetWait } from '../../../model/producers/transactions/pending-offsets.ts';
import type { Transaction } from '../../../model/producers/transactions/transaction.ts';
import { LONG_MILLIS } from './blocked-consumers.ts';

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
