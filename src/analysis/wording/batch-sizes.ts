import { unique } from '../../base/collections.ts';
import { isBefore, spanOf } from '../../request/instants.ts';
import { type Message, message, messageText } from '../../wording/message.ts';
import type { Failure } from '../entities/failures.ts';
import { sizeErrors } from '../model/requests/stored-failure.ts';
import * as say from '../names/say.ts';

/**
 * The smallest batch that was refused for its size, beside the largest one that its topic accepted from any client. Unless the limit
 * changed or differs between brokers, it lies between the two. Null for other errors.
 */
export function batchSizeSentence(failures: readonly Failure[]): Message | null {
  const refusals = failures.filter(({ code, smallestBatchBytes }) => sizeErrors.has(code) && smallestBatchBytes > 0);
  const [smallest] = refusals.sort((one, other) => one.smallestBatchBytes - other.smallestBatchBytes);
  if (smallest === undefined) return null;

  const { topic, smallestBatchBytes: refusedBytes } = smallest;
  const hasSeveralTopics = unique(refusals, (refusal) => refusal.topic).length > 1;
  const topicClause = topic && hasSeveralTopics ? message`for ${say.topic(topic)}, ` : '';
  const opening = message`${topicClause}the smallest refused batch had`;

  const acceptedBatches = topic?.traffic.flatMap((each) => each.largestAccepted ?? []) ?? [];
  const [accepted] = acceptedBatches.sort((one, other) => other.bytes - one.bytes);
  if (accepted === undefined) return message`${opening} ${say.bytes(refusedBytes)}`;

  const [refusedSize, acceptedSize] = distinguishableSizes(refusedBytes, accepted.bytes);
  if (accepted.bytes < refusedBytes) return message`${opening} ${refusedSize}, and the largest accepted one had ${acceptedSize}`;

  // A batch at least as large was accepted, so no single limit explains both. Its time shows whether the limit may have been lowered since.
  const acceptedBatch = accepted.bytes === refusedBytes ? message`that size` : message`one of ${acceptedSize}`;
  const wasAcceptedBeforeRefusals = isBefore(accepted.at, spanOf(refusals).first);
  return wasAcceptedBeforeRefusals
    ? message`${opening} ${refusedSize}; ${acceptedBatch} was accepted before the errors began`
    : message`${opening} ${refusedSize}, but ${acceptedBatch} was accepted after the first refusal`;
}

/** Two sizes, in exact bytes if they would read the same when rounded. */
function distinguishableSizes(oneBytes: number, otherBytes: number): [Message, Message] {
  if (messageText(say.bytes(oneBytes)) !== messageText(say.bytes(otherBytes))) return [say.bytes(oneBytes), say.bytes(otherBytes)];
  return [say.pluralize(oneBytes, 'byte'), say.pluralize(otherBytes, 'byte')];
}
