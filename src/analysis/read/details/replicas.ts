import type { TopicOutline } from '../../../protocol/decode/outline.ts';
import { BROKER } from '../../../protocol/schema/enums.ts';
import type { Details } from '../../model/details/details.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { ByPartition, batchesOf } from '../partitions.ts';
import type { Reader } from '../reader.ts';
import { producedPartitions } from './partitions.ts';

/** Reads how followers copy the chosen topics, or for a broker all topics, and which partitions are being reassigned. */
export function replicaDetails({ replicas }: Details, choice: SubjectChoice, scope: Scope): Reader {
  const isChosen = ({ topic }: TopicOutline) => choice.asksFor(BROKER) || choice.hasTopic(topic);
  let hasFollowers = false;
  return {
    Produce(exchange, { topics }) {
      const { origin, decoded } = exchange;
      if (!hasFollowers || !scope.overlaps(origin.first)) return;
      for (const { event } of producedPartitions(exchange, isChosen)) {
        const { topic, partition, errorCode, baseOffset, batches } = event;
        if (errorCode === 0 && baseOffset >= 0 && batches.records > 0)
          replicas.appended(
            { origin, topic: topics.name(topic), partition },
            baseOffset + batches.records,
            decoded.exchange.waited?.nanos ?? 0,
          );
      }
    },

    Fetch({ origin, decoded, requestOutline: request, responseOutline: response }, { topics }) {
      const nodeId = request?.replicaId ?? -1;
      if (request === null || nodeId < 0 || decoded.isOfMetadataLog || !scope.overlaps(origin.first, null)) return;
      hasFollowers = true;
      const logOf = (topic: string, partition: number) => replicas.logOf({ origin, topic: topics.name(topic), partition });
      for (const { topic, partitions } of response?.topics.filter(isChosen) ?? []) {
        for (const data of partitions) {
          const log = logOf(topic, data.partition);
          const follower = log.follower(nodeId, origin);
          if (data.errorCode) follower?.redirected();
          else log.reaches(Math.max(data.highWatermark, batchesOf(decoded, 'response', data).nextOffset), origin);
        }
      }
      for (const { topic, partitions } of request.topics.filter(isChosen))
        for (const { partition, offset } of partitions)
          if (offset >= 0) logOf(topic, partition).follower(nodeId, origin)?.fetched(offset, origin);
    },

    AlterPartitionReassignments({ origin, request, response }, { topics }) {
      if (request === null || response?.errorCode !== 0 || !scope.overlaps(origin.first, null)) return;
      const errors = new ByPartition<number>();
      for (const { name, partitions } of response.responses)
        for (const each of partitions) errors.set(name, each.partitionIndex, each.errorCode);
      for (const { name: topic, partitions } of request.topics) {
        for (const { partitionIndex: partition, replicas: target } of partitions) {
          const before = topics.partition(topic, partition, origin.server)?.replicas ?? [];
          const adding = target && before.length > 0 ? target.filter((nodeId) => !before.includes(nodeId)) : null;
          const isRemoving = before.some((nodeId) => target?.includes(nodeId) === false);
          if (errors.get(topic, partition) === 0)
            replicas.reassigned({ origin, topic, partition, target: target && [...target], adding, isRemoving });
        }
      }
    },

    // The response leaves out the partitions that aren't being reassigned (KIP-455).
    ListPartitionReassignments({ origin, request, response }) {
      if (request === null || response?.errorCode !== 0 || !scope.overlaps(origin.first, null)) return;
      if (request.topics === null) replicas.listings.set(origin.server, 'latest', origin);
      for (const { name: topic, partitionIndexes } of request.topics ?? [])
        for (const partition of partitionIndexes)
          replicas.reassigned({ origin, topic, partition, target: null, adding: null, isRemoving: false });
      for (const { name: topic, partitions } of response.topics) {
        for (const { partitionIndex: partition, replicas: all, addingReplicas, removingReplicas } of partitions) {
          const removing = new Set(removingReplicas);
          replicas.reassigned({
            origin,
            topic,
            partition,
            target: all.filter((nodeId) => !removing.has(nodeId)),
            adding: [...addingReplicas],
            isRemoving: removing.size > 0,
          });
        }
      }
    },
  };
}
