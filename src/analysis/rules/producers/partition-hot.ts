import { groupBy, isNonEmpty, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { elapsed, type Span, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers/brokers.ts';
import { recordsWithoutKey } from '../../entities/producers/key-samples.ts';
import { type ClientTopicTraffic, logsOf, type PartitionLog, recordsWritten, type Topic } from '../../entities/topics/topics.ts';
import { aboutServers, type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import type { Model } from '../../model/model.ts';
import * as say from '../../names/say.ts';

/** A partition that never gets this many records within a minute is no load for a broker or a consumer. */
const MIN_RECORDS = 200;
const WINDOW_SECONDS = 60;
/** A hot partition receives at least this multiple of the records of the second busiest. */
const HOT_FACTOR = 3;
/**
 * The sticky partitioner sends records without a key to one partition for `batch.size` bytes (KIP-794). It is assumed to explain an
 * imbalance of up to this size, which is 16 times the Java producer's default `batch.size`.
 */
const STICKY_BYTES = 256 * 1024;
/** Writes over a shorter time say nothing about how records are spread. */
const MIN_SECONDS = 5;
/** Two partitions were written at the same time if both got records in at least this many of the same seconds. */
const MIN_SHARED_SECONDS = 5;

interface HotPartition {
  readonly log: PartitionLog;
  readonly lastProduce: RequestInfo;
  /** The traffic of each producer of the topic. */
  readonly traffic: readonly ClientTopicTraffic[];
  readonly span: Span;
  readonly topicRecords: number;
  /** The number of the topic's partitions whose writes the capture would show. */
  readonly visiblePartitions: number;
  /** The sticky partitioner may explain the imbalance. */
  readonly mayBeSticky: boolean;
}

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

function* hotPartitions(model: Model): Generator<HotPartition> {
  const logs = [...logsOf(model).values()];
  const busyTopics = new Set(logs.filter((log) => recordsWritten(log) >= MIN_RECORDS).map(({ topic }) => topic));
  if (busyTopics.size === 0) return;

  const servers = unique(logs, ({ server }) => server);
  const capturedBrokers = new Set(aboutServers(model, servers).brokers);
  const candidates = logs.filter(({ topic }) => busyTopics.has(topic));
  for (const logsOfTopic of groupBy(candidates, ({ topic }) => topic).values()) {
    const hotPartition = hotPartitionAmong(model, logsOfTopic, capturedBrokers);
    if (hotPartition !== null) yield hotPartition;
  }
}

/** `logs` has the captured traffic of each partition of one topic, and is sorted in place. */
function hotPartitionAmong(model: Model, logs: NonEmpty<PartitionLog>, capturedBrokers: ReadonlySet<Broker>): HotPartition | null {
  const [busiest, ...others] = logs.sort((one, other) => recordsWritten(other) - recordsWritten(one));
  const { lastProduce, topic } = busiest;
  const traffic = topic.traffic.filter(({ role, records }) => role === 'producer' && records > 0);
  if (lastProduce === null || traffic.length === 0 || !isHot(recordsWritten(busiest), others)) return null;

  // With the sticky partitioner, each producer writes to one partition at a time.
  const isWrittenAlone = !isWrittenAlongside(busiest, others);
  const hasSeveralProducers = traffic.length > 1;
  const recordsWithKey = recordsWritten(busiest) - sumOf(traffic, (each) => recordsWithoutKey(model, each));
  const mayBeSticky = (isWrittenAlone || hasSeveralProducers) && !isHot(recordsWithKey, others);
  const isOneStickyRun = isWrittenAlone && estimatedBytesOf(busiest, traffic) <= STICKY_BYTES;
  if (isOneStickyRun) return null;

  const visiblePartitions = countVisiblePartitions(topic, logs, capturedBrokers);
  if (visiblePartitions < 2) return null;

  const span = spanOf(traffic.flatMap(({ first, request }) => [first, request.answeredAt]));
  const seconds = elapsed(span.first, span.last) / 1000;
  const isRealLoad = seconds >= MIN_SECONDS && hasBusyMinute(busiest, seconds);
  if (!isRealLoad) return null;

  return { log: busiest, lastProduce, traffic, span, topicRecords: sumOf(logs, recordsWritten), visiblePartitions, mayBeSticky };
}

function isHot(records: number, others: readonly PartitionLog[]): boolean {
  return records >= Math.max(MIN_RECORDS, HOT_FACTOR * maxOf(others, growthOf));
}

/** How many records a partition received. Its high watermark also shows writes through a broker that isn't in the capture. */
function growthOf(log: PartitionLog): number {
  const firstOffset = log.highWatermark.first?.value ?? 0;
  const lastOffset = log.highWatermark.value ?? 0;
  return Math.max(recordsWritten(log), lastOffset - firstOffset);
}

/** Whether another partition was written at the same time as the hot one. */
function isWrittenAlongside(hot: PartitionLog, others: readonly PartitionLog[]): boolean {
  const hotSeconds = secondsWithWrites(hot);
  return others.some((log) => {
    const sharedSeconds = [...secondsWithWrites(log)].filter((second) => hotSeconds.has(second));
    return sharedSeconds.length >= MIN_SHARED_SECONDS;
  });
}

function secondsWithWrites({ highWatermark }: PartitionLog): Set<number> {
  // The first point is only the initial value.
  const changes = highWatermark.points().slice(1);
  return new Set(changes.map(({ time }) => Math.floor(time)));
}

/** The partition's records times the average size of the topic's records. */
function estimatedBytesOf(log: PartitionLog, traffic: readonly ClientTopicTraffic[]): number {
  return (recordsWritten(log) * sumOf(traffic, (each) => each.bytes)) / sumOf(traffic, (each) => each.records);
}

/** A lower bound. The capture would show the writes to a partition if it has other traffic of that partition, or of its leader. */
function countVisiblePartitions(topic: Topic, logs: readonly PartitionLog[], capturedBrokers: ReadonlySet<Broker>): number {
  const logsWithTraffic = logs.filter((log) => log.recordsProduced !== null || log.bytesConsumed !== null);
  return Math.max(logsWithTraffic.length, countLedBy(topic, capturedBrokers));
}

/** How many partitions of a topic these brokers lead. Counting stops at the first partition whose state is unknown. */
function countLedBy(topic: Topic, brokers: ReadonlySet<Broker | null>): number {
  let count = 0;
  for (let index = 0; topic.stateOf(index) !== undefined; index++) {
    if (brokers.has(topic.partition(index).leader)) count++;
  }
  return count;
}

/**
 * Whether the partition got `MIN_RECORDS` within some minute. The average rate over `seconds` can prove that even with acks=0, where no
 * response has offsets. Otherwise the history of the high watermark may show a busy minute among quiet hours.
 */
function hasBusyMinute(log: PartitionLog, seconds: number): boolean {
  if (recordsWritten(log) / seconds >= MIN_RECORDS / WINDOW_SECONDS) return true;

  const { highWatermark } = log;
  return highWatermark.points().some(({ time, value: offset }) => {
    const offsetAfterWindow = highWatermark.at(time + WINDOW_SECONDS) ?? offset;
    return offsetAfterWindow - offset >= MIN_RECORDS;
  });
}
