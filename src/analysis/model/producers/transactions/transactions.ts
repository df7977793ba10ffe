import type { Period } from '../../../../base/period.ts';
import { MAX_PRODUCERS, MAX_TRANSACTION_WRITES } from '../../../../limits.ts';
import type { Marker } from '../../../../protocol/decode/records/skipped-batches.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import type { Brokers } from '../../brokers/brokers.ts';
import { PerClusterStore } from '../../memory/per-cluster.ts';
import type { Limits } from '../../memory/store-limits.ts';
import type { Traffic } from '../../traffic/traffic.ts';
import type { StoredTraffic } from '../../traffic/traffic-entries.ts';
import type { Fetched, Produced } from '../../traffic/traffic-events.ts';
import { ClientTransactions, type TransactionCounts } from './client-transactions.ts';
import { LONG_MILLIS, Transaction, type TransactionalProducer, type TransactionOutcome, type Write } from './transaction.ts';
import { abortedErrors, TransactionEnds } from './transaction-ends.ts';
import { applyFetchedMarker, applyWrittenMarker } from './transaction-markers.ts';
import { type TransactionalIdState, transactionOf } from './transactional-id.ts';
import { newWriter, recordAcceptedBatches, type TransactionalWriter } from './transactional-writer.ts';

/** How many transactions are kept for each transactional id. A marker may appear in a Fetch a few transactions later. */
const KEPT_TRANSACTIONS = 4;

/**
 * Keeps the latest transactions of each transactional.id. An older transaction is retired: only its counts and its aborted writes remain,
 * unless it timed out or is the id's longest.
 *
 * In transactions v2 (KIP-890), each transaction has its own producer epoch. In v1, many share one, so a missed EndTxn makes two of them
 * look like one; a transaction for which that is possible has `hasGap` set.
 */
export class Transactions extends PerClusterStore {
  readonly writers = this.perCluster<string, TransactionalWriter>('partitions of transactional producers', MAX_PRODUCERS);
  readonly #ids = this.perCluster<string, TransactionalIdState>('transactional producers', MAX_PRODUCERS);
  readonly #byProducerId = this.perCluster<number, TransactionalIdState>('producer ids of transactions', MAX_PRODUCERS);
  /** By the number of a connection to a coordinator. */
  readonly #byStream = this.map<number, TransactionalIdState>('connections of transactional producers', MAX_PRODUCERS);
  readonly #clients = this.map<Client, ClientTransactions>('clients with transactions', MAX_PRODUCERS);
  readonly #retiredTimeouts: Transaction[] = [];
  readonly #retiredAborts = this.list<Write>('writes of aborted transactions', MAX_PRODUCERS);
  /** Counts one for each transaction that is kept, and one for each partition that it wrote to. */
  readonly #budget = this.budget('transactions and their partitions', MAX_TRANSACTION_WRITES);
  readonly #ends = new TransactionEnds();
  #lastProduce: RequestInfo | null = null;
  readonly #unfilteredTraffic: Traffic;

  constructor(limits: Limits, brokers: Brokers, unfilteredTraffic: Traffic) {
    super(limits, brokers);
    this.#unfilteredTraffic = unfilteredTraffic;
  }

  /** Null for a client without a transaction. */
  countsOf(client: Client): TransactionCounts | null {
    return this.#clients.get(client)?.counts() ?? null;
  }

  /** The transactions of a client that are known not to have ended. */
  openOf(client: Client): Transaction[] {
    return this.#clients.get(client)?.openTransactions() ?? [];
  }

  /** The transactional.id of a producer id that has had a transaction. */
  idOf(server: Server, producerId: number): string | null {
    return this.#byProducerId.get(server, producerId)?.transactionalId ?? null;
  }

