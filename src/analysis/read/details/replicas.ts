import { BROKER } from '../../../protocol/schema/enums.ts';
import type { Details } from '../../model/details/details.ts';
import type { PartitionEvent } from '../../model/traffic/traffic-events.ts';
import type { Scope } from '../../scope/scope.ts';
import type { SubjectChoice } from '../../scope/subject-choice.ts';
import { followerIdOf, type Handler } from '../handler.ts';
import { readAlteredReassignments, readListedReassignments } from './reassignments.ts';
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
        if (event.errorCode) {
          // The follower may now get the unconfirmed batches from another leader, so they can't be timed.
          follower?.forgetUnconfirmedBatches();
          return;
        }

        // Unlike a consumer, a follower also gets the batches beyond the high watermark.
        log.raiseEnd(Math.max(event.highWatermark, event.batches.nextOffset), event.request);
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
