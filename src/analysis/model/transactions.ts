import { MAX_PRODUCERS, MAX_TRANSACTION_WRITES } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Marker } from '../../protocol/decode/records/skipped-batches.ts';
import { errorCodesOf } from '../../protocol/schema/error-codes.ts';
import { elapsed, isAfter } from '../../request/instants.ts';
import type { Client, RequestInfo } from '../../request/request-info.ts';
import type { Limits } from './bounded.ts';
import type { Brokers } from './brokers.ts';
import { PerClusterStore } from './per-cluster.ts';
import type { Flow, Traffic } from './traffic.ts';
import type { Fetched, PartitionEvent, Produced } from './traffic-events.ts';
import { type Outcome, type ProducerOfId, Transaction, type Write } from './transaction.ts';

/** How many transactions are kept for each transactional id. A marker may appear in a Fetch a few transactions later. */
const KEPT_TRANSACTIONS = 4;
const KEPT_STARTS = 64;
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

/** What a transactional producer wrote to a partition, in all its transactions. */
export interface TransactionalWriter extends PartitionEvent {
  readonly transactionalId: string;
  /** The Produce request with the latest batch. */
  request: RequestInfo;
  /**
   * The first and the latest offsets at which a transaction may have begun. A marker takes an offset, so there is always a gap between the
   * batches of two transactions.
   */
  readonly starts: number[];
  startedAt: PacketPosition;
  /** Of all starts, the one with the longest time until the next, and that time. */
  longestStart: number;
  longestMillis: number;
  nextOffset: number;
}

/** A transactional.id in one cluster. */
interface IdState {
  readonly transactionalId: string;
  /** The latest InitProducerId that succeeded. */
  init: { readonly client: Client; readonly timeoutMillis: number } | null;
  /** The capture has its coordinator, and so its EndTxn and InitProducerId requests. */
  hasCoordinator: boolean;
  /** The capture has had a WriteTxnMarkers request for it. */
  hasMarkers: boolean;
  /** The latest transactions, oldest first. */
  readonly transactions: Transaction[];
}

interface ClientState {
  readonly earlier: TransactionCounts;
  readonly kept: Map<Transaction, IdState>;
}

/** Tracks the latest transactions of each transactional.id. Older transactions remain only as counts, unless they timed out. */
export class Transactions extends PerClusterStore {
  readonly writers = this.perCluster<string, TransactionalWriter>('partitions of transactional producers', MAX_PRODUCERS);
  readonly #ids = this.perCluster<string, IdState>('transactional producers', MAX_PRODUCERS);
  readonly #byProducerId = this.perCluster<number, IdState>('producer ids of transactions', MAX_PRODUCERS);
  /** By the number of a connection to a coordinator. */
  readonly #byStream = this.map<number, IdState>('connections of transactional producers', MAX_PRODUCERS);
  readonly #clients = this.map<Client, ClientState>('clients with transactions', MAX_PRODUCERS);
  readonly #earlierTimeouts: Transaction[] = [];
  readonly #earlierAborts = this.list<Write>('writes of aborted transactions', MAX_PRODUCERS);
  /** Counts one for each transaction that is kept, and one for each partition that it wrote to. */
  readonly #budget = this.budget('transactions and their partitions', MAX_TRANSACTION_WRITES);
  /** The latest request that ended a transaction, or was the first to be rejected because that transaction had ended. */
  #lastEnd: { readonly request: RequestInfo; readonly transaction: Transaction } | null = null;
  #lastProduce: RequestInfo | null = null;
  readonly #traffic: Traffic;

  constructor(limits: Limits, brokers: Brokers, traffic: Traffic) {
    super(limits, brokers);
    this.#traffic = traffic;
  }

  /** Null for a client without a transaction. */
  countsOf(client: Client): TransactionCounts | null {
    const known = this.#clients.get(client);
    if (known === undefined) return null;
    const counts = { ...known.earlier };
    for (const transaction of known.kept.keys()) count(transaction, counts);
    counts.open += this.openOf(client).length;
    return counts;
  }

