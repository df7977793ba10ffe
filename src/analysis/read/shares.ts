import { shareTransfersOf } from '../../protocol/decode/shares.ts';
import type { ExchangeHook, Handler } from './handler.ts';

const countTransfers: ExchangeHook<'ShareFetch' | 'ShareAcknowledge'> = (
  { request, requestBody, responseBody },
  model,
  { shares } = model,
) => {
  const group = requestBody?.groupId;
  if (!group) return;
  for (const transfer of shareTransfersOf(requestBody, responseBody))
    shares.transferred({ request, group, topic: transfer.topicId, partition: transfer.partition }, transfer);
};

/** What the members of share groups acquire and acknowledge, and the lag that brokers report. */
export const shareDeliveries: Handler = {
  ShareFetch: countTransfers,
  ShareAcknowledge: countTransfers,
  DescribeShareGroupOffsets({ request, responseBody }, model, { shares } = model) {
    for (const { groupId: group, topics } of responseBody?.groups ?? [])
      for (const { topicId: topic, partitions } of topics)
        for (const { partitionIndex: partition, errorCode, startOffset, lag = -1 } of partitions)
          if (errorCode === 0 && startOffset >= 0) shares.reported({ request, group, topic, partition }, startOffset, lag < 0 ? null : lag);
  },
};
