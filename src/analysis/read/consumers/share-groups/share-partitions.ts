import { FINAL_EPOCH, shareTransfersOf } from '../../../../protocol/decode/shares.ts';
import type { Model } from '../../../model/model.ts';
import { secondsOf } from '../../../model/statistics/series.ts';
import type { Handler, ReadExchange } from '../../handler.ts';
import { ByPartition } from '../../traffic/partitions.ts';
import { advanceSession, endSession } from './share-sessions.ts';

/** `RecordState.ARCHIVED` */
const ARCHIVED = 4;
/** A group's first member gets epoch 1 or 2, depending on the release. Each later join and leave raises the epoch. */
const MAX_FIRST_MEMBER_EPOCH = 2;

/** Where share groups began, and what became of the records that their members acquired. */
export const sharePartitions: Handler = {
  ShareFetch: readTransfers,
  ShareAcknowledge: readTransfers,

  ShareGroupHeartbeat({ request, requestBody, responseBody }, model) {
    const isAcceptedJoin = requestBody?.memberEpoch === 0 && responseBody?.errorCode === 0;
    if (!isAcceptedJoin || responseBody.memberEpoch > MAX_FIRST_MEMBER_EPOCH) return;
    model.sharePartitions.creations.ensure(request.server, requestBody.groupId, () => request);
  },

  // The request names its topics, and the response adds their ids.
  AlterShareGroupOffsets({ request, requestBody, responseBody }, model) {
    if (requestBody === null) return;

    const startOffsets = new ByPartition<number>();
    for (const { topicName, partitions } of requestBody.topics)
      for (const { partitionIndex, startOffset } of partitions) startOffsets.set(topicName, partitionIndex, startOffset);

    for (const { topicName, topicId: topic, partitions } of responseBody?.responses ?? []) {
      for (const { partitionIndex: partition, errorCode } of partitions) {
        const startOffset = startOffsets.get(topicName, partition);
        if (errorCode !== 0 || startOffset === undefined || startOffset < 0) continue;
        model.sharePartitions.recordReset({ request, group: requestBody.groupId, topic, partition }, startOffset);
      }
    }
  },

  // A partition's leader sends this request and WriteShareGroupState to the share coordinator, so only a capture at a broker has them.
  ReadShareGroupState({ request, requestBody, responseBody }, model) {
    if (requestBody === null) return;
    for (const { topicId: topic, partitions } of responseBody?.results ?? [])
      for (const { partition, errorCode, startOffset } of partitions)
        if (errorCode === 0 && startOffset < 0)
          model.sharePartitions.recordMissingStartOffset({ request, group: requestBody.groupId, topic, partition });
  },

  WriteShareGroupState({ request, requestBody }, model) {
    if (requestBody === null) return;
    for (const { topicId: topic, partitions } of requestBody.topics) {
      for (const { partition, startOffset, stateBatches } of partitions) {
        const event = { request, group: requestBody.groupId, topic, partition };
        for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of stateBatches) {
          if (deliveryState !== ARCHIVED || lastOffset < firstOffset) continue;
          // Records below the start offset were archived only because retention deleted them.
          if (lastOffset < startOffset) continue;

          model.sharePartitions.markArchived(event, { first: firstOffset, next: lastOffset + 1, deliveryCount });
        }
      }
    }
  },

  gap: (connectionState) => endSession(connectionState, 'interrupted'),

  // The broker releases a member's records when its connection closes (`ShareSessionCache.java`).
  closed: (_, { at, by }, connectionState) =>
    endSession(connectionState, by === 'client' ? 'closed-by-member' : 'interrupted', secondsOf(at)),
};

/** A "transfer" is what one exchange acknowledges and acquires in one partition. */
function readTransfers(exchange: ReadExchange<'ShareFetch' | 'ShareAcknowledge'>, model: Model): void {
  const { request, requestBody, responseBody, connectionState } = exchange;
  if (!requestBody?.groupId) {
    endSession(connectionState, 'interrupted');
    return;
  }

  const session = advanceSession(connectionState, requestBody, request);
  // An unknown timeout is NaN, so that no comparison finds the lock expired.
  const lockMillis = responseBody?.acquisitionLockTimeoutMs || Number.NaN;
  for (const transfer of shareTransfersOf(requestBody, responseBody)) {
    const event = { request, group: requestBody.groupId, topic: transfer.topicId, partition: transfer.partition };
    model.sharePartitions.recordTransfer(event, transfer, session, lockMillis);
  }

  const sentAt = secondsOf(request.sentAt);
  if (responseBody?.errorCode !== 0) endSession(connectionState, 'interrupted', sentAt);
  else if (requestBody.shareSessionEpoch === FINAL_EPOCH) endSession(connectionState, 'closed-by-member', sentAt);
}