  /** The latest transactions of each transactional.id. */
  kept(): Transaction[] {
    return [...this.#ids.values()].flatMap(({ transactions }) => transactions);
  }

  /** The same, and each id's longest transaction, so that a hang is still known after the producer has gone on. */
  keptAndLongest(): Transaction[] {
    return [...this.#ids.values()].flatMap(({ longest, transactions }) =>
      longest === null || transactions.includes(longest) ? transactions : [longest, ...transactions],
    );
  }

  timedOut(): Transaction[] {
    return [...this.#retiredTimeouts, ...this.kept().filter(({ isTimedOut }) => isTimedOut)];
  }

  abortedWrites(): Write[] {
    return [...this.#retiredAborts.values(), ...this.kept().flatMap(({ abortedWrites }) => abortedWrites)];
  }

  /** Whether a request was refused because its transaction had timed out. */
  isRefusedAfterTimeout(request: RequestInfo, transactionalId: string): boolean {
    const transactions = this.#ids.get(request.server, transactionalId)?.transactions ?? [];
    return transactions.some(({ refusals, isTimedOut }) => refusals?.lastRequest === request && isTimedOut);
  }

  /** The transaction that a request names by its producer id and epoch, if it is still kept. */
  namedBy(request: RequestInfo, producer: TransactionalProducer): Transaction | undefined {
    const state = this.#ids.get(request.server, producer.transactionalId);
    return state && transactionOf(state, request, producer);
  }

  /**
   * The transaction that a request aborted, or was the first to find aborted. Only the latest end of a transaction is remembered, so this
   * must be called right after the request was recorded.
   */
  abortRevealedBy(request: RequestInfo): Transaction | null {
    return this.#ends.abortRevealedBy(request);
  }

  /** Lets a second handler of the same Produce avoid recording it again. */
  isLastRecordedProduce(request: RequestInfo): boolean {
    return this.#lastProduce === request;
  }

  /**
   * Records that a broker responded as the coordinator of an id, or responded that it isn't the coordinator. `stream` is the number of the
   * connection.
   */
  recordCoordinator(request: RequestInfo, transactionalId: string, stream: number, isCoordinator: boolean): void {
    const state = this.#ensureState(request, transactionalId);
    state.hasCoordinator = isCoordinator;
    this.#byStream.set(stream, state);
    if (isCoordinator) return;

    // The EndTxn will go to another broker, so only captured WriteTxnMarkers can be relied on to show the end of an open transaction.
    const latest = state.transactions.at(-1);
    const isOpen = latest?.outcome === null;
    if (isOpen) latest.areEndsCaptured = state.hasMarkers;
  }

  /** Records that bytes of a connection to a coordinator are missing. They may have held an EndTxn. */
  recordGap(stream: number): void {
    const latest = this.#byStream.get(stream)?.transactions.at(-1);
    if (latest?.outcome === null) latest.hasGap = true;
  }

  /** Records an InitProducerId that either succeeded, or got CONCURRENT_TRANSACTIONS and therefore has no accepted timeout. */
  recordInitProducerId(request: RequestInfo, transactionalId: string, acceptedTimeoutMillis: number | null): void {
    const state = this.#ensureState(request, transactionalId);
    const isSuccess = acceptedTimeoutMillis !== null;
    if (isSuccess) state.init = { client: request.client, timeoutMillis: acceptedTimeoutMillis };

    const latest = state.transactions.at(-1);
    if (latest !== undefined) this.#ends.recordInitProducerId(latest, request, isSuccess);
  }

  /**
   * Records an accepted request within a transaction, and returns that transaction. In v2 a broker adds partitions on behalf of the
   * producer (KIP-890). Returns undefined if the producer's client is unknown, if its epoch is outdated, or if there is no room.
   */
  beginOrContinue(
    request: RequestInfo,
    producer: TransactionalProducer,
    sender: 'producer' | 'broker' = 'producer',
  ): Transaction | undefined {
    const state = this.#ensureState(request, producer.transactionalId);
    const client = sender === 'broker' ? state.init?.client : request.client;
    if (client === undefined) return undefined;

    const latest = state.transactions.at(-1);
    if (latest === undefined || latest.producer.producerId !== producer.producerId) return this.#begin(state, request, producer, client);

    const latestEpoch = latest.producer.producerEpoch;
    if (producer.producerEpoch < latestEpoch) return undefined;

    const continuesLatest = producer.producerEpoch === latestEpoch && latest.endedAt === null;
    if (!continuesLatest) return this.#begin(state, request, producer, client);

    latest.continueWith(request);
    return latest;
  }

  /** Like {@link beginOrContinue}, for an accepted AddPartitionsToTxn. */
  recordAddedPartitions(request: RequestInfo, producer: TransactionalProducer, sender: 'producer' | 'broker'): void {
    const transaction = this.beginOrContinue(request, producer, sender);
    if (transaction !== undefined) transaction.hasAddedPartitions = true;
  }

  /**
   * Records one partition of a transactional Produce, whose outcome will be counted in `traffic` and its `clientTraffic`. This is called
   * for the unfiltered traffic counts, and then again for those of each filter that matches the request.
   */
  recordProduce(traffic: Traffic, clientTraffic: StoredTraffic, event: Produced, transactionalId: string, isV2: boolean): void {
    const { request, errorCode, batches } = event;
    const producer = { transactionalId, producerId: batches.producerId, producerEpoch: batches.producerEpoch };
    this.#lastProduce = request;
    if (errorCode) this.recordRefusal(request, producer, errorCode);
    // A Produce without a response has no error code. It is neither refused nor accepted.
    const isAccepted = errorCode === 0;
    if (!isAccepted) return;

    const isUnfilteredCount = traffic === this.#unfilteredTraffic;
    if (isUnfilteredCount) this.#recordWriter(transactionalId, event);
    if (batches.producerId < 0) return;

    this.#addToTransaction(producer, traffic, clientTraffic, event, isV2);
  }

  #addToTransaction(producer: TransactionalProducer, traffic: Traffic, clientTraffic: StoredTraffic, event: Produced, isV2: boolean): void {
    const transaction = this.beginOrContinue(event.request, producer);
    // Each `Traffic` has its own log object for a partition. The unfiltered one is the partition's key in `transaction.writes`.
    const partitionKey = this.#unfilteredTraffic.logOf(event);
    const log = traffic.logOf(event);
    if (!transaction || !partitionKey || !log) return;

    // The transaction may have ended unseen before this batch. That is ruled out if its EndTxn or markers would have been captured, if a
    // new epoch would have shown it (v2), or if the batch's offset leaves no room for a marker (`isContinuedBy`).
    const wouldNoticeEnd = transaction.areEndsCaptured || isV2;
    const isCertainlySameTransaction = wouldNoticeEnd || transaction.isContinuedBy(partitionKey, event);
    if (!isCertainlySameTransaction) transaction.hasGap = true;

    const hasRoom = transaction.writes.has(partitionKey) || this.#budget.take();
    if (hasRoom) transaction.recordWrite(partitionKey, clientTraffic, log, event);
  }

  /** Records an EndTxn that was accepted. `outcome` is null if it has no response. */
  recordEndTxn(request: RequestInfo, producer: TransactionalProducer, outcome: TransactionOutcome | null): void {
    const state = this.#ensureState(request, producer.transactionalId);
    let transaction = transactionOf(state, request, producer);
    // The EndTxn may be the only request of its transaction in the capture.
    if (outcome !== null) transaction ??= this.beginOrContinue(request, producer);
    if (transaction !== undefined) this.#ends.recordEndTxn(transaction, request, outcome);
  }

  /** Records an error that may show that a transaction was aborted. `isCommit` says that the request is an EndTxn that commits. */
  recordRefusal(request: RequestInfo, producer: TransactionalProducer, errorCode: number, isCommit = false): void {
    if (!abortedErrors.has(errorCode)) return;

    const state = this.#ensureState(request, producer.transactionalId);
    const transaction = transactionOf(state, request, producer);
    if (transaction !== undefined) this.#ends.recordRefusal(state, transaction, request, errorCode, isCommit);
  }

  /** Records a marker of a WriteTxnMarkers request. */
  recordWrittenMarker(request: RequestInfo, producerId: number, producerEpoch: number, outcome: TransactionOutcome): void {
    const state = this.#byProducerId.get(request.server, producerId);
    if (state !== undefined) applyWrittenMarker(state, request.sentAt, producerId, producerEpoch, outcome);
  }

  /** Records a marker in a Fetch response. */
  recordFetchedMarker({ request, topic, partition }: Fetched, marker: Marker): void {
    const state = this.#byProducerId.get(request.server, marker.producerId);
    if (state !== undefined) applyFetchedMarker(state, request.answeredAt, marker, this.#unfilteredTraffic.logsOf(topic, partition));
  }

  #begin(state: TransactionalIdState, request: RequestInfo, { producerId, producerEpoch }: TransactionalProducer, client: Client) {
    const { transactionalId, init, transactions } = state;
    const previous = transactions.at(-1);
    if (previous !== undefined) {
      // An id has one transaction at a time, so the previous one has ended by now.
      previous.endedAt ??= request.sentAt;
      this.#keepIfLongest(state, previous);
      if (this.#budget.isUsedUp || this.#isFull(transactions, request, client)) this.#retireOldest(state);
    }
    if (!this.#budget.take()) return undefined;

    const timeoutMillis = init?.client === client ? init.timeoutMillis : null;
    const transaction = new Transaction({ transactionalId, producerId, producerEpoch }, client, request, timeoutMillis);
    transaction.areEndsCaptured = state.hasCoordinator || state.hasMarkers;
    if (previous?.client === client) transaction.earlierPeriods = periodsUpTo(previous);
    transactions.push(transaction);

    this.#clients.ensure(client, () => new ClientTransactions()).add(transaction, state);
    this.#byProducerId.set(request.server, producerId, state);
    return transaction;
  }

  /** Another client's transactions at another server may turn out to be of another cluster. They get as much room again. */
  #isFull(transactions: readonly Transaction[], { server }: RequestInfo, client: Client): boolean {
    const own = transactions.filter((each) => each.client === client || this.brokers.isOneCluster(each.request.server, server));
    return own.length >= KEPT_TRANSACTIONS || transactions.length >= 2 * KEPT_TRANSACTIONS;
  }

  #keepIfLongest(state: TransactionalIdState, ended: Transaction): void {
    const { longest, transactions } = state;
    const isLongest = ended.lengthMillis >= (longest?.lengthMillis ?? LONG_MILLIS);
    if (!isLongest) return;

    state.longest = ended;
    if (longest !== null && !transactions.includes(longest) && !longest.isTimedOut) this.#releaseBudget(longest);
  }

  #retireOldest({ transactions, longest }: TransactionalIdState): void {
    const transaction = transactions.shift() as Transaction;
    this.#clients.get(transaction.client)?.retire(transaction);

    for (const write of transaction.abortedWrites) this.#retiredAborts.push(write);
    // A transaction that stays in memory keeps its share of the budget.
    if (transaction.isTimedOut) this.#retiredTimeouts.push(transaction);
    else if (transaction !== longest) this.#releaseBudget(transaction);
  }

  #releaseBudget({ writes }: Transaction): void {
    this.#budget.release(1 + writes.size);
  }

