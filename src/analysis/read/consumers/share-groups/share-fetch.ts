import type { CountingStores } from '../../../model/counts.ts';
import type { StoredFlow } from '../../../model/traffic/traffic-entries.ts';
import type { ReadExchange } from '../../handler.ts';
import { batchesOf, lacksPartitions, latencyNanos, NO_WATERMARKS, reportProblem } from '../../traffic/partitions.ts';

/**
 * Counts the records that a member of a share group fetches. A "flow" counts what one client read from one topic. An "outline" has the
 * topics and partitions of a message, without its records.
 */
export function readShareFetch(
  { request, requestBody, decoded, responseOutline }: ReadExchange<'ShareFetch'>,
  { traffic }: CountingStores,
): void {
  // A flow counts a request once, even if this is called for both the request and the response.
  const countRequestFor = (topicId: string): StoredFlow | null => {
    const isId = true;
    const flow = traffic.recordRequest(request, 'consumer', topicId, isId, latencyNanos(decoded));
    if (flow !== null) flow.shareGroup = requestBody?.groupId ?? flow.shareGroup;
    return flow;
  };

  for (const { topicId } of requestBody?.topics ?? []) {
    const flow = countRequestFor(topicId);
    if (flow && responseOutline?.errorCode) traffic.recordError(flow, responseOutline.errorCode);
  }

  for (const fetchedTopic of responseOutline?.topics ?? []) {
    const { topic } = fetchedTopic;
    const flow = countRequestFor(topic);
    if (!flow) continue;
    if (lacksPartitions(fetchedTopic)) flow.uncounted++;

    for (const outline of fetchedTopic.partitions) {
      const { partition, errorCode } = outline;
      // The captured part of the response ends before this partition's result.
      if (errorCode === null) continue;

      const sentBatches = batchesOf(decoded, 'response', outline);
      reportProblem(decoded, 'response', partition, sentBatches);
      // Whole batches are sent, but a member gets only the records that it acquired (KIP-932).
      const batches = { ...sentBatches, records: Math.min(sentBatches.records, outline.acquiredRecords) };
      traffic.recordFetch(flow, { request, topic, partition, errorCode, ...NO_WATERMARKS, batches });
    }
  }
}
