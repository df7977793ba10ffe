// Follows transactions from the requests of their producers, and from the markers that end them. In transactions v2 (KIP-890), each
// transaction has its own producer epoch. In v1, many share one, so a missed EndTxn makes two of them look like one; a transaction for
// which that is possible has `hasGap` set.
//
// That a transaction has ended (`endedAt`), who ended it (`endedBy`) and how (`outcome`) may each be learned from a different request. To
// settle a transaction is to record its outcome, and to add that outcome to the traffic counts.

import { MAX_PRODUCERS, MAX_TRANSACTION_WRITES } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Marker } from '../../protocol/decode/records/skipped-batches.ts';
import { errorCodesOf } from '../../protocol/schema/error-codes.ts';
import { isAfter } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Brokers } from './brokers.ts';
import { PerClusterStore } from './per-cluster.ts';
import type { Limits } from './store-limits.ts';
import type { Traffic } from './traffic.ts';
import type { StoredFlow } from './traffic-entries.ts';
import type { Fetched, Produced } from './traffic-events.ts';
import { type ProducerOfId, Transaction, type TransactionOutcome, type Write } from './transaction.ts';
import { newWriter, recordAcceptedBatches, type TransactionalWriter } from './transactional-writer.ts';

/** How many transactions are kept for each transactional id. A marker may appear in a Fetch a few transactions later. */
const KEPT_TRANSACTIONS = 4;
const fencingErrors = errorCodesOf('INVALID_PRODUCER_EPOCH', 'PRODUCER_FENCED');
/**
 * The errors that a producer gets once its transaction has timed out, depending on the API and the version. The last two also have other
 * causes.
 */
export const abortedErrors = new Set([...fencingErrors, ...errorCodesOf('INVALID_TXN_STATE', 'TRANSACTION_ABORTABLE')]);

/** The transactions of a client. Those that ended in a way that the capture doesn't show are in none of the counts. */
export interface TransactionCounts {
  committed: number;
  aborted: number;
  /** These are also among the aborted ones. */
  timedOut: number;
  /** Transactions that haven't ended, counted only if the capture has their coordinator. */
  open: number;
}

/** A transactional.id in one cluster. */
interface IdState {
  readonly transactionalId: string;
  /** The latest InitProducerId that succeeded. */
  init: { readonly client: Client; readonly timeoutMillis: number } | null;
  /** The capture has the traffic of the id's coordinator, and therefore the id's EndTxn and InitProducerId requests. */
  hasCoordinator: boolean;
  /** The capture has had a WriteTxnMarkers request for a transaction of this id. */
  hasMarkers: boolean;
  /** The latest transactions, oldest first. */
  readonly transactions: Transaction[];
}

interface ClientState {
  /** The counts of its transactions that are no longer kept. */
  readonly retiredCounts: TransactionCounts;
  readonly kept: Map<Transaction, IdState>;
}

/**
 * Keeps the latest transactions of each transactional.id. An older transaction is retired: only its counts and its aborted writes remain,
 * unless it timed out.
 */
export class Transactions extends PerClusterStore {
  readonly writers = this.perCluster<string, TransactionalWriter>('partitions of transactional producers', MAX_PRODUCERS);
  readonly #ids = this.perCluster<string, IdState>('transactional producers', MAX_PRODUCERS);
  readonly #byProducerId = this.perCluster<number, IdState>('producer ids of transactions', MAX_PRODUCERS);
  /** By the number of a connection to a coordinator. */
  readonly #byStream = this.map<number, IdState>('connections of transactional producers', MAX_PRODUCERS);
  readonly #clients = this.map<Client, ClientState>('clients with transactions', MAX_PRODUCERS);
  readonly #retiredTimeouts: Transaction[] = [];
  readonly #retiredAborts = this.list<Write>('writes of aborted transactions', MAX_PRODUCERS);
  /** Counts one for each transaction that is kept, and one for each partition that it wrote to. */
  readonly #budget = this.budget('transactions and their partitions', MAX_TRANSACTION_WRITES);
  /** The latest request that ended a transaction, or was the first to be rejected because that transaction had ended. */
  #lastEnd: { readonly request: RequestInfo; readonly transaction: Transaction } | null = null;
  /** See {@link hasRead}. */
  #lastProduce: RequestInfo | null = null;
  /** The unfiltered traffic counts. */
  readonly #traffic: Traffic;

