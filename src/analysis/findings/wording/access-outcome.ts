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
  const [operation] = operations;
  const [first] = outcomes;
  if (first === undefined) return null;

  const replacedCount = outcomes.filter(({ stillHolds }) => !stillHolds).length;
  // For a single change, look up the next different state of the ACL or quota, so that the sentence can say how long the change lasted.
  const replacement = operations.length === 1 ? first.replacement() : undefined;
  if (replacedCount === 0 && replacement === undefined) {
    const times = operations.map(({ request }) => request.sentAt);
    return noFurtherChange(model, times);
  }

  const concernsSeveralAclsOrQuotas = outcomes.some(({ target }) => target !== first.target);
  if (concernsSeveralAclsOrQuotas)
    return message`${replacedCount} of these ${outcomes.length} changes were no longer in place at the end of the capture`;

  const endState = endStateClause(operation, first.end);
  if (replacement === undefined) return message`at the end of the capture, ${endState}`;

  const duration = say.duration(elapsed(operation.request.sentAt, replacement.first));
  const isKnownOnlyFromListing = !replacement.isSetByRequest;
  return message`the change lasted ${isKnownOnlyFromListing ? 'at most ' : ''}${duration}, and at the end of the capture ${endState}`;
}

/** `end` is whether an ACL exists, or the value of a quota (null if it is not set). */
function endStateClause(operation: AdminOperation, end: boolean | number | null): Message {
  if (typeof end === 'boolean') return message`the ACL ${end ? 'existed' : 'did not exist'}`;
  if (typeof end === 'number' && 'key' in operation) return message`the quota was ${quotaValueMessage({ key: operation.key, value: end })}`;
  return message`the quota was not set`;
}
