import { maxOf, unique } from '../../../base/collections.ts';
import { type Message, message, messageText } from '../../../contract/message.ts';
import type { Failure } from '../../entities/failures.ts';
import { sizeErrors } from '../../model/errors.ts';
import * as say from '../say.ts';

/**
 * The smallest batch that was refused for its size, beside the largest one that its topic accepted from any client. Unless the limit
 * changed or differs between brokers, it lies between the two. Null for other errors.
 */
export function batchSizeSentence(failures: readonly Failure[]): Message | null {
  const refusals = failures.filter(({ code, smallestBatchBytes }) => sizeErrors.has(code) && smallestBatchBytes > 0);
  const [smallest] = refusals.sort((one, other) => one.smallestBatchBytes - other.smallestBatchBytes);
  if (smallest === undefined) return null;
  const { topic, smallestBatchBytes: refused } = smallest;
  const accepted = maxOf(topic?.flows ?? [], ({ largestAcceptedBytes }) => largestAcceptedBytes);
  const readAlike = messageText(say.bytes(refused)) === messageText(say.bytes(accepted));
  const size = (bytes: number) => (readAlike ? say.counted(bytes, 'byte') : say.bytes(bytes));
  const where = topic && unique(refusals, (each) => each.topic).length > 1 ? message`for ${say.topic(topic)}, ` : '';
  const refusal = message`${where}the smallest refused batch had ${size(refused)}`;
  if (accepted === 0) return refusal;
  return message`${refusal}, ${accepted < refused ? 'and' : 'although'} the largest accepted one had ${size(accepted)}`;
}