  /** The transactions of a client that are known not to have ended. */
  openOf(client: Client): Transaction[] {
    return [...(this.#clients.get(client)?.kept ?? [])].flatMap(([each, { hasCoordinator }]) =>
      each.ended === null && hasCoordinator ? each : [],
    );
  }

  timedOut(): Transaction[] {
    return [...this.#earlierTimeouts, ...this.#kept().filter(({ isTimedOut }) => isTimedOut)];
  }

  abortedWrites(): Write[] {
    return [...this.#earlierAborts.values(), ...this.#kept().flatMap(({ abortedWrites }) => abortedWrites)];
  }

  /** Whether a request was refused because its transaction had timed out. */
  isRefusedAfterTimeout(request: RequestInfo, transactionalId: string): boolean {
    const transactions = this.#ids.get(request.server, transactionalId)?.transactions ?? [];
    return transactions.some(({ refusals, isTimedOut }) => refusals?.lastRequest === request && isTimedOut);
  }

  /** The transaction that a request names by its producer id and epoch, if it is still kept. */
  namedBy(request: RequestInfo, producer: ProducerOfId): Transaction | undefined {
    const state = this.#ids.get(request.server, producer.transactionalId);
    return state && sentIn(state, request, producer);
  }

  /** If the request that was just read aborted a transaction, or was the first to find it aborted, returns that transaction. */
  abortedAt(request: RequestInfo): Transaction | null {
    const end = this.#lastEnd;
    return end?.request === request && end.transaction.outcome === 'aborted' ? end.transaction : null;
  }

  /** Whether this Produce is the one that was just read. */
  hasRead(request: RequestInfo): boolean {
    return this.#lastProduce === request;
  }

  /**
   * Records that a broker responded as the coordinator of an id, or responded that it isn't the coordinator. `stream` is the number of the
   * connection.
   */
  coordinated(request: RequestInfo, transactionalId: string, stream: number, isCoordinator: boolean): void {
    const state = this.#stateOf(request, transactionalId);
    const latest = state.transactions.at(-1);
    state.hasCoordinator = isCoordinator;
    if (!isCoordinator && latest?.outcome === null) latest.isWatched = state.hasMarkers;
    this.#byStream.set(stream, state);
  }

  /** Bytes of a connection are missing. */
  gap(stream: number): void {
    const latest = this.#byStream.get(stream)?.transactions.at(-1);
    if (latest?.outcome === null) latest.hasGap = true;
  }

  /**
   * Records an InitProducerId that the coordinator processed. It first aborts any open transaction, and meanwhile responds with
   * CONCURRENT_TRANSACTIONS (`TransactionCoordinator.prepareInitProducerIdTransit`); `timeoutMillis` is null for that response. So by the
   * time of a successful response, the previous transaction has already ended.
   */
  initialized(request: RequestInfo, transactionalId: string, timeoutMillis: number | null): void {
    const state = this.#stateOf(request, transactionalId);
    const latest = state.transactions.at(-1);
    if (timeoutMillis !== null) state.init = { client: request.client, timeoutMillis };
    if (latest === undefined || latest.endedBy === 'client' || !latest.mayBeEndedBy(request)) return;
    latest.ended ??= request.sentAt;
    // Without CONCURRENT_TRANSACTIONS, the transaction may have committed at a coordinator outside the capture.
    if (latest.hasGap || (timeoutMillis !== null && !latest.isWatched)) return;
    latest.endedBy = timeoutMillis !== null && latest.isOverdueAt(request.sentAt) ? 'coordinator' : 'new-instance';
    latest.settle('aborted');
    this.#lastEnd = { request, transaction: latest };
  }

  /** A partition or a group was added to a transaction. In v2 a broker does that for the producer (KIP-890). */
  added(request: RequestInfo, producer: ProducerOfId, isByBroker = false): Transaction | undefined {
    const state = this.#stateOf(request, producer.transactionalId);
    const client = isByBroker ? state.init?.client : request.client;
    const latest = state.transactions.at(-1);
    const laterBy = latest?.producer.producerId === producer.producerId ? producer.producerEpoch - latest.producer.producerEpoch : 1;
    if (client === undefined || laterBy < 0) return undefined;
    if (laterBy > 0 || latest?.ended !== null) return this.#begin(state, request, producer, client);
    latest.lastRequest = request;
    return latest;
  }

  /**
   * `traffic` is the store that holds `flow`: the model's own, or that of a filter's counts, which gets the same event afterwards.
   * `hasOwnEpoch`: the producer uses transactions v2.
   */
  produced(traffic: Traffic, flow: Flow, event: Produced, transactionalId: string, hasOwnEpoch: boolean): void {
    const { request, errorCode, batches } = event;
    const producer = { transactionalId, producerId: batches.producerId, producerEpoch: batches.producerEpoch };
    this.#lastProduce = request;
    if (errorCode) this.refused(request, producer, errorCode);
    if (errorCode !== 0) return;
    if (traffic === this.#traffic) this.#noteWriter(transactionalId, event);
    const transaction = batches.producerId < 0 ? undefined : this.added(request, producer);
    const whole = this.#traffic.logOf(event);
    const log = traffic.logOf(event);
    if (!transaction || !whole || !log) return;
    if (!transaction.isWatched && !hasOwnEpoch && !transaction.isContinuedBy(whole, event)) transaction.hasGap = true;
    if (transaction.writes.has(whole) || this.#budget.take()) transaction.wrote(whole, flow, log, event);
  }

  /** Records an EndTxn that was accepted. `outcome` is null if it has no response. */
  ended(request: RequestInfo, producer: ProducerOfId, outcome: Outcome | null): void {
    const state = this.#stateOf(request, producer.transactionalId);
    const transaction = sentIn(state, request, producer) ?? (outcome && this.added(request, producer));
    if (!transaction) return;
    const isFirstEnd = transaction.outcome === null || (transaction.endedBy !== 'client' && transaction.refusals === null);
    // In v2 the coordinator also accepts the abort of a transaction that it has aborted itself.
    if (transaction.mayBeEndedBy(request) || outcome === 'committed') transaction.endedBy = 'client';
    transaction.ended ??= request.sentAt;
    if (outcome === null) return;
    if (isFirstEnd) this.#lastEnd = { request, transaction };
    transaction.settle(outcome);
  }

  /** `isCommit`: the request is an EndTxn that commits, for which INVALID_TXN_STATE means that the transaction was aborted. */
  refused(request: RequestInfo, producer: ProducerOfId, errorCode: number, isCommit = false): void {
    if (!abortedErrors.has(errorCode)) return;
    const state = this.#stateOf(request, producer.transactionalId);
    const transaction = sentIn(state, request, producer);
    if (transaction === undefined || transaction.endedBy === 'client') return;
    if (!fencingErrors.has(errorCode) && !isCommit && !transaction.isOverdueAt(request.answeredAt)) return;
    if (transaction.refusals === null) this.#lastEnd = { request, transaction };
    transaction.refusals ??= { firstRequest: request, lastRequest: request, errorCode };
    transaction.refusals.lastRequest = request;
    transaction.ended ??= request.answeredAt;
    if (state.hasCoordinator && !transaction.hasGap) abortByCoordinator(transaction);
  }

  /** A marker of a WriteTxnMarkers request. */
  markerWritten(request: RequestInfo, producerId: number, producerEpoch: number, outcome: Outcome): void {
    const state = this.#byProducerId.get(request.server, producerId);
    const transaction = state?.transactions.findLast(
      (each) => each.producer.producerId === producerId && isAfter(request.sentAt, each.request.answeredAt),
    );
    const laterBy = producerEpoch - (transaction?.producer.producerEpoch ?? Number.NaN);
    if (!state || !transaction || (laterBy !== 0 && laterBy !== 1)) return;
    state.hasMarkers = true;
    markEnd(transaction, request.sentAt);
    if (outcome === 'aborted' && laterBy === 1 && state.hasCoordinator && !transaction.hasGap) abortByCoordinator(transaction);
    else transaction.settle(outcome);
  }

  /**
   * Records a marker in a Fetch response. Its record isn't decoded, so only the response's list of aborted transactions shows whether it is
   * an abort.
   */
  markerFetched({ request, topic, partition }: Fetched, { producerId, producerEpoch, offset, abortedFrom }: Marker): void {
    const state = this.#byProducerId.get(request.server, producerId);
    if (state === undefined) return;
    const logs = this.#traffic.logsOf(topic, partition);
    for (const transaction of state.transactions) {
      const laterBy = producerEpoch - transaction.producer.producerEpoch;
      if (transaction.producer.producerId !== producerId || (laterBy !== 0 && laterBy !== 1)) continue;
      const writes = logs.flatMap((log) => transaction.writes.get(log) ?? []);
      const [write] = writes;
      if (write === undefined || offset < write.firstOffset) continue;
      markEnd(transaction, request.answeredAt);
      if (abortedFrom === null || abortedFrom > write.firstOffset || offset < write.nextOffset) continue;
      if (state.hasCoordinator && !transaction.hasGap && laterBy === 1) abortByCoordinator(transaction);
      // The writes to other partitions may belong to other transactions, whose EndTxn the capture lacks.
      else transaction.settleIn(writes, 'aborted');
    }
  }

  #kept(): Transaction[] {
    return [...this.#ids.values()].flatMap(({ transactions }) => transactions);
  }

  #begin(state: IdState, request: RequestInfo, { producerId, producerEpoch }: ProducerOfId, client: Client) {
    const { transactionalId, init, transactions } = state;
    const timeoutMillis = init?.client === client ? init.timeoutMillis : null;
    const previous = transactions.at(-1);
    if (previous !== undefined) previous.ended ??= request.sentAt;
    if (transactions.length === KEPT_TRANSACTIONS || (previous && this.#budget.isUsedUp)) this.#retire(transactions);
    if (!this.#budget.take()) return undefined;
    const transaction = new Transaction({ transactionalId, producerId, producerEpoch }, client, request, timeoutMillis);
    transaction.isWatched = state.hasCoordinator || state.hasMarkers;
    transactions.push(transaction);
    const create = () => ({ earlier: { committed: 0, aborted: 0, timedOut: 0, open: 0 }, kept: new Map() });
    this.#clients.ensure(client, create).kept.set(transaction, state);
    this.#byProducerId.set(request.server, producerId, state);
    return transaction;
  }

  /** Removes the oldest transaction from the list, and adds it to its client's counts. */
  #retire(transactions: Transaction[]): void {
    const transaction = transactions.shift() as Transaction;
    const known = this.#clients.get(transaction.client);
    if (known?.kept.delete(transaction)) count(transaction, known.earlier);
    for (const write of transaction.abortedWrites) this.#earlierAborts.push(write);
    if (transaction.isTimedOut) this.#earlierTimeouts.push(transaction);
    else this.#budget.release(1 + transaction.writes.size);
  }

  #noteWriter(transactionalId: string, { request, topic, partition, baseOffset, batches }: Produced): void {
    const create = () => ({
      transactionalId,
      request,
      topic,
      partition,
      starts: [],
      startedAt: request.sentAt,
      longestStart: -1,
      longestMillis: 0,
      nextOffset: -1,
    });
    const writer = this.writers.ensure(request.server, `${request.client.serial} ${partition} ${topic} ${transactionalId}`, create);
    if (baseOffset !== writer.nextOffset) noteStart(writer, baseOffset, request.sentAt);
    writer.nextOffset = baseOffset + batches.records;
    writer.request = request;
  }

  #stateOf(request: RequestInfo, transactionalId: string): IdState {
    return this.#ids.ensure(request.server, transactionalId, () => ({
      transactionalId,
      init: null,
      hasCoordinator: false,
      hasMarkers: false,
      transactions: [],
    }));
  }
}

/** The transaction that a request belongs to. This may not be the latest one, because a request without a response is reported late. */
function sentIn({ transactions }: IdState, { sentAt }: RequestInfo, { producerId, producerEpoch }: ProducerOfId): Transaction | undefined {
  return transactions.findLast(
    ({ producer, request }) =>
      producer.producerId === producerId && producer.producerEpoch === producerEpoch && !isAfter(request.sentAt, sentAt),
  );
}

function markEnd(transaction: Transaction, at: PacketPosition): void {
  transaction.hasMarker ||= transaction.ended === null;
  transaction.ended ??= at;
}

function abortByCoordinator(transaction: Transaction): void {
  transaction.endedBy ??= 'coordinator';
  transaction.settle('aborted');
}

function count({ outcome, isTimedOut }: Transaction, counts: TransactionCounts): void {
  if (outcome !== null) counts[outcome]++;
  if (isTimedOut) counts.timedOut++;
}

function noteStart(writer: TransactionalWriter, offset: number, at: PacketPosition): void {
  const millis = elapsed(writer.startedAt, at);
  if (millis > writer.longestMillis) {
    writer.longestMillis = millis;
    writer.longestStart = writer.starts.at(-1) ?? -1;
  }
  writer.startedAt = at;
  if (writer.starts.push(offset) > KEPT_STARTS) writer.starts.splice(1, 1);
}
