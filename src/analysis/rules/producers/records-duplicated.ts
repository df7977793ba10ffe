import { groupByFields, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import { duplicatesOf } from '../../entities/producers/duplicates.ts';
import { PAST_EVENT } from '../../findings/course.ts';
import { type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import { networkFindingCodes } from '../../inference/network/path-faults.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';
import { clientSetting, lacksSetting } from '../../wording/client-settings.ts';

export const recordsDuplicated: Rule = {
  code: 'records-duplicated',
  docs: {
    title: 'Duplicate records',
    what: 'A producer without idempotence sent a batch again after a timeout, a missing response or NOT_ENOUGH_REPLICAS_AFTER_APPEND. The log contains that batch twice, or may contain it twice. A batch does not count if the capture shows that one copy was lost.',
    routineWhen: 'The consumers of the topic tolerate duplicates.',
    action:
      'On brokers before 2.8 with ACLs, first grant IdempotentWrite on the cluster, or every send will fail. Then set acks=all and ' +
      'enable.idempotence=true in the producer. The producer will not start with retries=0, or with ' +
      'max.in.flight.requests.per.connection above 5. With acks=all, writes fail while the ISR is smaller than min.insync.replicas.',
  },
  causedBy: ['broker-unresponsive', 'broker-stopped', ...networkFindingCodes],
  find(model) {
    const identityOf = ({ retry, isProven }: Duplicate) => [retry.topic.clusterId, retry.request.client.id, isProven];
    return groupByFields(duplicatesOf(model), identityOf).map((duplicates) => findingOf(model, duplicates));
  },
};

/**
 * Batches that a producer sent again. `original` and `retry` are the two copies of the first batch. `isProven` means that both copies were
 * acknowledged, and no leader change can have removed one. A record that was written three times counts as two extra copies of one
 * distinct record.
 */
type Duplicate = ReturnType<typeof duplicatesOf>[number];

function findingOf(model: Model, duplicates: NonEmpty<Duplicate>): Finding {
  const [{ original, retry, isProven }] = duplicates;
  const topics = unique(duplicates, (duplicate) => duplicate.retry.topic);
  const requests = duplicates.flatMap((duplicate) => [duplicate.original.request, duplicate.lastRequest]);
  const clients = requests.map(({ client }) => client);
  const extraCopies = sumOf(duplicates, (duplicate) => duplicate.extraCopies);
  const distinctRecords = sumOf(duplicates, (duplicate) => duplicate.distinctRecords);
  const batchCount = sumOf(duplicates, ({ batches }) => batches);

  const topicNames = topics.length > 1 ? say.pluralize(topics.length, 'topic') : say.topics(topics);
  const wrote = isProven ? 'wrote' : 'may have written';
  const howOften = extraCopies > distinctRecords ? 'more than once' : 'twice';
  const effect = message`${say.clients(clients)} ${wrote} ${say.pluralize(distinctRecords, 'record')} ${howOften} to ${say.topics(topics)}`;

  return findingFromRequests(requests, {
    title: message`${topicNames} ${isProven ? 'received' : 'may have received'} ${say.pluralize(extraCopies, 'duplicate record')}`,
    text: [
      effect,
      retrySentence(duplicates[0], batchCount),
      isProven ? offsetSentence(duplicates[0], batchCount, topics.length) : whyUnproven(original.errorCode),
    ],
    action: adviceFor(model, clients),
    about: { topics, errors: original.errorCode ? [original.errorCode] : [] },
    count: extraCopies,
    resource: retry.topic,
    // Duplicates show only once a retry has succeeded. The fault that causes the retries has its own finding.
    course: PAST_EVENT,
    harm: isProven ? { kind: 'data-at-risk', count: extraCopies, effect } : null,
    subjects: [original.request.client, original.request.server],
  });
}

function retrySentence({ original, retry }: Duplicate, batchCount: number): Message {
  // The error code is 0 after a success, and null without a response. In both cases the sentence gives the time until the retry.
  const errorOrWait = original.errorCode
    ? say.error(original.errorCode)
    : say.duration(elapsed(original.request.sentAt, retry.request.sentAt));
  const sentAgain = message`the producer is not idempotent, and sent ${say.pluralize(batchCount, 'batch')} again`;
  return batchCount > 1 ? message`${sentAgain}, the first after ${errorOrWait}` : message`${sentAgain} after ${errorOrWait}`;
}

function offsetSentence({ original, retry }: Duplicate, batchCount: number, topicCount: number): Message {
  const partition = topicCount > 1 ? say.partitions([retry.partition]) : message`partition ${retry.partition.index}`;
  const batch = batchCount > 1 ? 'the first such batch' : 'the batch';
  return message`in ${partition}, ${batch} and its duplicate begin at offsets ${original.baseOffset} and ${retry.baseOffset}`;
}

function adviceFor(model: Model, clients: readonly Client[]): Message {
  const setting = 'enable.idempotence=true';
  const enable = lacksSetting(model, clients, setting)
    ? message`enable idempotence`
    : message`set ${clientSetting(model, clients, setting)}`;
  return message`check that the consumers tolerate the duplicates. To prevent more, ${enable} in ${say.clientsInBrief(clients)}. That needs acks=all and, with ACLs before Kafka 2.8, IdempotentWrite on the cluster`;
}

function whyUnproven(errorCodeOfOriginal: number | null): Message {
  const wasOriginalAcknowledged = errorCodeOfOriginal === 0;
  return wasOriginalAcknowledged
    ? message`both copies were acknowledged with acks=1, but the leader changed, and the new one may lack a copy`
    : message`the capture shows an acknowledgment only for the retry`;
}