  constructor(limits: Limits, brokers: Brokers, traffic: Traffic) {
    super(limits, brokers);
    this.#traffic = traffic;
  }

  /** Null for a client without a transaction. */
  countsOf(client: Client): TransactionCounts | null {
    const state = this.#clients.get(client);
    if (state === undefined) return null;

    const counts = { ...state.retiredCounts };
    for (const transaction of state.kept.keys()) addToCounts(transaction, counts);
    counts.open += this.openOf(client).length;
    return counts;
  }

  /** The transactions of a client that are known not to have ended. */
  openOf(client: Client): Transaction[] {
    const openTransactions: Transaction[] = [];
    for (const [transaction, { hasCoordinator }] of this.#clients.get(client)?.kept ?? []) {
      if (transaction.endedAt === null && hasCoordinator) openTransactions.push(transaction);
    }
    return openTransactions;
  }

  timedOut(): Transaction[] {
    return [...this.#retiredTimeouts, ...this.#keptTransactions().filter(({ isTimedOut }) => isTimedOut)];
  }

  abortedWrites(): Write[] {
    return [...this.#retiredAborts.values(), ...this.#keptTransactions().flatMap(({ abortedWrites }) => abortedWrites)];
  }

  /** Whether a request was refused because its transaction had timed out. */
  isRefusedAfterTimeout(request: RequestInfo, transactionalId: string): boolean {
    const transactions = this.#ids.get(request.server, transactionalId)?.transactions ?? [];
    return transactions.some(({ refusals, isTimedOut }) => refusals?.lastRequest === request && isTimedOut);
  }

  /** The transaction that a request names by its producer id and epoch, if it is still kept. */
  namedBy(request: RequestInfo, producer: ProducerOfId): Transaction | undefined {
    const state = this.#ids.get(request.server, producer.transactionalId);
    return state && transactionOf(state, request, producer);
  }

  /**
   * The transaction that a request aborted, or was the first to find aborted. Only the latest end of a transaction is remembered, so this
   * must be called right after the request was recorded.
   */
  abortedAt(request: RequestInfo): Transaction | null {
    const end = this.#lastEnd;
    return end?.request === request && end.transaction.outcome === 'aborted' ? end.transaction : null;
  }

  /** Whether the latest call of {@link recordProduce} was for this request. A second handler uses this to avoid recording it again. */
  hasRead(request: RequestInfo): boolean {
    return this.#lastProduce === request;
  }

  /**
   * Records that a broker responded as the coordinator of an id, or responded that it isn't the coordinator. `stream` is the number of the
   * connection.
   */
  recordCoordinator(request: RequestInfo, transactionalId: string, stream: number, isCoordinator: boolean): void {
    const state = this.#ensureState(request, transactionalId);
    const latest = state.transactions.at(-1);
    state.hasCoordinator = isCoordinator;
    // Once the coordinator has moved away, only markers can show the end of the open transaction.
    if (!isCoordinator && latest?.outcome === null) latest.areEndsCaptured = state.hasMarkers;
    this.#byStream.set(stream, state);
  }

  /** Records that bytes of a connection to a coordinator are missing. They may have held an EndTxn. */
  recordGap(stream: number): void {
    const latest = this.#byStream.get(stream)?.transactions.at(-1);
    if (latest?.outcome === null) latest.hasGap = true;
  }

  /**
   * Records an InitProducerId that the coordinator processed (`TransactionCoordinator.prepareInitProducerIdTransit`). There are two cases:
   * - The response is CONCURRENT_TRANSACTIONS: the coordinator is aborting the open transaction. The caller passes null for
   * `timeoutMillis`.
   * - The response is a success: the previous transaction had already ended. `timeoutMillis` applies to the following transactions.
   */
  recordInitProducerId(request: RequestInfo, transactionalId: string, timeoutMillis: number | null): void {
    const state = this.#ensureState(request, transactionalId);
    const isSuccess = timeoutMillis !== null;
    if (isSuccess) state.init = { client: request.client, timeoutMillis };

    const latest = state.transactions.at(-1);
    if (latest === undefined || latest.endedBy === 'client' || !latest.mayBeEndedBy(request)) return;
    latest.endedAt ??= request.sentAt;

    // The outcome stays unknown if the capture may have missed a commit: in a gap, or at a coordinator outside the capture. The latter
    // matters only after a success, because CONCURRENT_TRANSACTIONS shows that the transaction was still unfinished.
    const mayHaveCommitted = latest.hasGap || (isSuccess && !latest.areEndsCaptured);
    if (mayHaveCommitted) return;

    const hadTimedOut = isSuccess && latest.isOverdueAt(request.sentAt);
    latest.endedBy = hadTimedOut ? 'coordinator' : 'new-instance';
    latest.settle('aborted');
    this.#lastEnd = { request, transaction: latest };
  }

  /**
   * Records an accepted request within a transaction, and returns that transaction. In v2 a broker adds partitions on behalf of the
   * producer (KIP-890). Returns undefined if the producer's client is unknown, if its epoch is outdated, or if there is no room.
   */
  beginOrContinue(request: RequestInfo, producer: ProducerOfId, sender: 'producer' | 'broker' = 'producer'): Transaction | undefined {
    const state = this.#ensureState(request, producer.transactionalId);
    const client = sender === 'broker' ? state.init?.client : request.client;
    if (client === undefined) return undefined;

    const latest = state.transactions.at(-1);
    if (latest?.producer.producerId === producer.producerId) {
      const latestEpoch = latest.producer.producerEpoch;
      if (producer.producerEpoch < latestEpoch) return undefined;
      if (producer.producerEpoch === latestEpoch && latest.endedAt === null) {
        latest.lastRequest = request;
        return latest;
      }
    }
    return this.#begin(state, request, producer, client);
  }

  /**
   * Records one partition of a transactional Produce. Traffic is counted once without a filter, and again for each filter that matches the
   * request. This method is called for each of those counts, the unfiltered one first. `traffic` is the store being counted, and `flow` is
   * that store's entry for the client and the topic.
   */
  recordProduce(traffic: Traffic, flow: StoredFlow, event: Produced, transactionalId: string, isV2: boolean): void {
    const { request, errorCode, batches } = event;
    const producer = { transactionalId, producerId: batches.producerId, producerEpoch: batches.producerEpoch };
    this.#lastProduce = request;
    if (errorCode) this.recordRefusal(request, producer, errorCode);
    // A Produce without a response has no error code. It is neither refused nor accepted.
    const isAccepted = errorCode === 0;
    if (!isAccepted) return;

    const isUnfilteredCount = traffic === this.#traffic;
    if (isUnfilteredCount) this.#recordWriter(transactionalId, event);
    if (batches.producerId < 0) return;

    const transaction = this.beginOrContinue(request, producer);
    // The unfiltered entry identifies the partition within the transaction. `countedLog` is the entry in which the outcome is counted.
    const partition = this.#traffic.logOf(event);
    const countedLog = traffic.logOf(event);
    if (!transaction || !partition || !countedLog) return;

    // In v2, a new epoch reveals that a transaction has ended. If nothing would reveal that, only consecutive offsets prove that this batch
    // still belongs to the same transaction.
    const wouldNoticeEnd = transaction.areEndsCaptured || isV2;
    if (!wouldNoticeEnd && !transaction.isContinuedBy(partition, event)) transaction.hasGap = true;

    const hasRoom = transaction.writes.has(partition) || this.#budget.take();
    if (hasRoom) transaction.recordWrite(partition, flow, countedLog, event);
  }

  /** Records an EndTxn that was accepted. `outcome` is null if it has no response. */
  recordEndTxn(request: RequestInfo, producer: ProducerOfId, outcome: TransactionOutcome | null): void {
    const state = this.#ensureState(request, producer.transactionalId);
    let transaction = transactionOf(state, request, producer);
    // The EndTxn may be the only request of its transaction in the capture.
    if (outcome !== null) transaction ??= this.beginOrContinue(request, producer);
    if (transaction === undefined) return;

    // `#lastEnd` must name only one request for each transaction. So this EndTxn doesn't count if the outcome is already recorded and the
    // client already knew of the end, from an earlier EndTxn or a refusal.
    const isEndKnownToClient = transaction.endedBy === 'client' || transaction.refusals !== null;
    const repeatsKnownEnd = transaction.outcome !== null && isEndKnownToClient;

    // Only the client can commit. But an abort that was sent after the transaction had ended did not end it: in v2, the coordinator also
    // accepts an abort for a transaction that the coordinator itself has already aborted.
    if (transaction.mayBeEndedBy(request) || outcome === 'committed') transaction.endedBy = 'client';
    transaction.endedAt ??= request.sentAt;
    if (outcome === null) return;

    if (!repeatsKnownEnd) this.#lastEnd = { request, transaction };
    transaction.settle(outcome);
  }

  /**
   * Records an error that may show that a transaction was aborted. `isCommit` says that the request is an EndTxn that commits, for which
   * INVALID_TXN_STATE has no other meaning.
   */
  recordRefusal(request: RequestInfo, producer: ProducerOfId, errorCode: number, isCommit = false): void {
    if (!abortedErrors.has(errorCode)) return;

    const state = this.#ensureState(request, producer.transactionalId);
    const transaction = transactionOf(state, request, producer);
    if (transaction === undefined || transaction.endedBy === 'client') return;

    const provesAbort = fencingErrors.has(errorCode) || isCommit || transaction.isOverdueAt(request.answeredAt);
    if (!provesAbort) return;

    if (transaction.refusals === null) this.#lastEnd = { request, transaction };
    transaction.refusals ??= { firstRequest: request, lastRequest: request, errorCode };
    transaction.refusals.lastRequest = request;

    transaction.endedAt ??= request.answeredAt;
    if (wouldShowEndTxn(state, transaction)) abortByCoordinator(transaction);
  }

  /** Records a marker of a WriteTxnMarkers request. */
  recordWrittenMarker(request: RequestInfo, producerId: number, producerEpoch: number, outcome: TransactionOutcome): void {
    const state = this.#byProducerId.get(request.server, producerId);
    if (state === undefined) return;

    // The marker is for the producer's latest transaction that had begun before the marker was sent.
    const transaction = state.transactions.findLast(
      (each) => each.producer.producerId === producerId && isAfter(request.sentAt, each.request.answeredAt),
    );
    if (transaction === undefined || !mayBeMarkerOf(transaction, producerId, producerEpoch)) return;

    state.hasMarkers = true;
    recordMarker(transaction, request.sentAt);
    if (outcome === 'aborted' && mayBeAbortByCoordinator(state, transaction, producerEpoch)) abortByCoordinator(transaction);
    else transaction.settle(outcome);
  }

  /**
   * Records a marker in a Fetch response. Its record isn't decoded, so only the response's list of aborted transactions shows whether it is
   * an abort. If so, `abortedFrom` is the first offset of the aborted transaction.
   */
  recordFetchedMarker({ request, topic, partition }: Fetched, { producerId, producerEpoch, offset, abortedFrom }: Marker): void {
    const state = this.#byProducerId.get(request.server, producerId);
    if (state === undefined) return;

    const logs = this.#traffic.logsOf(topic, partition);
    for (const transaction of state.transactions) {
      if (!mayBeMarkerOf(transaction, producerId, producerEpoch)) continue;

      // There is a write for the unfiltered count, which comes first, and one for each filter. A marker at an offset before the
      // transaction's first record belongs to an earlier transaction.
      const writes = logs.flatMap((log) => transaction.writes.get(log) ?? []);
      const [write] = writes;
      if (write === undefined || offset < write.firstOffset) continue;
      recordMarker(transaction, request.answeredAt);

      const isWholeWriteAborted = abortedFrom !== null && abortedFrom <= write.firstOffset && offset >= write.nextOffset;
      if (!isWholeWriteAborted) continue;

      if (mayBeAbortByCoordinator(state, transaction, producerEpoch)) {
        abortByCoordinator(transaction);
      } else {
        // Only this partition is settled. If the capture missed an EndTxn, the writes that were recorded for other partitions may belong to
        // another transaction.
        transaction.settleWrites(writes, 'aborted');
      }
    }
  }

  #keptTransactions(): Transaction[] {
    return [...this.#ids.values()].flatMap(({ transactions }) => transactions);
  }

  #begin(state: IdState, request: RequestInfo, { producerId, producerEpoch }: ProducerOfId, client: Client) {
    const { transactionalId, init, transactions } = state;
    const previous = transactions.at(-1);
    if (previous !== undefined) {
      previous.endedAt ??= request.sentAt;
      if (transactions.length === KEPT_TRANSACTIONS || this.#budget.isUsedUp) this.#retire(transactions);
    }
    if (!this.#budget.take()) return undefined;

    const timeoutMillis = init?.client === client ? init.timeoutMillis : null;
    const transaction = new Transaction({ transactionalId, producerId, producerEpoch }, client, request, timeoutMillis);
    transaction.areEndsCaptured = state.hasCoordinator || state.hasMarkers;
    transactions.push(transaction);

    const create = () => ({ retiredCounts: { committed: 0, aborted: 0, timedOut: 0, open: 0 }, kept: new Map() });
    this.#clients.ensure(client, create).kept.set(transaction, state);
    this.#byProducerId.set(request.server, producerId, state);
    return transaction;
  }

  /** Removes the oldest transaction from the list, and adds it to its client's counts. */
  #retire(transactions: Transaction[]): void {
    const transaction = transactions.shift() as Transaction;
    const clientState = this.#clients.get(transaction.client);
    if (clientState?.kept.delete(transaction)) addToCounts(transaction, clientState.retiredCounts);

    for (const write of transaction.abortedWrites) this.#retiredAborts.push(write);
    // A timed-out transaction stays in memory, so it keeps its share of the budget: one for itself and one for each partition.
    if (transaction.isTimedOut) this.#retiredTimeouts.push(transaction);
    else this.#budget.release(1 + transaction.writes.size);
  }

  #recordWriter(transactionalId: string, event: Produced): void {
    const { request, topic, partition } = event;
    const create = () => newWriter(transactionalId, event);
    const writer = this.writers.ensure(request.server, `${request.client.serial} ${partition} ${topic} ${transactionalId}`, create);
    recordAcceptedBatches(writer, event);
  }

  #ensureState(request: RequestInfo, transactionalId: string): IdState {
    return this.#ids.ensure(request.server, transactionalId, () => ({
      transactionalId,
      init: null,
      hasCoordinator: false,
      hasMarkers: false,
      transactions: [],
    }));
  }
}

