import type { CountingStores } from '../../../model/counts.ts';
import type { StoredTraffic } from '../../../model/traffic/traffic-entries.ts';
import type { ReadExchange } from '../../handler.ts';
import { batchesOf, lacksPartitions, latencyNanos, NO_WATERMARKS, reportProblem } from '../../traffic/partitions.ts';

/**
 * Counts the records that a member of a share group fetches. An "outline" has the topics and partitions of a message, without its records.
 */
export function readShareFetch(
  { request, requestBody, decoded, responseOutline }: ReadExchange<'ShareFetch'>,
  { traffic }: CountingStores,
): void {
  // A request is counted once, even if this is called for both the request and the response.
  const countRequestFor = (topicId: string): StoredTraffic | null => {
    const isId = true;
    const clientTraffic = traffic.recordRequest(request, 'consumer', topicId, isId, latencyNanos(decoded));
    if (clientTraffic !== null) clientTraffic.shareGroup = requestBody?.groupId ?? clientTraffic.shareGroup;
    return clientTraffic;
  };

  for (const { topicId } of requestBody?.topics ?? []) {
    const clientTraffic = countRequestFor(topicId);
    if (clientTraffic && responseOutline?.errorCode) traffic.recordError(clientTraffic, responseOutline.errorCode);
  }

  for (const fetchedTopic of responseOutline?.topics ?? []) {
    const { topic } = fetchedTopic;
    const clientTraffic = countRequestFor(topic);
    if (!clientTraffic) continue;
    if (lacksPartitions(fetchedTopic)) clientTraffic.uncounted++;

    for (const outline of fetchedTopic.partitions) {
      const { partition, errorCode } = outline;
      // The captured part of the response ends before this partition's result.
      if (errorCode === null) continue;

      const sentBatches = batchesOf(decoded, 'response', outline);
      reportProblem(decoded, 'response', partition, sentBatches);
      // Whole batches are sent, but a member gets only the records that it acquired (KIP-932).
      const batches = { ...sentBatches, records: Math.min(sentBatches.records, outline.acquiredRecords) };
      traffic.recordFetch(clientTraffic, { request, topic, partition, errorCode, ...NO_WATERMARKS, batches });
    }
  }
}
