import { BROKER } from '../../../protocol/schema/enums.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Details } from '../../model/details/details.ts';
import type { Reassignment, ReplicaDetails } from '../../model/details/replicas.ts';
import type { Model } from '../../model/model.ts';
import type { PartitionEvent } from '../../model/traffic-events.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { followerIdOf, type Handler, type ReadExchange } from '../handler.ts';
import { ByPartition } from '../partitions.ts';
import { isAfterWindow } from './time-window.ts';

/**
 * Reads how followers copy the chosen topics, and which partitions are being reassigned. If the user chose a broker, all topics count.
 *
 * Each batch that a leader appends is unconfirmed until a follower fetches from an offset beyond it, which shows how long the follower took
 * to copy the batch. This handler must come after the `fetches` handler, which calls `partitions.fetched`.
 */
export function replicaDetails({ replicas }: Details, choice: SubjectChoice, scope: Scope): Handler {
  const isChosen = (topic: string) => choice.asksFor(BROKER) || choice.hasTopic(topic);
  const withTopicName = ({ request, topic, partition }: PartitionEvent) => ({ request, topic: scope.model.topics.name(topic), partition });

  return {
    partitions: {
      produced(event, { decoded }) {
        const { request, topic, errorCode, baseOffset, batches } = event;
        const isAppended = errorCode === 0 && baseOffset >= 0 && batches.records > 0;
        if (!isAppended || !isChosen(topic) || !scope.isInWindow(request.sentAt)) return;

        const queuedNanos = decoded.exchange.waited?.nanos ?? 0;
        const offsetAfterBatches = baseOffset + batches.records;
        replicas.recordAppend(withTopicName(event), offsetAfterBatches, queuedNanos);
      },

      fetched(event, { request, requestOutline }) {
        const nodeId = followerIdOf(requestOutline);
        if (nodeId === null || isAfterWindow(scope, request.sentAt) || !isChosen(event.topic)) return;

        const log = replicas.ensureLog(withTopicName(event));
        const follower = log.ensureFollower(nodeId, event.request);
        // After an error, the follower may get the unconfirmed batches from another leader, so they can't be timed. A successful response
        // shows that the log reaches both the high watermark and the end of the returned batches, which for a follower can be higher.
        if (event.errorCode) follower?.forgetUnconfirmedBatches();
        else log.raiseEnd(Math.max(event.highWatermark, event.batches.nextOffset), event.request);
      },
    },

    // This hook runs after `fetched`. If the Fetch failed, the unconfirmed batches are already forgotten, so its offset confirms none.
    Fetch({ request, decoded, requestOutline }) {
      if (requestOutline === null || decoded.isOfMetadataLog) return;
      const nodeId = followerIdOf(requestOutline);
      if (nodeId === null || isAfterWindow(scope, request.sentAt)) return;

      for (const { topic, partitions } of requestOutline.topics) {
        if (!isChosen(topic)) continue;

        for (const { partition, offset } of partitions) {
          if (offset < 0) continue;
          const log = replicas.ensureLog(withTopicName({ request, topic, partition }));
          log.ensureFollower(nodeId, request)?.recordFetch(offset, request);
        }
      }
    },

    AlterPartitionReassignments(exchange, model) {
      if (!isAfterWindow(scope, exchange.request.sentAt)) readAlteredReassignments(exchange, replicas, model);
    },

    ListPartitionReassignments(exchange) {
      if (!isAfterWindow(scope, exchange.request.sentAt)) readListedReassignments(exchange, replicas);
    },
  };
}

function readAlteredReassignments(exchange: ReadExchange<'AlterPartitionReassignments'>, details: ReplicaDetails, { topics }: Model): void {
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

function readListedReassignments(exchange: ReadExchange<'ListPartitionReassignments'>, details: ReplicaDetails): void {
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
