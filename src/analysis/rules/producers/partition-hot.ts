import { indexed, maxOf, sumOf, unique } from '../../../base/collections.ts';
import { message } from '../../../contract/message.ts';
import type { Broker } from '../../entities/brokers.ts';
import { type Flow, logsOf, type Partition, type PartitionLog, type Topic } from '../../entities/topics.ts';
import { aboutResource, atServers, type Finding, type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { elapsed, spanOf } from '../../instants.ts';
import type { Origin } from '../../model/clients.ts';
import type { Cluster } from '../../model/cluster.ts';

const MIN_RECORDS = 200;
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
    routineWhen:
      'The volume is low, or the records of one key must stay in order. Records without a key also stick to one partition for ' +
      'batch.size bytes.',
    action: 'Look for a dominant key or a fixed partition in the producer. Adding partitions does not spread the records of one key.',
  },
  *find(cluster) {
    for (const hot of detectHotPartitions(cluster)) yield describe(hot);
  },
};

interface HotPartition {
  readonly partition: Partition;
  readonly records: number;
  /** The records of the whole topic. */
  readonly totalRecords: number;
  /** The partitions whose traffic the capture would show. */
  readonly seenPartitions: number;
  readonly flows: readonly Flow[];
  /** A request that wrote to the partition. */
  readonly producer: Origin;
  readonly mayBeSticky: boolean;
}

function* detectHotPartitions(cluster: Cluster): Generator<HotPartition> {
  const all = [...logsOf(cluster).values()];
  const busy = new Set(all.filter((log) => written(log) >= MIN_RECORDS).map(({ topic }) => topic));
  if (busy.size === 0) return;
  const captured = new Set(
    atServers(
      cluster,
      unique(all, ({ server }) => server),
    ).brokers,
  );
  const candidates = all.filter(({ topic }) => busy.has(topic));
  for (const [topic, logs] of indexed(candidates, (log) => log.topic)) {
    const [hot, ...others] = logs.sort((one, other) => written(other) - written(one));
    const { producer, partition } = hot;
    const flows = topic.flows.filter(({ role, records }) => role === 'producer' && records > 0);
    if (producer === null || flows.length === 0 || !isHot(hot, others)) continue;
    const bytes = (written(hot) * sumOf(flows, (flow) => flow.bytes)) / sumOf(flows, (flow) => flow.records);
    const mayBeSticky = !isWrittenAlongside(hot, others);
    if (mayBeSticky && bytes <= STICKY_BYTES) continue;
    const used = logs.filter((log) => (log.recordsProduced ?? log.bytesConsumed) !== null).length;
    const seenPartitions = Math.max(used, countLedBy(topic, captured));
    const { first, last } = spanOfFlows(flows);
    if (seenPartitions < 2 || !(elapsed(first, last) >= MIN_SECONDS * 1000)) continue;
    yield { partition, records: written(hot), totalRecords: sumOf(logs, written), seenPartitions, flows, producer, mayBeSticky };
  }
}

function describe({ partition, records, totalRecords, seenPartitions, flows, producer, mayBeSticky }: HotPartition): Finding {
  const { topic } = partition;
  // A producer that sent more records than all other partitions received must have written to the hot one.
  const certain = flows.filter((flow) => flow.records > totalRecords - records).map(({ origin }) => origin);
  const [origin = producer] = certain;
  const clients = [origin, ...certain].map(({ client }) => client);
  const among =
    seenPartitions === topic.partitionCount
      ? message`the topic's ${seenPartitions} partitions`
      : message`the ${seenPartitions} partitions in the capture`;
  const name = say.partitions([partition]);
  return {
    title: message`${name} received ${Math.floor((100 * records) / totalRecords)} % of the records`,
    text: [
      message`${name} took ${say.number(records)} of the ${say.counted(totalRecords, 'record')} written to ${among}`,
      flows.length === 1 ? message`all came from ${say.clients(clients)}` : message`its producers include ${say.clients(clients)}`,
      message`the partition is hot, probably because of a dominant key or a fixed partition in the producer`,
      mayBeSticky && message`the sticky partitioner can also cause this, if the records have no key and batch.size is large`,
    ],
    about: { topics: [topic], clients },
    count: records,
    ...spanOfFlows(flows),
    ...sentBy(origin.client === producer.client ? producer : origin),
    ...aboutResource(topic),
    evidence: { view: 'traffic', rows: 'partition', resource: topic },
    subjects: [partition],
  };
}

function spanOfFlows(flows: readonly Flow[]) {
  return spanOf(flows.flatMap(({ first, origin }) => [first, origin.last]));
}

function written({ recordsProduced, recordsUnconfirmed }: PartitionLog): number {
  return (recordsProduced ?? 0) + (recordsUnconfirmed ?? 0);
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
