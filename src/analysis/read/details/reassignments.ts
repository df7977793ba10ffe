import type { RequestInfo } from '../../../request/request-info.ts';
import type { Reassignment, ReplicaDetails } from '../../model/details/replicas.ts';
import type { Model } from '../../model/model.ts';
import type { ReadExchange } from '../handler.ts';
import { ByPartition } from '../traffic/partitions.ts';

export function readAlteredReassignments(
  exchange: ReadExchange<'AlterPartitionReassignments'>,
  details: ReplicaDetails,
  { topics }: Model,
): void {
  const { request, requestBody, responseBody } = exchange;
  if (requestBody === null || responseBody?.errorCode !== 0) return;

  const errorCodes = new ByPartition<number>();
  for (const { name, partitions } of responseBody.responses) {
    for (const { partitionIndex, errorCode } of partitions) errorCodes.set(name, partitionIndex, errorCode);
  }

  for (const { name: topic, partitions } of requestBody.topics) {
    for (const { partitionIndex: partition, replicas: target } of partitions) {
      if (errorCodes.get(topic, partition) !== 0) continue;

      const isCancellation = target === null;
      if (isCancellation) {
        details.recordReassignment(noReassignment(request, topic, partition));
        continue;
      }

      const currentReplicas = topics.partition(topic, partition, request.server)?.replicas ?? [];
      // If the capture doesn't show the current replicas, it is unknown (null) which replicas of the target are new.
      const adding = currentReplicas.length > 0 ? target.filter((nodeId) => !currentReplicas.includes(nodeId)) : null;
      const isRemoving = currentReplicas.some((nodeId) => !target.includes(nodeId));
      details.recordReassignment({ request, topic, partition, target: [...target], adding, isRemoving });
    }
  }
}

export function readListedReassignments(exchange: ReadExchange<'ListPartitionReassignments'>, details: ReplicaDetails): void {
  const { request, requestBody, responseBody } = exchange;
  if (requestBody === null || responseBody?.errorCode !== 0) return;

  const asksForAllTopics = requestBody.topics === null;
  // Only the latest complete listing of each cluster is kept, so the key is a constant.
  if (asksForAllTopics) details.listings.set(request.server, 'latest', request);

  // The response leaves out the partitions that aren't being reassigned (KIP-455), so all requested ones are reset first.
  for (const { name: topic, partitionIndexes } of requestBody.topics ?? []) {
    for (const partition of partitionIndexes) details.recordReassignment(noReassignment(request, topic, partition));
  }

  for (const { name: topic, partitions } of responseBody.topics) {
    for (const { partitionIndex: partition, replicas, addingReplicas, removingReplicas } of partitions) {
      const removing = new Set(removingReplicas);
      const target = replicas.filter((nodeId) => !removing.has(nodeId));
      details.recordReassignment({ request, topic, partition, target, adding: [...addingReplicas], isRemoving: removing.size > 0 });
    }
  }
}

function noReassignment(request: RequestInfo, topic: string, partition: number): Reassignment {
  return { request, topic, partition, target: null, adding: null, isRemoving: false };
}
