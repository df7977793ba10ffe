import { firstErrorCode } from '../../../protocol/decode/first-error.ts';
import { END_TXN } from '../../../protocol/schema/api-keys.ts';
import type { Transaction } from '../../model/producers/transactions/transaction.ts';
import type { Handler } from '../handler.ts';

/** Only producers with transactions v2 send this version of EndTxn (KIP-890). */
const TRANSACTIONS_V2 = 5;

/**
 * Whether transactions commit or abort. consumers/fetched-records.ts adds the markers that consumers fetch. The handler `transactions`
 * must see each exchange first.
 */
export const abortRuns: Handler = {
  EndTxn({ request, requestBody, responseBody, decoded }, model) {
    if (requestBody === null || responseBody?.errorCode !== 0) return;

    const transaction = model.transactions.namedBy(request, requestBody);
    const isV2 = decoded.exchange.apiVersion >= TRANSACTIONS_V2;
    model.abortRuns.recordEndTxn(request, requestBody, !requestBody.committed, transaction ? hadRecords(transaction, isV2) : null);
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

/** Null if unknown. Before transactions v2, a producer adds its partitions at the coordinator, even if their leaders aren't captured. */
function hadRecords({ hasRecords, hasGap, request }: Transaction, isV2: boolean): boolean | null {
  if (hasRecords) return true;

  const isOnlyEndCaptured = request.apiKey === END_TXN;
  return isV2 || hasGap || isOnlyEndCaptured ? null : false;
}
