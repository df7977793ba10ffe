import { firstErrorCode } from '../../../protocol/decode/first-error.ts';
import { CONCURRENT_TRANSACTIONS } from '../../../protocol/schema/effective-error.ts';
import { notCoordinatorErrors } from '../../../protocol/schema/error-codes.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Model } from '../../model/model.ts';
import type { TransactionalProducer } from '../../model/producers/transactions/transaction.ts';
import type { Api, Handler, ReadExchange } from '../handler.ts';

/** When transactions begin, and who ends them. The handlers of Produce and Fetch add their batches and markers. */
export const transactions: Handler = {
  InitProducerId(exchange, model) {
    const { request, requestBody } = exchange;
    if (!requestBody?.transactionalId) return;

    const errorCode = recordCoordinatorResponse(exchange, model, requestBody.transactionalId);
    // CONCURRENT_TRANSACTIONS means that the coordinator is still ending the previous transaction, so that response is recorded too.
    const isProcessed = errorCode === 0 || errorCode === CONCURRENT_TRANSACTIONS;
    if (!isProcessed) return;

    // With two-phase commit, a transaction may outlive its producer, and has no timeout (KIP-939).
    if (requestBody.keepPreparedTxn) return;
    const timeoutMillis = requestBody.enable2Pc ? Number.POSITIVE_INFINITY : requestBody.transactionTimeoutMs;
    const acceptedTimeoutMillis = errorCode === 0 ? timeoutMillis : null;
    model.transactions.recordInitProducerId(request, requestBody.transactionalId, acceptedTimeoutMillis);
  },

  AddPartitionsToTxn(exchange, model) {
    const { request, requestBody } = exchange;
    if (requestBody === null) return;

    const transactionalId = requestBody.v3AndBelowTransactionalId;
    if (transactionalId) {
      const producerId = requestBody.v3AndBelowProducerId ?? -1;
      const producerEpoch = requestBody.v3AndBelowProducerEpoch ?? -1;
      const producer = { transactionalId, producerId, producerEpoch };
      const errorCode = recordCoordinatorResponse(exchange, model, transactionalId);
      if (errorCode === 0) model.transactions.recordAddedPartitions(request, producer, 'producer');
      else if (errorCode !== null) model.transactions.recordRefusal(request, producer, errorCode);
    }

    // From version 4 only brokers send this request, on behalf of producers.
    if (requestBody.transactions === undefined || errorCodeOf(exchange) !== 0) return;
    for (const transaction of requestBody.transactions) {
      if (!transaction.verifyOnly) model.transactions.recordAddedPartitions(request, transaction, 'broker');
    }
  },

  AddOffsetsToTxn(exchange, model) {
    const { request, requestBody } = exchange;
    if (requestBody === null) return;

    const errorCode = recordCoordinatorResponse(exchange, model, requestBody.transactionalId);
    recordResult(model, request, requestBody, errorCode);
  },

  // This request goes to the group coordinator, so it says nothing about the transaction coordinator.
  TxnOffsetCommit(exchange, model) {
    const { request, requestBody } = exchange;
    if (requestBody !== null) recordResult(model, request, requestBody, errorCodeOf(exchange));
  },

  EndTxn(exchange, model) {
    const { request, requestBody } = exchange;
    if (requestBody === null) return;

    const errorCode = recordCoordinatorResponse(exchange, model, requestBody.transactionalId);
    // Without a response, the producer is known to have asked for the end, but the outcome is unknown (null).
    if (errorCode === null) model.transactions.recordEndTxn(request, requestBody, null);
    else if (errorCode === 0) model.transactions.recordEndTxn(request, requestBody, requestBody.committed ? 'committed' : 'aborted');
    else model.transactions.recordRefusal(request, requestBody, errorCode, requestBody.committed);
  },

  WriteTxnMarkers({ request, requestBody }, model) {
    for (const { producerId, producerEpoch, transactionResult } of requestBody?.markers ?? [])
      model.transactions.recordWrittenMarker(request, producerId, producerEpoch, transactionResult ? 'committed' : 'aborted');
  },

  // Not an API: this is called when the capture lacks a part of a connection's data.
  gap: (connectionState, model) => model.transactions.recordGap(connectionState.connection.stream),
};

/** Records whether a server responded as the transaction coordinator of an id. Returns the error code, like {@link errorCodeOf}. */
function recordCoordinatorResponse<Name extends Api>(exchange: ReadExchange<Name>, model: Model, transactionalId: string): number | null {
  const errorCode = errorCodeOf(exchange);
  if (errorCode === null) return null;

  const isCoordinator = !notCoordinatorErrors.has(errorCode);
  model.transactions.recordCoordinator(exchange.request, transactionalId, exchange.connectionState.connection.stream, isCoordinator);
  return errorCode;
}

/** Records the result of a request that adds offsets to a transaction. */
function recordResult(model: Model, request: RequestInfo, producer: TransactionalProducer, errorCode: number | null): void {
  if (errorCode === 0) model.transactions.beginOrContinue(request, producer);
  else if (errorCode !== null) model.transactions.recordRefusal(request, producer, errorCode);
}

/** The first error of a response, or 0 if it has none; null without a response. */
function errorCodeOf<Name extends Api>({ responseBody, decoded }: ReadExchange<Name>): number | null {
  if (responseBody === null || decoded.response === null) return null;
  return firstErrorCode(decoded.response) ?? 0;
}
