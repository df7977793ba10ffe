import { changed, leaders, offsetFetch } from '../../helpers/group-lab.ts';
import type { ScriptedExchange } from '../../helpers/lab.ts';
import { batch, commit, fetchExchange, produce, topicsOf } from '../../helpers/traffic-lab.ts';
import type { TransactionState } from './coordinator.ts';
import type { Entry, Log, ProducerEpoch } from './log.ts';

// Exchanges are built with the time 0, which `Network.send` replaces.

export interface Identity extends ProducerEpoch {
  readonly transactionalId: string;
}

const ATTRIBUTES = { record: 0, transactional: 0x10, marker: 0x30 } as const;
const INPUT = 'requests-0';
const PROCESSOR_GROUP = 'payments';
const ORDERS = [{ name: 'orders', partitions: [0] }];

const exchange = (api: number, version: number, request: ScriptedExchange['request'], response: object): ScriptedExchange => ({
  api,
  version,
  at: 0,
  request,
  response: { throttleTimeMs: 0, errorCode: 0, ...response },
});

export const metadata = () => leaders(0, [1]);

export function initProducerId({ transactionalId, producerId, producerEpoch }: Identity, timeoutSeconds: number, errorCode: number) {
  const request = { transactionalId, transactionTimeoutMs: 1000 * timeoutSeconds, producerId: -1, producerEpoch: -1 };
  return exchange(22, 4, request, errorCode === 0 ? { producerId, producerEpoch } : { errorCode, producerId: -1, producerEpoch: -1 });
}

export function addPartitions(version: number, { transactionalId, producerId, producerEpoch }: Identity, errorCode: number) {
  const request = {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: ORDERS,
  };
  const results = [{ name: 'orders', resultsByPartition: [{ partitionIndex: 0, partitionErrorCode: errorCode }] }];
  return exchange(24, version, request, { resultsByTopicV3AndBelow: results });
}

export function addOffsets(identity: Identity): ScriptedExchange {
  return exchange(25, 3, { ...identity, groupId: PROCESSOR_GROUP }, {});
}

export function endTxn(version: number, identity: Identity, committed: boolean, response: { errorCode: number } & ProducerEpoch) {
  return exchange(26, version, { ...identity, committed }, response);
}

interface Write {
  readonly sequence: number;
  readonly baseOffset: number;
  readonly errorCode: number;
}

/** Version 12 is the first of transactions v2. */
export function transactionalProduce(isV2: boolean, { transactionalId, ...producer }: Identity, { sequence, ...result }: Write) {
  const records = [batch(1, { attributes: ATTRIBUTES.transactional, ...producer, sequence })];
  return changed(produce(0, { 'orders-0': { records, ...result } }, { version: isV2 ? 12 : 9 }), { transactionalId });
}

export function plainProduce(baseOffset: number): ScriptedExchange {
  return produce(0, { 'orders-0': { records: [batch(1)], baseOffset } });
}

export function committedFetch(fetchOffset: number, log: Log, { entries, aborted }: ReturnType<Log['readCommitted']>): ScriptedExchange {
  const batchOf = ({ kind, offset, producerId, producerEpoch }: Entry) =>
    batch(1, { attributes: ATTRIBUTES[kind], offset, producerId, producerEpoch });
  const response = {
    highWatermark: log.end,
    lastStableOffset: log.lastStableOffset,
    abortedTransactions: aborted,
    records: entries.map(batchOf),
  };
  return fetchExchange(0, { 'orders-0': { fetchOffset } }, { 'orders-0': response }, { fields: { isolationLevel: 1, maxWaitMs: 1000 } });
}

/** The processor's input gets a record whenever it asks for one. */
export function inputFetch(offset: number): ScriptedExchange {
  const response = { highWatermark: offset + 1, lastStableOffset: offset + 1, records: [batch(1, { offset })] };
  return fetchExchange(0, { [INPUT]: { fetchOffset: offset } }, { [INPUT]: response }, { fields: { isolationLevel: 1 } });
}

export function inputOffsetFetch(committedOffset: number, errorCode: number): ScriptedExchange {
  const request = { groupId: PROCESSOR_GROUP, requireStable: true, topics: [{ name: 'requests', partitionIndexes: [0] }] };
  const topics = topicsOf({ [INPUT]: { committedOffset, committedLeaderEpoch: -1, metadata: '', errorCode } });
  return changed(offsetFetch(0, 0), request, { topics });
}

export function inputOffsetCommit(identity: Identity, committedOffset: number): ScriptedExchange {
  const scripted = commit(0, PROCESSOR_GROUP, { [INPUT]: { committedOffset } }, { api: 28, version: 3 });
  return changed(scripted, { ...identity, generationIdOrMemberEpoch: -1, memberId: '' });
}

export function describeProducers(log: Log): ScriptedExchange {
  const activeProducers = log.openTransactions().map(({ producerId, producerEpoch, offset }) => ({
    producerId,
    producerEpoch,
    currentTxnStartOffset: offset,
    lastSequence: 0,
    lastTimestamp: 0,
    coordinatorEpoch: 0,
  }));
  return exchange(
    61,
    0,
    { topics: [{ name: 'orders', partitionIndexes: [0] }] },
    { topics: topicsOf({ 'orders-0': { activeProducers } }) },
  );
}

export function listTransactions(states: readonly TransactionState[]): ScriptedExchange {
  const transactionStates = states.map(({ transactionalId, producerId, state }) => ({
    transactionalId,
    producerId,
    transactionState: state,
  }));
  const producerIdFilters = states.map(({ producerId }) => producerId);
  return exchange(66, 0, { stateFilters: [], producerIdFilters }, { unknownStateFilters: [], transactionStates });
}

export function describeTransactions(states: readonly TransactionState[]): ScriptedExchange {
  const transactionStates = states.map(({ transactionalId, producerId, producerEpoch, state, timeoutSeconds }) => ({
    errorCode: 0,
    transactionalId,
    producerId,
    producerEpoch,
    transactionState: state,
    transactionTimeoutMs: 1000 * timeoutSeconds,
    transactionStartTimeMs: -1,
    topics: state === 'Ongoing' ? [{ topic: 'orders', partitions: [0] }] : [],
  }));
  return exchange(65, 0, { transactionalIds: states.map(({ transactionalId }) => transactionalId) }, { transactionStates });
}

export function abortMarker({ producerId, producerEpoch }: ProducerEpoch): ScriptedExchange {
  const topics = [{ name: 'orders', partitionIndexes: [0] }];
  const request = { markers: [{ producerId, producerEpoch, transactionResult: false, topics, coordinatorEpoch: 0 }] };
  return exchange(27, 1, request, { markers: [{ producerId, topics: topicsOf({ 'orders-0': {} }) }] });
}
