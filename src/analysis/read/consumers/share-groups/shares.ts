import { shareTransfersOf } from '../../../../protocol/decode/shares.ts';
import type { CountingStores } from '../../../model/counts.ts';
import type { Handler, ReadExchange } from '../../handler.ts';

/**
 * Reads what the members of share groups acquire and acknowledge, and the lag that brokers report. An exchange that matches the user's
 * filter is read a second time, with the filter's own stores as `counts`.
 */
export const shareDeliveries: Handler = {
  ShareFetch: (exchange, model, counts = model) => countTransfers(exchange, counts),
  ShareAcknowledge: (exchange, model, counts = model) => countTransfers(exchange, counts),
  DescribeShareGroupOffsets: (exchange, model, counts = model) => readOffsets(exchange, counts),
};

function countTransfers(exchange: ReadExchange<'ShareFetch' | 'ShareAcknowledge'>, { shares }: CountingStores): void {
  const { request, requestBody, responseBody } = exchange;
  const group = requestBody?.groupId;
  if (!group) return;

  for (const transfer of shareTransfersOf(requestBody, responseBody)) {
    shares.recordTransfer({ request, group, topic: transfer.topicId, partition: transfer.partition }, transfer);
  }
}

function readOffsets({ request, responseBody }: ReadExchange<'DescribeShareGroupOffsets'>, { shares }: CountingStores): void {
  for (const { groupId: group, topics } of responseBody?.groups ?? []) {
    for (const { topicId: topic, partitions } of topics) {
      for (const { partitionIndex: partition, errorCode, startOffset, lag } of partitions) {
        if (errorCode !== 0 || startOffset < 0) continue;

        const hasLag = lag !== undefined && lag >= 0;
        shares.recordReport({ request, group, topic, partition }, startOffset, hasLag ? lag : null);
      }
    }
  }
}
