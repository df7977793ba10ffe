import { groupBy, maxOf, type NonEmpty, sumOf, unique } from '../../../base/collections.ts';
import { elapsed, spanOf } from '../../../request/instants.ts';
import { message } from '../../../wording/message.ts';
import type { Broker } from '../../entities/brokers.ts';
import { logsOf, type PartitionLog, type Topic } from '../../entities/topics.ts';
import { atServers, type Finding, findingFrom, type Rule } from '../../findings/rule.ts';
import * as say from '../../wording/say.ts';

/** A partition that never gets this many records within a minute is no load for a broker or a consumer. */
const MIN_RECORDS = 200;
const WINDOW_SECONDS = 60;
/** A hot partition receives at least this multiple of the records of the second busiest. */
const FACTOR = 3;
/** Records without a key stick to one partition for `batch.size` bytes (KIP-794). This is many times the default `batch.size`. */
const STICKY_BYTES = 256 * 1024;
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
    const all = [...logsOf(model).values()];
    const busy = new Set(all.filter((log) => written(log) >= MIN_RECORDS).map(({ topic }) => topic));
    if (busy.size === 0) return;
    const servers = unique(all, ({ server }) => server);
    const captured = new Set(atServers(model, servers).brokers);
    const candidates = all.filter(({ topic }) => busy.has(topic));
    for (const logs of groupBy(candidates, ({ topic }) => topic).values()) {
      const finding = hotPartitionAmong(logs, captured);
      if (finding !== null) yield finding;
    }
  },
};

/** `logs` are those of one topic, and `captured` are the brokers whose traffic the capture shows. */
function hotPartitionAmong(logs: NonEmpty<PartitionLog>, captured: ReadonlySet<Broker>): Finding | null {
  const [hot, ...others] = logs.sort((one, other) => written(other) - written(one));
  const { producer, partition, topic } = hot;
  const flows = topic.flows.filter(({ role, records }) => role === 'producer' && records > 0);
  if (producer === null || flows.length === 0 || !isHot(hot, others)) return null;
  const records = written(hot);
  const totalRecords = sumOf(logs, written);
  const bytes = (records * sumOf(flows, (flow) => flow.bytes)) / sumOf(flows, (flow) => flow.records);
  const mayBeSticky = !isWrittenAlongside(hot, others);
  if (mayBeSticky && bytes <= STICKY_BYTES) return null;
  const used = logs.filter((log) => (log.recordsProduced ?? log.bytesConsumed) !== null).length;
  const seenPartitions = Math.max(used, countLedBy(topic, captured));
  const span = spanOf(flows.flatMap(({ first, request }) => [first, request.answeredAt]));
  const seconds = elapsed(span.first, span.last) / 1000;
  if (seenPartitions < 2 || !(seconds >= MIN_SECONDS) || !hasBusyMinute(hot, seconds)) return null;

  // A producer that sent more records than all other partitions received must have written to the hot one.
  const certain = flows.filter((flow) => flow.records > totalRecords - records).map(({ request }) => request);
  const [request = producer] = certain;
  const clients = [request, ...certain].map(({ client }) => client);
  const among =
    seenPartitions === topic.partitionCount
      ? message`the topic's ${seenPartitions} partitions`
      : message`the ${seenPartitions} partitions in the capture`;
  const name = say.partitions([partition]);
  return findingFrom([request.client === producer.client ? producer : request], {
    title: message`${name} received ${Math.floor((100 * records) / totalRecords)} % of the records`,
    text: [
      message`${name} took ${say.number(records)} of the ${say.pluralize(totalRecords, 'record')} written to ${among}`,
      flows.length === 1 ? message`all came from ${say.clients(clients)}` : message`its producers include ${say.clients(clients)}`,
    ],
    // Each of several producers can stick to another partition at the same time.
    doubt:
      mayBeSticky || flows.length > 1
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

function written({ recordsProduced, recordsUnconfirmed }: PartitionLog): number {
  return (recordsProduced ?? 0) + (recordsUnconfirmed ?? 0);
}

/** The average rate is known even with acks=0. The high watermark also shows a busy period among quiet hours. */
function hasBusyMinute(log: PartitionLog, seconds: number): boolean {
  if (written(log) / seconds >= MIN_RECORDS / WINDOW_SECONDS) return true;

  const { highWatermark } = log;
  return highWatermark.points().some(({ time, value }) => (highWatermark.at(time + WINDOW_SECONDS) ?? value) - value >= MIN_RECORDS);
}

function isHot(hot: PartitionLog, others: readonly PartitionLog[]): boolean {
  // The high watermark also shows what was written through a broker that isn't in the capture.
  const grown = (log: PartitionLog) => Math.max(written(log), (log.highWatermark.value ?? 0) - (log.highWatermark.first?.value ?? 0));
  return written(hot) >= Math.max(MIN_RECORDS, FACTOR * maxOf(others, grown));
}

/**
 * Whether another partition was written at the same time. That rules out the sticky partitioner, which writes to one partition at a time.
 */
function isWrittenAlongside(hot: PartitionLog, others: readonly PartitionLog[]): boolean {
  const active = ({ highWatermark }: PartitionLog) =>
    new Set(
      highWatermark
        .points()
        .slice(1)
        .map(({ time }) => Math.floor(time)),
    );
  const hotSeconds = active(hot);
  const isConcurrent = (log: PartitionLog) => [...active(log)].filter((second) => hotSeconds.has(second)).length >= MIN_SECONDS;
  return others.some(isConcurrent);
}

/** How many partitions of a topic these brokers lead. */
function countLedBy(topic: Topic, brokers: ReadonlySet<Broker | null>): number {
  let count = 0;
  for (let index = 0; topic.stateOf(index) !== undefined; index++) if (brokers.has(topic.partition(index).leader)) count++;
  return count;
}
