import { errorCodeOf } from '../helpers/error-codes.ts';
import { changed, connectionOnPort, endTxn, initProducerId } from '../helpers/group-lab.ts';
import type { ScriptedExchange } from '../helpers/lab.ts';
import { batch, fetchExchange, produce, topicsOf } from '../helpers/traffic-lab.ts';

// Builders of transactional traffic for transactional.id "pay" (producer id 7) on partition 0 of topic "orders".

export const OLD_EPOCH = errorCodeOf('INVALID_PRODUCER_EPOCH');
export const INVALID_STATE = errorCodeOf('INVALID_TXN_STATE');
export const CONCURRENT = errorCodeOf('CONCURRENT_TRANSACTIONS');
export const FENCED = errorCodeOf('PRODUCER_FENCED');
const TRANSACTIONAL = 0x10;
const MARKER = 0x30;

export const job = (...script: (ScriptedExchange | ScriptedExchange[])[]) => connectionOnPort('job', 0, ...script);

/** An InitProducerId exchange with a transaction timeout of 10 s. */
export const init = (at: number, errorCode = 0) =>
  changed(initProducerId(at, 'pay'), { transactionTimeoutMs: 10_000 }, { errorCode, producerEpoch: 0 });

/** An AddPartitionsToTxn exchange, which producers send in version 1 of the transaction protocol (before KIP-890). */
export function add(at: number, errorCode = 0): ScriptedExchange {
  const producer = { v3AndBelowTransactionalId: 'pay', v3AndBelowProducerId: 7, v3AndBelowProducerEpoch: 0 };
  const results = [{ name: 'orders', resultsByPartition: [{ partitionIndex: 0, partitionErrorCode: errorCode }] }];
  const request = { ...producer, v3AndBelowTopics: [{ name: 'orders', partitions: [0] }] };
  return { api: 24, version: 3, at, request, response: { throttleTimeMs: 0, resultsByTopicV3AndBelow: results } };
}

const records = (offset: number, producerEpoch: number) =>
  batch(3, { offset, attributes: TRANSACTIONAL, producerId: 7, producerEpoch, sequence: offset });

interface TransactionalWrite {
  readonly baseOffset: number;
  readonly producerEpoch?: number;
  readonly errorCode?: number;
}

/** A Produce exchange with one transactional batch of three records. */
export function write(at: number, { baseOffset, producerEpoch = 0, errorCode = 0 }: TransactionalWrite): ScriptedExchange {
  const scripted = produce(at, { 'orders-0': { records: [records(baseOffset, producerEpoch)], baseOffset, errorCode } });
  return changed(scripted, { transactionalId: 'pay' });
}

export const commit = (at: number, { producerEpoch = 0, errorCode = 0 } = {}) => changed(endTxn(at, 'pay', errorCode), { producerEpoch });
export const abort = (at: number, { producerEpoch = 0 } = {}) => changed(commit(at, { producerEpoch }), { committed: false });

/** A Fetch exchange that returns the three transactional records at `offset`, followed by their transaction marker. */
export function read(at: number, offset: number, { isAborted = true, markerEpoch = 1, isolationLevel = 1 } = {}): ScriptedExchange {
  const marker = batch(1, { offset: offset + 3, attributes: MARKER, producerId: 7, producerEpoch: markerEpoch });
  const abortedTransactions = isAborted && isolationLevel === 1 ? [{ producerId: 7, firstOffset: offset }] : null;
  const answered = { highWatermark: offset + 4, records: [records(offset, 0), marker], abortedTransactions };
  return fetchExchange(at, { 'orders-0': { fetchOffset: offset } }, { 'orders-0': answered }, { fields: { isolationLevel } });
}

/** A WriteTxnMarkers exchange. `transactionResult` is true for a commit and false for an abort. */
export function markers(at: number, producerEpoch: number, transactionResult: boolean): ScriptedExchange {
  const topics = [{ name: 'orders', partitionIndexes: [0] }];
  const request = { markers: [{ producerId: 7, producerEpoch, transactionResult, topics, coordinatorEpoch: 0 }] };
  return { api: 27, version: 1, at, request, response: { markers: [{ producerId: 7, topics: topicsOf({ 'orders-0': {} }) }] } };
}

/** A DescribeProducers exchange, in which the producer's open transaction begins at this offset. */
export function describeProducers(at: number, currentTxnStartOffset: number, producerId = 7): ScriptedExchange {
  const producer = { producerId, producerEpoch: 0, lastSequence: 0, lastTimestamp: 0, coordinatorEpoch: -1, currentTxnStartOffset };
  const request = { topics: [{ name: 'orders', partitionIndexes: [0] }] };
  const topics = topicsOf({ 'orders-0': { activeProducers: [producer] } });
  return { api: 61, version: 0, at, request, response: { throttleTimeMs: 0, topics } };
}

/** A ListTransactions exchange that lists the producer if `isListed` is set. */
export function listTransactions(at: number, isListed: boolean): ScriptedExchange {
  const transactionStates = isListed ? [{ transactionalId: 'pay', producerId: 7, transactionState: 'Ongoing' }] : [];
  const response = { throttleTimeMs: 0, errorCode: 0, unknownStateFilters: [], transactionStates };
  return { api: 66, version: 0, at, request: { stateFilters: [], producerIdFilters: [7] }, response };
}

/** A DescribeTransactions exchange that fails with TRANSACTIONAL_ID_NOT_FOUND. */
export function describeUnknownTransaction(at: number): ScriptedExchange {
  const producer = { transactionalId: 'pay', producerId: 0, producerEpoch: 0, transactionTimeoutMs: 0 };
  const state = { ...producer, transactionState: '', transactionStartTimeMs: 0, topics: [] };
  return changed(
    describeTransactions(at, []),
    {},
    { transactionStates: [{ ...state, errorCode: errorCodeOf('TRANSACTIONAL_ID_NOT_FOUND') }] },
  );
}

/** A DescribeTransactions exchange, in which the coordinator's transaction has these partitions of "orders". */
export function describeTransactions(at: number, partitions: readonly number[], transactionTimeoutMs = 900_000): ScriptedExchange {
  const producer = { errorCode: 0, transactionalId: 'pay', producerId: 7, producerEpoch: 0, transactionTimeoutMs };
  const transaction =
    partitions.length === 0
      ? { transactionState: 'Empty', transactionStartTimeMs: -1, topics: [] }
      : { transactionState: 'Ongoing', transactionStartTimeMs: 0, topics: [{ topic: 'orders', partitions: [...partitions] }] };
  const response = { throttleTimeMs: 0, transactionStates: [{ ...producer, ...transaction }] };
  return { api: 65, version: 0, at, request: { transactionalIds: ['pay'] }, response };
}
