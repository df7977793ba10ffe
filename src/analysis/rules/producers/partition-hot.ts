import { grouped, indexed, maxOf, sumOf } from '../../../printed/grouped.ts';
import { message } from '../../../printed/message.ts';
import { clusterIdOf } from '../../entities/brokers.ts';
import { topicAt } from '../../entities/topics.ts';
import { flowsOf, partitionsOf } from '../../entities/traffic.ts';
import { type Rule, sentBy } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { byResource } from '../../findings/see.ts';
import { elapsed, spanOf } from '../../instants.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { PartitionLog } from '../../model/traffic.ts';
import { aboutTopic, partitionsIn } from '../consumers/shared/consumers.ts';

const MIN_RECORDS = 200;
/** A hot partition takes so many times the records of the next one. */
const FACTOR = 3;
/** Records without a key stick to one partition for `batch.size` bytes (KIP-794); this is many times its default. */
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
    const busy = new Set(partitionsOf(cluster).flatMap((log) => (written(log) >= MIN_RECORDS ? log.topic : [])));
    const producersOf = indexed(
      flowsOf(cluster).filter(({ role, records, topic }) => role === 'producer' && records > 0 && busy.has(topic)),
      ({ topic }) => topic,
    );
    const captured = new Set(partitionsOf(cluster).map(({ server }) => cluster.brokers.nodeAt(server)));
    const candidates = partitionsOf(cluster).filter(({ topic }) => busy.has(topic));
    for (const logs of grouped(candidates, ({ topic, server }) => [topic, clusterIdOf(cluster, server)])) {
      const [hot, ...others] = logs.sort((one, other) => written(other) - written(one));
      const { topic, partition, producer } = hot;
      const flows = producersOf.get(topic) ?? [];
      if (producer === null || flows.length === 0 || !isHot(hot, others)) continue;
      const bytes = (written(hot) * sumOf(flows, (flow) => flow.bytes)) / sumOf(flows, (flow) => flow.records);
      const mayBeSticky = !isWrittenAlongside(hot, others);
      if (mayBeSticky && bytes <= STICKY_BYTES) continue;
      const count = cluster.topics.partitionCount(topic, hot.server);
      const seen = Math.max(
        logs.filter((log) => (log.recordsProduced ?? log.bytesConsumed) !== null).length,
        ledBy(cluster, hot, captured),
      );
      const span = spanOf(flows.flatMap(({ first, origin }) => [first, origin.last]));
      if (seen < 2 || !(elapsed(span.first, span.last) >= MIN_SECONDS * 1000)) continue;
      const total = sumOf(logs, written);
      const among = seen === count ? message`its ${seen} partitions` : message`the ${seen} partitions in the capture`;
      // A producer with more records than all other partitions took must have written to this one.
      const certain = flows.filter(({ records }) => records > total - written(hot)).map(({ origin }) => origin);
      const [origin = producer] = certain;
      const from = message`${flows.length === 1 ? 'all' : 'among them those'} from ${say.listed([origin, ...certain].map(say.sender))}`;
      const share = message`${written(hot)} of the ${say.counted(total, 'record')} written to ${among}, ${from}`;
      yield {
        message: mayBeSticky
          ? message`${partitionsIn(topic, [hot])} took ${share}: it is hot, unless they have no key and stick to it for a large batch.size`
          : message`${partitionsIn(topic, [hot])} is hot: it took ${share}`,
        count: written(hot),
        ...span,
        ...sentBy(origin.client === producer.client ? producer : origin),
        ...aboutTopic(topic),
        see: ['traffic', '--rows', 'partition', ...byResource('TOPIC', topic)],
        subjects: [topicAt(cluster, topic, hot.server).partition(partition)],
      };
    }
  },
};

function written({ recordsProduced, recordsUnconfirmed }: PartitionLog): number {
  return (recordsProduced ?? 0) + (recordsUnconfirmed ?? 0);
}

function isHot(hot: PartitionLog, others: readonly PartitionLog[]): boolean {
  // The high watermark also shows what was written through a broker that isn't in the capture.
  const grown = (log: PartitionLog) => Math.max(written(log), (log.highWatermark.value ?? 0) - (log.highWatermark.first?.value ?? 0));
  return written(hot) >= Math.max(MIN_RECORDS, FACTOR * maxOf(others, grown));
}

/** The sticky partitioner writes to one partition at a time. */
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
function ledBy({ topics }: Cluster, { topic, server }: PartitionLog, nodes: ReadonlySet<number | null>): number {
  let count = 0;
  for (let partition = 0; ; partition++) {
    const state = topics.partition(topic, partition, server);
    if (state === undefined) return count;
    if (nodes.has(state.leader)) count++;
  }
}