  #recordWriter(transactionalId: string, event: Produced): void {
    const { request, topic, partition } = event;
    const create = () => newWriter(transactionalId, event);
    const writer = this.writers.ensure(request.server, `${request.client.serial} ${partition} ${topic} ${transactionalId}`, create);
    recordAcceptedBatches(writer, event);
  }

  #ensureState({ server }: RequestInfo, transactionalId: string): TransactionalIdState {
    const state = this.#stateAt(server, transactionalId);
    if (this.brokers.clusterIds.size > 1) this.#moveToOwnClusters(state, server);
    return state;
  }

  /** Until their cluster ids are seen, two clusters share the state of an id. This leaves it to the cluster of `server`. */
  #moveToOwnClusters(state: TransactionalIdState, server: Server): void {
    const { transactionalId, transactions } = state;
    for (let index = transactions.length - 1; index >= 0; index--) {
      const transaction = transactions[index] as Transaction;
      if (this.brokers.mayBeOneCluster(transaction.request.server, server)) continue;

      const ownState = this.#stateAt(transaction.request.server, transactionalId);
      if (ownState === state) continue;

      transactions.splice(index, 1);
      if (state.longest === transaction) state.longest = null;
      if (ownState.transactions.unshift(transaction) > KEPT_TRANSACTIONS) this.#retireOldest(ownState);
    }
  }

  #stateAt(server: Server, transactionalId: string): TransactionalIdState {
    return this.#ids.ensure(server, transactionalId, () => ({
      transactionalId,
      init: null,
      hasCoordinator: false,
      hasMarkers: false,
      transactions: [],
      longest: null,
    }));
  }
}

function periodsUpTo({ earlierPeriods, period }: Transaction): readonly Period[] {
  return period === null ? earlierPeriods : [...earlierPeriods.slice(1 - KEPT_TRANSACTIONS), period];
}
