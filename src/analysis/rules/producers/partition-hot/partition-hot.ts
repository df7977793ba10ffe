import { isNonEmpty } from '../../../../base/collections.ts';
import { message } from '../../../../wording/message.ts';
import { recordsWritten } from '../../../entities/topics/topics.ts';
import { type Finding, findingFromRequests, type Rule } from '../../../findings/rule.ts';
import * as say from '../../../names/say.ts';
import { type HotPartition, hotPartitions } from './hot-partitions.ts';

export const partitionHot: Rule = {
  code: 'partition-hot',
  docs: {
    title: 'Hot partition',
    what: 'One partition receives far more records than any other of its topic. One broker and one consumer have to handle that load.',
    causes: [
      'Most records have the same key.',
      'The producer names a fixed partition, or has a partitioner of its own.',
      'The records have no key, and stick to one partition for batch.size bytes (KIP-794).',
    ],
    routineWhen: 'The volume is low, or the records of one key must stay in order.',
    action:
      "Look at the record keys and at the producer's partitioner. If most records share a key and need not stay in order, use a key " +
      'with more values. Adding partitions does not spread the records of one key.',
  },
  find: (model) => Array.from(hotPartitions(model), findingOf),
};

function findingOf(hotPartition: HotPartition): Finding {
  const { log, traffic, span, topicRecords, visiblePartitions, mayBeSticky } = hotPartition;
  const { partition, topic } = log;
  const records = recordsWritten(log);
  const { clients, exampleRequest } = producersOf(hotPartition);

  const name = say.partitions([partition]);
  const allPartitions =
    visiblePartitions === topic.partitionCount
      ? message`the topic's ${visiblePartitions} partitions`
      : message`the ${visiblePartitions} partitions in the capture`;

  return findingFromRequests([exampleRequest], {
    title: message`${name} received ${Math.floor((100 * records) / topicRecords)} % of the records`,
    text: [
      message`${name} took ${say.number(records)} of the ${say.pluralize(topicRecords, 'record')} written to ${allPartitions}`,
      traffic.length === 1 ? message`all came from ${say.clients(clients)}` : message`its producers include ${say.clients(clients)}`,
    ],
    doubt: mayBeSticky ? message`this can be normal for records without a key, which stick to one partition for batch.size bytes` : null,
    about: { topics: [topic], clients },
    count: records,
    ...span,
    resource: topic,
    evidence: { view: 'traffic', rows: 'partition', resource: topic },
    subjects: [partition],
  });
}

/** Clients that certainly wrote to the hot partition, possibly with duplicates, and a request of one of them. */
function producersOf({ log, lastProduce, traffic, topicRecords }: HotPartition) {
  // A producer that sent more records than all other partitions received must have written to the hot one.
  const recordsElsewhere = topicRecords - recordsWritten(log);
  const largeTraffic = traffic.filter((each) => each.records > recordsElsewhere);
  if (!isNonEmpty(largeTraffic)) return { clients: [lastProduce.client], exampleRequest: lastProduce };

  // Prefer `lastProduce`, which went to the hot partition. The request of a client's traffic may have gone to any partition of the topic.
  const writerRequest = largeTraffic[0].request;
  const exampleRequest = lastProduce.client === writerRequest.client ? lastProduce : writerRequest;
  return { clients: [exampleRequest.client, ...largeTraffic.map(({ request }) => request.client)], exampleRequest };
}
