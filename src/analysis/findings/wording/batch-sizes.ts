import { unique } from '../../../base/collections.ts';
import { isAfter, spanOf } from '../../../request/instants.ts';
import { type Message, message, messageText } from '../../../wording/message.ts';
import type { Failure } from '../../entities/failures.ts';
import { sizeErrors } from '../../model/errors.ts';
import * as say from '../../wording/say.ts';

/**
 * The smallest batch that was refused for its size, beside the largest one that its topic accepted from any client. Unless the limit
 * changed or differs between brokers, it lies between the two. Null for other errors.
 */
export function batchSizeSentence(failures: readonly Failure[]): Message | null {
  const refusals = failures.filter(({ code, smallestBatchBytes }) => sizeErrors.has(code) && smallestBatchBytes > 0);
  const [smallest] = refusals.sort((one, other) => one.smallestBatchBytes - other.smallestBatchBytes);
  if (smallest === undefined) return null;
  const { topic, smallestBatchBytes: refused } = smallest;
  const [accepted] = (topic?.flows ?? []).flatMap((flow) => flow.largestAccepted ?? []).sort((one, other) => other.bytes - one.bytes);
  const readAlike = accepted !== undefined && messageText(say.bytes(refused)) === messageText(say.bytes(accepted.bytes));
  const size = (bytes: number) => (readAlike ? say.pluralize(bytes, 'byte') : say.bytes(bytes));
  const where = topic && unique(refusals, (each) => each.topic).length > 1 ? message`for ${say.topic(topic)}, ` : '';
  const refusal = message`${where}the smallest refused batch had ${size(refused)}`;
  if (accepted === undefined) return refusal;
  if (accepted.bytes < refused) return message`${refusal}, and the largest accepted one had ${size(accepted.bytes)}`;
  const other = accepted.bytes === refused ? message`that size` : message`one of ${size(accepted.bytes)}`;
  return isAfter(spanOf(refusals).first, accepted.at)
    ? message`${refusal}; ${other} was accepted before the errors began`
    : message`${refusal}, but ${other} was accepted after the first refusal`;
}
