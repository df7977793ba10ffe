import type { Bodies } from '../../../protocol/decode/views.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP, UNKNOWN_OFFSET } from '../../../protocol/schema/special-values.ts';
import type { CountingStores } from '../../model/counts.ts';
import type { Model } from '../../model/model.ts';
import { countsForModel } from '../counts-for-model.ts';
import type { ReadExchange } from '../handler.ts';
import { ByPartition, CONSUMER_REPLICA_ID } from '../traffic/partitions.ts';
import { READ_COMMITTED } from './fetch-positions.ts';

/**
 * Reads the start and end offsets of logs that a consumer asked for. `counts` is the model, or the stores of the user's filter when
 * the exchange is read again for that.
 */
export function readListOffsets(
  { request, requestBody, responseBody }: ReadExchange<'ListOffsets'>,
  model: Model,
  counts: CountingStores,
): void {
  if (requestBody?.replicaId !== CONSUMER_REPLICA_ID || responseBody === null) return;

  const timestamps = requestedTimestamps(requestBody);
  const latestOffsetField = requestBody.isolationLevel === READ_COMMITTED ? 'lastStableOffset' : 'highWatermark';

  for (const { name: topic, partitions } of responseBody.topics) {
    for (const result of partitions) {
      const partition = result.partitionIndex;
      const timestamp = timestamps.get(topic, partition);
      const isStartOrEnd = timestamp === EARLIEST_TIMESTAMP || timestamp === LATEST_TIMESTAMP;
      if (result.errorCode !== 0 || !isStartOrEnd) continue;

      const offset = result.offset ?? result.oldStyleOffsets?.[0] ?? UNKNOWN_OFFSET;
      const watermarks = {
        request,
        topic,
        partition,
        highWatermark: UNKNOWN_OFFSET,
        lastStableOffset: UNKNOWN_OFFSET,
        logStartOffset: UNKNOWN_OFFSET,
      };
      if (timestamp === EARLIEST_TIMESTAMP) {
        watermarks.logStartOffset = offset;
        if (countsForModel(counts, model)) model.fetchers.recordListedStart(request.client, partition, offset);
      } else {
        watermarks[latestOffsetField] = offset;
        if (countsForModel(counts, model)) model.groupStarts.recordLogEnd({ request, topic, partition }, offset);
      }
      counts.traffic.recordWatermarks(watermarks);
    }
  }
}

export function requestedTimestamps({ topics }: Bodies['ListOffsetsRequest']): ByPartition<number> {
  const timestamps = new ByPartition<number>();
  for (const { name, partitions } of topics) {
    for (const { partitionIndex, timestamp } of partitions) timestamps.set(name, partitionIndex, timestamp);
  }
  return timestamps;
}
