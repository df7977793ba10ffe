import { BROKER } from '../../../protocol/schema/enums.ts';
import type { Details } from '../../model/details/details.ts';
import type { PartitionEvent } from '../../model/traffic-events.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import type { Handler, ReadExchange } from '../handler.ts';
import { ByPartition } from '../partitions.ts';

/** Reads how followers copy the chosen topics, or for a broker all topics, and which partitions are being reassigned. Must come after `fetches`. */
export function replicaDetails({ replicas }: Details, choice: SubjectChoice, scope: Scope): Handler {
  const isChosen = (topic: string) => choice.asksFor(BROKER) || choice.hasTopic(topic);
  const byName = ({ request, topic, partition }: PartitionEvent) => ({ request, topic: scope.model.topics.name(topic), partition });
  /** Negative for a consumer, and after the time window. */
  const followerOf = ({ request, requestOutline }: ReadExchange) =>
    scope.overlaps(request.sentAt, null) ? (requestOutline?.replicaId ?? -1) : -1;
  return {
    partitions: {
      produced(event, { decoded }) {
        const { request, topic, errorCode, baseOffset, batches } = event;
        if (errorCode === 0 && baseOffset >= 0 && batches.records > 0 && isChosen(topic) && scope.overlaps(request.sentAt))
          replicas.appended(byName(event), baseOffset + batches.records, decoded.exchange.waited?.nanos ?? 0);
      },

      fetched(event, exchange) {
        const nodeId = followerOf(exchange);
        if (nodeId < 0 || !isChosen(event.topic)) return;
        const log = replicas.logOf(byName(event));
        const follower = log.follower(nodeId, event.request);
        if (event.errorCode) follower?.redirected();
        else log.reaches(Math.max(event.highWatermark, event.batches.nextOffset), event.request);
      },
    },

    // The offsets that a follower asks for count only after the errors in its response.
    Fetch(exchange) {
      const { request, decoded, requestOutline } = exchange;
      const nodeId = followerOf(exchange);
      if (requestOutline === null || nodeId < 0 || decoded.isOfMetadataLog) return;
      for (const { topic, partitions } of requestOutline.topics)
        for (const { partition, offset } of isChosen(topic) ? partitions : [])
          if (offset >= 0) replicas.logOf(byName({ request, topic, partition })).follower(nodeId, request)?.fetched(offset, request);
    },

    AlterPartitionReassignments({ request, requestBody, responseBody }, { topics }) {
      if (requestBody === null || responseBody?.errorCode !== 0 || !scope.overlaps(request.sentAt, null)) return;
      const errors = new ByPartition<number>();
      for (const { name, partitions } of responseBody.responses)
        for (const each of partitions) errors.set(name, each.partitionIndex, each.errorCode);
      for (const { name: topic, partitions } of requestBody.topics) {
        for (const { partitionIndex: partition, replicas: target } of partitions) {
          const before = topics.partition(topic, partition, request.server)?.replicas ?? [];
          const adding = target && before.length > 0 ? target.filter((nodeId) => !before.includes(nodeId)) : null;
          const isRemoving = before.some((nodeId) => target?.includes(nodeId) === false);
          if (errors.get(topic, partition) === 0)
            replicas.reassigned({ request, topic, partition, target: target && [...target], adding, isRemoving });
        }
      }
    },

    // The response leaves out the partitions that aren't being reassigned (KIP-455).
    ListPartitionReassignments({ request, requestBody, responseBody }) {
      if (requestBody === null || responseBody?.errorCode !== 0 || !scope.overlaps(request.sentAt, null)) return;
      if (requestBody.topics === null) replicas.listings.set(request.server, 'latest', request);
      for (const { name: topic, partitionIndexes } of requestBody.topics ?? [])
        for (const partition of partitionIndexes)
          replicas.reassigned({ request, topic, partition, target: null, adding: null, isRemoving: false });
      for (const { name: topic, partitions } of responseBody.topics) {
        for (const { partitionIndex: partition, replicas: all, addingReplicas, removingReplicas } of partitions) {
          const removing = new Set(removingReplicas);
          replicas.reassigned({
            request,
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
