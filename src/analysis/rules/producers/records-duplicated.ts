import { groupByFields, sumOf, unique } from '../../../base/collections.ts';
import { elapsed } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { type Message, message } from '../../../wording/message.ts';
import { duplicatesOf } from '../../entities/producers.ts';
import { findingFrom, type Rule } from '../../findings/rule.ts';
import { clientSetting, lacksSetting } from '../../findings/wording/client-settings.ts';
import { networkCauses } from '../../inference/network/path-faults.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../wording/say.ts';

export const recordsDuplicated: Rule = {
  code: 'records-duplicated',
  docs: {
    title: 'Duplicate records',
    what: 'A producer without idempotence sent a batch again after a timeout. The log contains that batch twice, or may contain it twice. A batch does not count if the capture shows that one copy was lost.',
    routineWhen: 'The consumers of the topic tolerate duplicates.',
    action:
      'On brokers before 2.8 with ACLs, first grant IDEMPOTENT_WRITE on the cluster, or every send will fail. Then set acks=all and ' +
      'enable.idempotence=true in the producer. The producer will not start with retries=0, or with ' +
      'max.in.flight.requests.per.connection above 5. With acks=all, writes fail while the ISR is smaller than min.insync.replicas.',
  },
  causedBy: ['broker-unresponsive', 'broker-stopped', ...networkCauses],
  *find(model) {
    for (const group of groupByFields(duplicatesOf(model), ({ retry, isProven }) => [
      retry.topic.clusterId,
      retry.request.client.id,
      isProven,
    ])) {
      const [{ original, retry, isProven }] = group;
      const { request, errorCode } = original;
      const topics = unique(group, (each) => each.retry.topic);
      const requests = group.flatMap((each) => [each.original.request, each.lastRequest]);
      const clients = requests.map(({ client }) => client);
      const records = sumOf(group, (each) => each.records);
      const distinct = sumOf(group, (each) => each.distinctRecords);
      const batches = sumOf(group, (each) => each.batches);
      const effect = message`${say.clients(clients)} ${isProven ? 'wrote' : 'may have written'} ${say.pluralize(distinct, 'record')} ${distinct < records ? 'more than once' : 'twice'} to ${say.topics(topics)}`;
      const after = errorCode ? say.error(errorCode) : say.duration(elapsed(request.sentAt, retry.request.sentAt));
      const partition = topics.length > 1 ? say.partitions([retry.partition]) : message`partition ${retry.partition.index}`;
      const where = topics.length > 1 ? say.pluralize(topics.length, 'topic') : say.topics(topics);
      yield findingFrom(requests, {
        title: message`${where} ${isProven ? 'received' : 'may have received'} ${say.pluralize(records, 'duplicate record')}`,
        text: [
          effect,
          message`the producer is not idempotent, and sent ${say.pluralize(batches, 'batch')} again${batches > 1 ? ', the first' : ''} after ${after}`,
          isProven
            ? message`in ${partition}, the ${batches > 1 ? 'first such ' : ''}batch and its duplicate begin at offsets ${original.baseOffset} and ${retry.baseOffset}`
            : whyUnproven(errorCode),
        ],
        action: adviceFor(model, clients),
        about: { topics, errors: errorCode ? [errorCode] : [] },
        count: records,
        resource: retry.topic,
        harm: isProven ? { kind: 'data-at-risk', count: records, effect } : null,
        subjects: [request.client, request.server],
      });
    }
  },
};

function adviceFor(model: Model, clients: readonly Client[]): Message {
  const setting = 'enable.idempotence=true';
  const enable = lacksSetting(model, clients, setting)
    ? message`enable idempotence`
    : message`set ${clientSetting(model, clients, setting)}`;
  return message`check that the consumers tolerate the duplicates. To prevent more, ${enable} in ${say.clientsInBrief(clients)}. That needs acks=all and, with ACLs before Kafka 2.8, IDEMPOTENT_WRITE`;
}

function whyUnproven(errorCodeOfOriginal: number | null): Message {
  return errorCodeOfOriginal === 0
    ? message`both copies were acknowledged with acks=1, but the leader changed, and the new one may lack a copy`
    : message`the capture shows an acknowledgment only for the retry`;
}
