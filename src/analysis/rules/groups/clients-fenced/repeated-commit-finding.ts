import { type NonEmpty, unique } from '../../../../base/collections.ts';
import { apiKeysOf } from '../../../../protocol/schema/api-keys.ts';
import { elapsed } from '../../../../request/instants.ts';
import { message } from '../../../../wording/message.ts';
import { type Finding, findingFromRequests } from '../../../findings/rule.ts';
import type { RepeatedCommit } from '../../../model/groups/exclusive-ids.ts';
import * as say from '../../../names/say.ts';

// The finding of `clients-fenced` about EndTxn requests that were refused, but only repeated a commit that had succeeded.

export function findingOfRepeatedCommits(repeats: NonEmpty<RepeatedCommit>): Finding {
  const [{ request, transaction }] = repeats;
  const requests = repeats.map((each) => each.request);
  const clients = unique(requests, ({ client }) => client);
  const errors = unique(repeats, ({ errorCode }) => errorCode);
  const otherTransactionCount = unique(repeats, (each) => each.transaction).length - 1;
  const timeSinceCommit = say.duration(elapsed(transaction.endedAt, request.sentAt));

  return findingFromRequests(requests, {
    title: message`${say.pluralize(repeats.length, 'repeated commit')} got ${say.list(errors.map(say.error))}, but the records were already committed`,
    seen: [
      message`${say.clientOnHost(request.client)} repeated the commit of transactional.id ${say.quoted(transaction.producer.transactionalId)} with an old producer epoch`,
      message`${say.client(transaction.client)} had committed that transaction ${timeSinceCommit} earlier`,
    ],
    more: [otherTransactionCount > 0 && message`the same happened to ${say.pluralize(otherTransactionCount, 'other transaction')}`],
    probableCause: transaction.client !== request.client && message`a job was restored from a checkpoint or savepoint`,
    action: 'The refusal loses no records. If the application fails on it, check how its connector handles the error after a restore.',
    about: { clients: [...clients, transaction.client], errors },
    evidence: { view: 'lines', apis: apiKeysOf('EndTxn'), errors, clients },
  });
}
