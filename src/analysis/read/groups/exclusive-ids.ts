import { firstErrorCode } from '../../../protocol/decode/first-error.ts';
import { errorCodesOf, memberFencingErrors, producerFencingErrors } from '../../../protocol/schema/error-codes.ts';
import type { IdUse } from '../../model/groups/exclusive-ids.ts';
import type { Model } from '../../model/model.ts';
import type { Api, Handler, ReadExchange } from '../handler.ts';
import { batchesOf } from '../traffic/partitions.ts';

const [CONCURRENT_TRANSACTIONS] = errorCodesOf('CONCURRENT_TRANSACTIONS');
/** What a commit gets if its transaction is long over, depending on the version and on what became of the transactional.id. */
const lateCommitErrors = new Set([...producerFencingErrors, ...errorCodesOf('INVALID_TXN_STATE', 'INVALID_PRODUCER_ID_MAPPING')]);
const NO_EPOCH = -1;
const fencesProducer = (errorCode: number) => producerFencingErrors.has(errorCode);
const fencesMember = (errorCode: number) => memberFencingErrors.has(errorCode);

type TransactionApi = 'AddOffsetsToTxn' | 'TxnOffsetCommit' | 'EndTxn';
type ClassicGroupApi = 'SyncGroup' | 'Heartbeat' | 'OffsetCommit';

/** Reads which client uses each `transactional.id` or `group.instance.id`, and which clients are fenced because another one took it. */
export const exclusiveIds: Handler = {
  InitProducerId: readInitProducerId,
  AddPartitionsToTxn(exchange, model) {
    const { requestBody } = exchange;
    const id = requestBody?.v3AndBelowTransactionalId;
    if (id) recordUse(exchange, model, { id, group: null, producerEpoch: requestBody.v3AndBelowProducerEpoch ?? null });
  },
  AddOffsetsToTxn: readTransactionalId,
  TxnOffsetCommit: readTransactionalId,
  EndTxn: readEndTxn,
  Produce: readProduce,

  JoinGroup: readJoin,
  SyncGroup: readInstanceId,
  Heartbeat: readInstanceId,
  OffsetCommit: readInstanceId,
  ConsumerGroupHeartbeat(exchange, model) {
    const { requestBody } = exchange;
    const id = requestBody?.instanceId;
    if (id) recordUse(exchange, model, { id, group: requestBody.groupId, memberId: requestBody.memberId || null });
  },
};

function readTransactionalId(exchange: ReadExchange<TransactionApi>, model: Model): void {
  const { requestBody } = exchange;
  const id = requestBody?.transactionalId;
  if (id) recordUse(exchange, model, { id, group: null, producerEpoch: requestBody.producerEpoch });
}

function readProduce(exchange: ReadExchange<'Produce'>, model: Model): void {
  // The outline is cheaper to read than the body.
  const { requestOutline, decoded } = exchange;
  const id = requestOutline?.transactionalId;
  if (!id) return;

  const partition = requestOutline.topics[0]?.partitions[0];
  const epoch = partition ? batchesOf(decoded, 'request', partition).producerEpoch : NO_EPOCH;
  recordUse(exchange, model, { id, group: null, producerEpoch: epoch === NO_EPOCH ? null : epoch });
}

/**
 * If the old instance has an open transaction, the coordinator fences it at once, and tells the new one to retry until that transaction is
 * aborted (`TransactionCoordinator.prepareInitProducerIdTransit`).
 */
function readInitProducerId(exchange: ReadExchange<'InitProducerId'>, model: Model): void {
  const { request, requestBody, responseBody } = exchange;
  const id = requestBody?.transactionalId;
  if (!id || responseBody === null) return;

  const ownEpoch = requestBody.producerEpoch ?? NO_EPOCH;
  const isNewProducer = ownEpoch === NO_EPOCH;
  // Until a new producer gets its epoch, all epochs are those of earlier producers.
  const newEpoch = responseBody.errorCode === 0 ? responseBody.producerEpoch : Number.POSITIVE_INFINITY;
  const use = { id, group: null, producerEpoch: isNewProducer ? newEpoch : ownEpoch, isNewProducer };
  if (responseBody.errorCode === CONCURRENT_TRANSACTIONS) model.exclusiveIds.recordHolder(request, use);
  else recordUse(exchange, model, use);
}

/**
 * Like {@link readTransactionalId}, except for two cases in which a fencing error doesn't mean that two clients compete for the id:
 * - The request commits a transaction that is already committed.
 * - The request ends a transaction of another client.
 *
 * Both occur when a stream processing job is restored from a checkpoint. The new process then commits the transactions of the previous
 * process, with the old producer id and epoch.
 */
function readEndTxn(exchange: ReadExchange<'EndTxn'>, model: Model): void {
  const { request, requestBody, responseBody } = exchange;
  if (requestBody === null || responseBody === null) return;

  const { errorCode } = responseBody;
  // A restored job has new connections. One that was open before the capture belongs to the producer that began the transaction.
  const isLateCommit = requestBody.committed && lateCommitErrors.has(errorCode) && exchange.connectionState.connection.fromStart;
  if (isLateCommit && model.transactions.namedBy(request, requestBody) === undefined)
    model.exclusiveIds.recordUnmatchedCommit(request, requestBody.transactionalId);

  const refusedTransaction = fencesProducer(errorCode) ? model.transactions.namedBy(request, requestBody) : undefined;
  if (requestBody.committed && refusedTransaction?.outcome === 'committed') {
    model.exclusiveIds.repeatedCommits.set(request, { request, errorCode, transaction: refusedTransaction });
    return;
  }

  const isOfOtherClient = refusedTransaction !== undefined && refusedTransaction.client !== request.client;
  if (!isOfOtherClient) readTransactionalId(exchange, model);
}

function readInstanceId(exchange: ReadExchange<ClassicGroupApi>, model: Model): void {
  const { requestBody } = exchange;
  const id = requestBody?.groupInstanceId;
  if (id) recordUse(exchange, model, { id, group: requestBody.groupId, memberId: requestBody.memberId || null });
}

/** A new instance learns its member id from the response. */
function readJoin(exchange: ReadExchange<'JoinGroup'>, model: Model): void {
  const { requestBody, responseBody } = exchange;
  const id = requestBody?.groupInstanceId;
  if (id) recordUse(exchange, model, { id, group: requestBody.groupId, memberId: requestBody.memberId || responseBody?.memberId || null });
}

/** Records the sender of a request as the holder of an id, or as fenced, depending on the response. */
function recordUse<Name extends Api>({ request, responseBody, decoded }: ReadExchange<Name>, model: Model, use: IdUse): void {
  if (responseBody === null || decoded.response === null) return;

  const isProducer = use.group === null;
  const fencingError = firstErrorCode(decoded.response, isProducer ? fencesProducer : fencesMember);
  if (fencingError === null) {
    // Only a response with a top-level error code can confirm the holder. Produce and OffsetCommit, for example, have none.
    const isAccepted = 'errorCode' in responseBody && responseBody.errorCode === 0;
    if (isAccepted) model.exclusiveIds.recordHolder(request, use);
    return;
  }

  // A producer gets the same errors after its transaction has timed out.
  if (isProducer && model.transactions.isRefusedAfterTimeout(request, use.id)) return;
  model.exclusiveIds.recordFencing(request, use, fencingError);
}
