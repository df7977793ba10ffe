import { unique } from '../../../../base/collections.ts';
import { type Message, message } from '../../../../wording/message.ts';
import type { Failure } from '../../../entities/failures.ts';
import { type PendingOffsetsFailure, transactionsWithPendingOffsets } from '../../../inference/consumers/transactions/pending-offsets.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import type { Hint } from './hint.ts';

/** Names the transactions behind UNSTABLE_OFFSET_COMMIT. */
export function pendingOffsetsHint(model: Model, failure: Failure): Hint | null {
  const transactions = transactionsWithPendingOffsets(model, failure);
  if (transactions.length === 0) return null;

  const ids = say.list(transactions.map(({ producer }) => say.quoted(producer.transactionalId)));
  const producers = say.clients(unique(transactions, ({ client }) => client));
  return {
    sentence: message`${producers} committed the group's offsets in ${say.plural(transactions.length, 'transaction')} ${ids}, which had not ended`,
    action: message`if the producer hangs or has crashed, ${restartAdvice(ids)}`,
  };
}

/** What to add to the advice to restart a hung consumer, if its transaction causes these errors. */
export function sameTransactionalIdAdvice(failures: readonly PendingOffsetsFailure[]): Message | null {
  if (failures.length === 0) return null;

  const ids = say.list(unique(failures, ({ transaction }) => transaction.producer.transactionalId).map(say.quoted));
  return restartAdvice(ids);
}

function restartAdvice(ids: Message): Message {
  return message`restart it with the same transactional.id, ${ids}, which ends its open transaction. With another id, the group waits until the transaction times out`;
}
