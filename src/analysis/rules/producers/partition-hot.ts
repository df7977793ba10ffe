import { groupBy, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { elapsed, type Span, spanOf } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import { message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers.ts';
import { type Flow, logsOf, type PartitionLog, type Topic } from '../../entities/topics.ts';
import { aboutServers, type Finding, findingFromRequests, type Rule } from '../../findings/rule.ts';
import * as say from '../../wording/say.ts';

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
  *find(model) {
    const logs = [...logsOf(model).values()];
    const busyTopics = new Set(logs.filter((log) => recordsWritten(log) >= MIN_RECORDS).map(({ topic }) => topic));
    if (busyTopics.size === 0) return;

    const servers = unique(logs, ({ server }) => server);
    const capturedBrokers = new Set(aboutServers(model, servers).brokers);
    const candidates = logs.filter(({ topic }) => busyTopics.has(topic));
    for (const logsOfTopic of groupBy(candidates, ({ topic }) => topic).values()) {
      const hotPartition = hotPartitionAmong(logsOfTopic, capturedBrokers);
      if (hotPartition !== null) yield describe(hotPartition);
    }
  },
};

interface HotPartition {
  readonly log: PartitionLog;
  /** A Produce request to the partition. */
  readonly produce: RequestInfo;
  /** The traffic of each producer of the topic. */
  readonly flows: readonly Flow[];
  readonly span: Span;
  readonly topicRecords: number;
  /** The number of the topic's partitions whose writes the capture would show. */
  readonly visiblePartitions: number;
  /** The sticky partitioner may explain the imbalance. */
  readonly mayBeSticky: boolean;
}

/** `logs` has the captured traffic of each partition of one topic, and is sorted in place. */
function hotPartitionAmong(logs: NonEmpty<PartitionLog>, capturedBrokers: ReadonlySet<Broker>): HotPartition | null {
  const [busiest, ...others] = logs.sort((one, other) => recordsWritten(other) - recordsWritten(one));
  const { producer: produce, topic } = busiest;
  const flows = topic.flows.filter(({ role, records }) => role === 'producer' && records > 0);
  if (produce === null || flows.length === 0 || !isHot(busiest, others)) return null;

  // The bytes written to the busiest partition: its records times the average size of the topic's records.
  const estimatedBytes = (recordsWritten(busiest) * sumOf(flows, (flow) => flow.bytes)) / sumOf(flows, (flow) => flow.records);
  const isWrittenAlone = !isWrittenAlongside(busiest, others);
  if (isWrittenAlone && estimatedBytes <= STICKY_BYTES) return null;

  // An idle partition proves an imbalance only if the capture would have shown writes to it. That holds for the partitions with captured
  // traffic, and for those whose leader is captured. These two sets overlap, so the larger count is used instead of the sum.
  const usedLogs = logs.filter((log) => log.recordsProduced !== null || log.bytesConsumed !== null);
  const visiblePartitions = Math.max(usedLogs.length, countLedBy(topic, capturedBrokers));
  if (visiblePartitions < 2) return null;

  const span = spanOf(flows.flatMap(({ first, request }) => [first, request.answeredAt]));
  const seconds = elapsed(span.first, span.last) / 1000;
  const isRealLoad = seconds >= MIN_SECONDS && hasBusyMinute(busiest, seconds);
  if (!isRealLoad) return null;

  // Each of several producers can stick to another partition at the same time.
  const mayBeSticky = isWrittenAlone || flows.length > 1;
  return { log: busiest, produce, flows, span, topicRecords: sumOf(logs, recordsWritten), visiblePartitions, mayBeSticky };
}

function describe(hotPartition: HotPartition): Finding {
  const { log, flows, span, topicRecords, visiblePartitions, mayBeSticky } = hotPartition;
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
      flows.length === 1 ? message`all came from ${say.clients(clients)}` : message`its producers include ${say.clients(clients)}`,
    ],
    doubt: mayBeSticky
      ? message`this can be normal for records without a key, which stick to one partition for batch.size bytes; the keys were not examined`
      : null,
    about: { topics: [topic], clients },
    count: records,
    ...span,
    resource: topic,
    evidence: { view: 'traffic', rows: 'partition', resource: topic },
    subjects: [partition],
  });
}

/** Clients that certainly wrote to the hot partition, and a request of the first of them, preferably one to that partition. */
function producersOf({ log, produce, flows, topicRecords }: HotPartition) {
  // A producer that sent more records than all other partitions received must have written to the hot one.
  const recordsElsewhere = topicRecords - recordsWritten(log);
  const requestsOfLargeProducers = flows.filter((flow) => flow.records > recordsElsewhere).map(({ request }) => request);
  const firstRequest = requestsOfLargeProducers[0] ?? produce;
  return {
    clients: [firstRequest, ...requestsOfLargeProducers].map(({ client }) => client),
    exampleRequest: firstRequest.client === produce.client ? produce : firstRequest,
  };
}

/** Includes the records whose outcome the capture doesn't show, as with acks=0. */
function recordsWritten({ recordsProduced, recordsUnconfirmed }: PartitionLog): number {
  return (recordsProduced ?? 0) + (recordsUnconfirmed ?? 0);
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

function isHot(hot: PartitionLog, others: readonly PartitionLog[]): boolean {
  return recordsWritten(hot) >= Math.max(MIN_RECORDS, HOT_FACTOR * maxOf(others, growthOf));
}

/** How many records a partition received. Its high watermark also shows writes through a broker that isn't in the capture. */
function growthOf(log: PartitionLog): number {
  const firstOffset = log.highWatermark.first?.value ?? 0;
  const lastOffset = log.highWatermark.value ?? 0;
  return Math.max(recordsWritten(log), lastOffset - firstOffset);
}

/**
 * Whether another partition was written at the same time. That rules out the sticky partitioner, which writes to one partition at a time.
 */
function isWrittenAlongside(hot: PartitionLog, others: readonly PartitionLog[]): boolean {
  const hotSeconds = secondsWithWrites(hot);
  return others.some((log) => {
    const sharedSeconds = [...secondsWithWrites(log)].filter((second) => hotSeconds.has(second));
    return sharedSeconds.length >= MIN_SECONDS;
  });
}

function secondsWithWrites({ highWatermark }: PartitionLog): Set<number> {
  // The first point is only the initial value.
  const changes = highWatermark.points().slice(1);
  return new Set(changes.map(({ time }) => Math.floor(time)));
}

/** How many partitions of a topic these brokers lead. */
function countLedBy(topic: Topic, brokers: ReadonlySet<Broker | null>): number {
  let count = 0;
  for (let index = 0; topic.stateOf(index) !== undefined; index++) if (brokers.has(topic.partition(index).leader)) count++;
  return count;
}