/**
 * The latest transaction of this producer id and epoch that had begun when the request was sent. Newer transactions may exist already,
 * because a request without a response is recorded only once the wait for that response is over.
 */
function transactionOf(
  { transactions }: IdState,
  { sentAt }: RequestInfo,
  { producerId, producerEpoch }: ProducerOfId,
): Transaction | undefined {
  return transactions.findLast(
    ({ producer, request }) =>
      producer.producerId === producerId && producer.producerEpoch === producerEpoch && !isAfter(request.sentAt, sentAt),
  );
}

/** A marker has the epoch of its transaction, or the next one if the coordinator bumped the epoch when the transaction ended. */
function mayBeMarkerOf({ producer }: Transaction, producerId: number, markerEpoch: number): boolean {
  if (producer.producerId !== producerId) return false;
  return markerEpoch === producer.producerEpoch || markerEpoch === producer.producerEpoch + 1;
}

/** A coordinator that aborts a transaction on its own bumps the epoch, to fence the producer. */
function mayBeAbortByCoordinator(state: IdState, transaction: Transaction, markerEpoch: number): boolean {
  return markerEpoch === transaction.producer.producerEpoch + 1 && wouldShowEndTxn(state, transaction);
}

/** Whether the capture would have the producer's EndTxn, if it had sent one. */
function wouldShowEndTxn({ hasCoordinator }: IdState, { hasGap }: Transaction): boolean {
  return hasCoordinator && !hasGap;
}

function recordMarker(transaction: Transaction, at: PacketPosition): void {
  if (transaction.endedAt !== null) return;
  transaction.endedAt = at;
  transaction.hasMarker = true;
}

/** Records an abort, and attributes it to the coordinator unless a captured request has ended the transaction. */
function abortByCoordinator(transaction: Transaction): void {
  transaction.endedBy ??= 'coordinator';
  transaction.settle('aborted');
}

function addToCounts({ outcome, isTimedOut }: Transaction, counts: TransactionCounts): void {
  if (outcome !== null) counts[outcome]++;
  if (isTimedOut) counts.timedOut++;
}
