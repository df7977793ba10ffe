import type { NonEmpty } from '../../../base/collections.ts';
import { elapsed } from '../../../request/instants.ts';
import { quotaValueMessage } from '../../../wording/access.ts';
import { type Message, message } from '../../../wording/message.ts';
import type { AdminOperation } from '../../entities/operations.ts';
import { accessOutcome } from '../../inference/requests/access-outcomes.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';
import { noFurtherChange } from './config-end-values.ts';

/** Whether changes of ACLs or quotas still held at the end of the capture. Null for other operations. */
export function accessOutcomeSentence(model: Model, operations: NonEmpty<AdminOperation>): Message | null {
  const outcomes = operations.flatMap((each) => accessOutcome(model, each) ?? []);
  const [firstOperation] = operations;
  const [firstOutcome] = outcomes;
  if (firstOutcome === undefined) return null;

  const goneAtEndCount = outcomes.filter(({ stillHolds }) => !stillHolds).length;
  // A single change's replacement is the next period with another state, whose start shows how long the change lasted. A change that holds
  // at the end can have one too, if it was undone and then made again.
  const replacement = operations.length === 1 ? firstOutcome.replacement() : undefined;
  if (goneAtEndCount === 0 && replacement === undefined) {
    const times = operations.map(({ request }) => request.sentAt);
    return noFurtherChange(model, times);
  }

  const concernsSeveralAclsOrQuotas = outcomes.some(({ target }) => target !== firstOutcome.target);
  if (concernsSeveralAclsOrQuotas)
    return message`${goneAtEndCount} of these ${outcomes.length} changes were no longer in place at the end of the capture`;

  const endState = endStateClause(firstOperation, firstOutcome.end);
  if (replacement === undefined) return message`at the end of the capture, ${endState}`;

  const duration = say.duration(elapsed(firstOperation.request.sentAt, replacement.first));
  const isKnownOnlyFromListing = !replacement.isSetByRequest;
  return message`the change lasted ${isKnownOnlyFromListing ? 'at most ' : ''}${duration}, and at the end of the capture ${endState}`;
}

/** `end` is whether an ACL exists, or the value of a quota (null if it is not set). */
function endStateClause(operation: AdminOperation, end: boolean | number | null): Message {
  if (typeof end === 'boolean') return message`the ACL ${end ? 'existed' : 'did not exist'}`;
  if (typeof end === 'number' && 'key' in operation) return message`the quota was ${quotaValueMessage({ key: operation.key, value: end })}`;
  return message`the quota was not set`;
}
