import { firstErrorCode } from '../../../protocol/decode/first-error.ts';
import type { Handler } from '../handler.ts';

/** Whether transactions commit or abort. consumers/fetched-records.ts adds the markers that consumers fetch. */
export const abortRuns: Handler = {
  EndTxn({ request, requestBody, responseBody }, model) {
    if (requestBody !== null && responseBody?.errorCode === 0) model.abortRuns.recordEndTxn(request, requestBody, !requestBody.committed);
  },

  // In transactions v2, a producer sends only TxnOffsetCommit (KIP-890).
  AddOffsetsToTxn({ request, requestBody }, model) {
    if (requestBody !== null) model.abortRuns.recordGroup(request, requestBody.transactionalId, requestBody.groupId);
  },

  TxnOffsetCommit({ request, requestBody }, model) {
    if (requestBody !== null) model.abortRuns.recordGroup(request, requestBody.transactionalId, requestBody.groupId);
  },

  WriteTxnMarkers({ request, requestBody, decoded }, model) {
    // The coordinator sends refused markers again.
    if (requestBody === null || decoded.response === null || firstErrorCode(decoded.response)) return;

    for (const { producerId, transactionResult, topics } of requestBody.markers) {
      for (const { name: topic, partitionIndexes } of topics) {
        for (const partition of partitionIndexes)
          model.abortRuns.recordWrittenMarker({ request, topic, partition }, producerId, !transactionResult);
      }
    }
  },
};
