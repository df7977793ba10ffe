import { changed, embedded, int32, offsetFetch, range, topicList } from '../helpers/group-lab.ts';
import { metadata, type ScriptedExchange } from '../helpers/lab.ts';
import { batch, idOf, type Places, topicsOf } from '../helpers/traffic-lab.ts';
import type { Partition } from './partition.ts';
import type { Story, Topic } from './story.ts';

// Extends the builders of test/helpers to several topics. Exchanges are built with the time 0, which `Network.send` replaces.

export function placesOf(partitions: readonly Partition[], fieldsOf: (partition: Partition) => Places[string]): Places {
  return Object.fromEntries(partitions.map((partition) => [`${partition.topic.name}-${partition.index}`, fieldsOf(partition)]));
}

/** A story has thousands of batches of a few sizes, and copying one is much faster than encoding it. */
const batchesByCount = new Map<number, Buffer>();

export function recordsOf(count: number, baseOffset: number): Buffer[] {
  if (count === 0) return [];

  const template = batchesByCount.get(count) ?? batch(count);
  batchesByCount.set(count, template);

  const copy = Buffer.from(template);
  copy.writeBigInt64BE(BigInt(baseOffset));
  return [copy];
}

export function metadataOf(story: Story): ScriptedExchange {
  const replicaNodes = story.writing.acks === 'all' ? [1] : [1, 2];
  const replicas = { errorCode: 0, leaderId: 1, leaderEpoch: 0, replicaNodes, isrNodes: replicaNodes, offlineReplicas: [] };
  const topics = story.topics.map(({ name, partitionCount }) => ({
    errorCode: 0,
    name,
    topicId: idOf(name),
    isInternal: false,
    topicAuthorizedOperations: 0,
    partitions: range(partitionCount).map((partitionIndex) => ({ partitionIndex, ...replicas })),
  }));
  const brokers = (story.move ? [1, 2] : replicaNodes).map((id): [number, string, number] => [id, `10.0.0.${id}`, 9092]);
  return changed(metadata(0, brokers), { topics }, { topics });
}

export function offsetFetchOf(partitions: readonly Partition[]): ScriptedExchange {
  const requested = partitions.map(({ topic, index }) => ({ name: topic.name, partitionIndexes: [index] }));
  const offsets = placesOf(partitions, ({ committed }) => ({ committedOffset: committed, committedLeaderEpoch: -1, metadata: '' }));
  return changed(offsetFetch(0, 0), { topics: requested }, { topics: topicsOf(offsets) });
}

const hexArray = (items: readonly string[]) => int32(items.length) + items.join('');
const hexName = ({ name }: Topic) => topicList(name).slice(int32(1).length);

export function encodeSubscription(topics: readonly Topic[]): string {
  return embedded(hexArray(topics.map(hexName)));
}

export function encodeAssignment(partitions: readonly Partition[]): string {
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  const indexesIn = (topic: Topic) => partitions.filter((partition) => partition.topic === topic).map(({ index }) => int32(index));
  return embedded(hexArray(topics.map((topic) => hexName(topic) + hexArray(indexesIn(topic)))));
}
