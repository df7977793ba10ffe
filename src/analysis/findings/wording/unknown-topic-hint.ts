import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { elapsed, isAfter, isBefore } from '../../../request/instants.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { message } from '../../../wording/message.ts';
import type { Failure } from '../../entities/failures.ts';
import type { Topic } from '../../entities/topics.ts';
import { creations } from '../../inference/requests/operations.ts';
import { creationsAndDeletions, replacementAt } from '../../inference/requests/replacements.ts';
import type { Model } from '../../model/model.ts';

import { type Hint, hintWithSameRowText } from './hint.ts';

/** Relates the errors to when the topic was created, deleted, and listed in Metadata. */
export function unknownTopicHint(model: Model, topic: Topic, failure: Failure, lastErrorAt: PacketPosition): Hint {
  // `ofRefusalRow` is the hint's text in the output row for a refused DescribeConfigs.
  const ofRefusalRow = message`the broker has no topic of this name: misspelt, deleted, or of another cluster`;
  if ([failure.first, lastErrorAt].some((at) => replacementAt(model, topic, at)))
    return {
      sentence: message`the topic had been deleted, and was created again later`,
      action: message`ask who deleted the topic, and check that the client uses the new one`,
      ofRefusalRow,
    };

  // Since when Metadata has listed the topic in its latest state. Partition 0 stands for the topic, because every topic has one.
  const listedSince = topic.stateOf(0)?.since;
  const precedingOperation = creationsAndDeletions(model)
    .get(topic)
    ?.findLast(({ request }) => isBefore(request.sentAt, lastErrorAt));
  // A deletion explains the errors, unless Metadata listed the topic again afterwards.
  const isListedAfterOperation =
    listedSince !== undefined && precedingOperation !== undefined && isAfter(listedSince, precedingOperation.request.answeredAt);
  if (precedingOperation?.kind === 'topic-deleted' && !isListedAfterOperation)
    return {
      sentence: message`the topic had been deleted`,
      action: message`if the topic is still needed, create it again; its records cannot be restored. Otherwise remove it from the client's config`,
      ofRefusalRow,
    };

  const lastCreation = creations(model).get(topic)?.at(-1);
  const wasListedBeforeErrors = listedSince !== undefined && isBefore(listedSince, failure.first);
  const wasCreatedAfterErrors = lastCreation !== undefined && isAfter(lastCreation.request.sentAt, lastErrorAt);
  if (wasCreatedAfterErrors && !wasListedBeforeErrors)
    return {
      sentence: message`the topic did not exist yet, and was created later`,
      action: message`the topic has been created since, so check that the client retried. To prevent this, create topics before their clients start`,
      ofRefusalRow: message`the topic did not exist yet: it was created later`,
    };

  if (precedingOperation?.kind === 'topic-created' && elapsed(precedingOperation.request.answeredAt, lastErrorAt) < PROPAGATION_MILLIS)
    return {
      ...hintWithSameRowText(message`the topic had just been created, and this broker did not know it yet`),
      action: message`make the client retry for a few seconds after a topic is created`,
    };

  if (listedSince === undefined) return { sentence: message`the broker has no such topic`, ofRefusalRow };

  const isListedLater = isAfter(listedSince, lastErrorAt);
  return {
    sentence: message`the broker did not know the topic or the partition, but ${isListedLater ? 'a later' : 'an earlier'} Metadata response lists the topic`,
    action:
      isListedLater && failure.recoveredAt !== null
        ? message`the topic exists now. To prevent this, create topics and partitions before their clients start`
        : message`check with kafka-topics --describe that the topic still exists and has the requested partition. If it is missing but needed, create it`,
    ofRefusalRow,
  };
}
