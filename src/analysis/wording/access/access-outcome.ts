import type { NonEmpty } from '../../../base/collections.ts';
import { elapsed } from '../../../request/instants.ts';
import { quotaValueMessage } from '../../../wording/access.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { accessOutcome } from '../../inference/access/access-outcomes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { noFurtherChange } from '../configs/config-end-values.ts';

/** Whether changes of ACLs or quotas still held at the end of the capture. Null for other operations. */
export function accessOutcomeSentence(model: Model, operations: NonEmpty<AdminOperation>): Message | null {
  const outcomes = operations.flatMap((each) => accessOutcome(model, each) ?? []);
  const [firstOperation] = operations;
  const [firstOutcome] = outcomes;
  if (firstOutcome === undefined) return null;

  // For a single change, say how long it lasted, even if it was made again later.
  const nextChange = operations.length === 1 ? firstOutcome.replacement() : undefined;
  if (nextChange !== undefined) {
    const endState = endStateClause(firstOperation, firstOutcome.end);
    const duration = say.duration(elapsed(firstOperation.request.sentAt, nextChange.first));
    // Without the request that made the next change, we only know when its result was first seen.
    const atMost = nextChange.isSetByRequest ? '' : 'at most ';
    return message`the change lasted ${atMost}${duration}, and at the end of the capture ${endState}`;
  }

  const undoneCount = outcomes.filter(({ stillHolds }) => !stillHolds).length;
  if (undoneCount === 0) {
    const times = operations.map(({ request }) => request.sentAt);
    return noFurtherChange(model, times);
  }

  const isOneAclOrQuota = outcomes.every(({ target }) => target === firstOutcome.target);
  if (isOneAclOrQuota) return message`at the end of the capture, ${endStateClause(firstOperation, firstOutcome.end)}`;
  return message`${undoneCount} of these ${outcomes.length} changes were no longer in place at the end of the capture`;
}

/** `end` is whether an ACL exists, or the value of a quota (null if it is not set). */
function endStateClause(operation: AdminOperation, end: boolean | number | null): Message {
  const isAcl = typeof end === 'boolean';
  if (isAcl) return message`the ACL ${end ? 'existed' : 'did not exist'}`;
  if (typeof end === 'number' && 'key' in operation) return message`the quota was ${quotaValueMessage({ key: operation.key, value: end })}`;
  return message`the quota was not set`;
}
