import { sumOf } from '../../../../base/collections.ts';
import type { Period } from '../../../../base/period.ts';
import type { PacketPosition } from '../../../../pipeline/capture/packet.ts';
import { elapsed, isAfter } from '../../../../request/instants.ts';
import type { Client, RequestInfo } from '../../../../request/request-info.ts';
import { secondsOf } from '../../statistics/series.ts';
import type { StoredPartitionLog, StoredTraffic } from '../../traffic/traffic-entries.ts';
import type { Produced } from '../../traffic/traffic-events.ts';

/**
 * From this length on, a transaction, a wait for one, or a producer's silence counts as long. It is the `transaction.timeout.ms` of Kafka
 * Streams, and ordinary transactions are far shorter.
 */
export const LONG_MILLIS = 10_000;

export type TransactionOutcome = 'committed' | 'aborted';

/** The fields that identify a transaction in a request. In transactions v2 each has an epoch of its own (KIP-890); in v1 many share one. */
export interface TransactionalProducer {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The accepted records of a transaction in one partition. */
export interface Write {
  /** The counters of the client's writes to the topic, and those of the partition. */
  readonly clientTraffic: StoredTraffic;
  readonly log: StoredPartitionLog;
  readonly firstOffset: number;
  nextOffset: number;
  records: number;
  /** The outcome of the transaction has been counted in `clientTraffic` and `log`. */
  isSettled: boolean;
}

/** The requests of a transaction that were refused because it was over. */
export interface Refusals {
  readonly firstRequest: RequestInfo;
  readonly errorCode: number;
  lastRequest: RequestInfo;
}

/**
 * One transaction, as far as the capture shows it.
 *
 * Traffic is counted once unfiltered, and again in separate counters for each of the user's filters that it matches. To "settle" a write is
 * to add the transaction's outcome to its counters.
 */
export class Transaction {
  readonly producer: TransactionalProducer;
  readonly client: Client;
  /** Its first captured request. Earlier ones may precede the capture. */
  readonly request: RequestInfo;
  /** Null where the capture lacks the producer's InitProducerId. */
  readonly timeoutMillis: number | null;
  /** The writes by partition. The key is the partition's unfiltered log. The unfiltered write is first, then one per matching filter. */
  readonly writes = new Map<StoredPartitionLog, Write[]>();
  /** The group whose offsets it commits. */
  groupId: string | null = null;
  /** The member in whose name it commits them (KIP-447). */
  memberId: string | null = null;
  /** Its latest accepted request. */
  lastRequest: RequestInfo;
  /** The longest time between two of its accepted requests. */
  longestPauseMillis = 0;
  /** An AddPartitionsToTxn was accepted. The records may have gone to a broker outside the capture. */
  hasAddedPartitions = false;
  /** The {@link period}s of the client's previous few transactions with this id, oldest first. */
  earlierPeriods: readonly Period[] = [];
  /** The earliest evidence that the transaction has ended; null while it is open. */
  endedAt: PacketPosition | null = null;
  /** Whether `endedAt` is the time at which a commit or abort marker was seen. */
  isEndFirstSeenInMarker = false;
  outcome: TransactionOutcome | null = null;
  /**
   * - `client`: the producer sent an EndTxn.
   * - `new-instance`: a new instance of the producer sent an InitProducerId.
   * - `coordinator`: it ended without these requests, although the capture would have shown them.
   * - null: unknown.
   */
  endedBy: 'client' | 'new-instance' | 'coordinator' | null = null;
  /** The capture may lack an EndTxn, so in transactions v1 this object may cover several transactions. */
  hasGap = false;
  /** Whether the capture would show the end of this producer's transactions, because it has the producer's coordinator or its markers. */
  areEndsCaptured = false;
  refusals: Refusals | null = null;
  /** The traffic whose transaction counts already include this transaction. */
  readonly #countedTraffic = new Set<StoredTraffic>();
  #areAllPartitionsSettled = false;

  constructor(producer: TransactionalProducer, client: Client, request: RequestInfo, timeoutMillis: number | null) {
    this.producer = producer;
    this.client = client;
    this.request = this.lastRequest = request;
    this.timeoutMillis = timeoutMillis;
  }

  get isTimedOut(): boolean {
    return this.endedBy === 'coordinator' && this.isOverdueAt(this.endedAt);
  }

  /** A producer adds a partition only when it has a record for it. */
  get hasRecords(): boolean {
    return this.writes.size > 0 || this.hasAddedPartitions;
  }

  /** NaN while it is open. */
  get lengthMillis(): number {
    return elapsed(this.request.sentAt, this.endedAt);
  }

  /** When it was open. Null unless the producer itself ended it, as far as the capture shows. */
  get period(): Period | null {
    const isEndedByProducer = this.endedBy === 'client' || (this.isEndFirstSeenInMarker && this.outcome !== 'aborted');
    return this.endedAt !== null && isEndedByProducer ? { from: secondsOf(this.request.sentAt), to: secondsOf(this.endedAt) } : null;
  }

  /** The writes that are known to be aborted. */
  get abortedWrites(): Write[] {
    if (this.outcome !== 'aborted') return [];
    return [...this.writes.values()].flatMap(([unfilteredWrite]) => (unfilteredWrite?.isSettled ? [unfilteredWrite] : []));
  }

  get abortedRecords(): number {
    return sumOf(this.abortedWrites, ({ records }) => records);
  }

  /** The timeout runs from the first partition or group that is added (`TransactionMetadata.txnStartTimestamp`). */
  isOverdueAt(at: PacketPosition | null): boolean {
    return this.timeoutMillis !== null && elapsed(this.request.sentAt, at) > this.timeoutMillis;
  }

  /**
   * Whether a request may have ended this transaction, because it was sent no later than the first evidence of the end. The time of its
   * response doesn't matter: the marker that the request causes may be seen first.
   */
  mayBeEndedBy({ sentAt }: RequestInfo): boolean {
    return this.endedAt === null || !isAfter(sentAt, this.endedAt);
  }

  /**
   * Whether a batch certainly belongs to this transaction. The end of a transaction writes a marker, which takes an offset. So if the
   * transaction wrote the offsets 10-19, a batch at 20 continues it, and one below 20 is a retry. A batch at 21 may follow a marker.
   */
  isContinuedBy(unfilteredLog: StoredPartitionLog, { request, baseOffset }: Produced): boolean {
    const isFirstRequest = request === this.request;
    if (isFirstRequest) return true;

    const unfilteredWrite = this.writes.get(unfilteredLog)?.[0];
    return baseOffset <= (unfilteredWrite?.nextOffset ?? -1);
  }

  /** Records a further accepted request. */
  continueWith(request: RequestInfo): void {
    const pauseMillis = elapsed(this.lastRequest.answeredAt, request.sentAt);
    if (pauseMillis > this.longestPauseMillis) this.longestPauseMillis = pauseMillis;
    this.lastRequest = request;
  }

  /** Records a batch whose outcome will be counted in `clientTraffic` and `log`, which may be filtered or unfiltered counters. */
  recordWrite(
    unfilteredLog: StoredPartitionLog,
    clientTraffic: StoredTraffic,
    log: StoredPartitionLog,
    { baseOffset, batches }: Produced,
  ): void {
    const writes = this.writes.get(unfilteredLog) ?? [];
    let write = writes.find((each) => each.log === log);
    if (write === undefined) {
      write = { clientTraffic, log, firstOffset: baseOffset, nextOffset: 0, records: 0, isSettled: false };
      this.writes.set(unfilteredLog, [...writes, write]);
    }

    // A batch that is sent again gets the offset of its first copy.
    const isRetry = baseOffset < write.nextOffset;
    if (isRetry) return;

    write.nextOffset = baseOffset + batches.records;
    write.records += batches.records;
  }

  /** Records the outcome, and counts it for the writes to all partitions. */
  settle(outcome: TransactionOutcome): void {
    this.outcome ??= outcome;
    if (this.#areAllPartitionsSettled) return;

    // An abort after a gap isn't counted, because some of the records may have been committed during the gap.
    if (this.hasGap && outcome === 'aborted') return;

    this.#areAllPartitionsSettled = true;
    for (const writes of this.writes.values()) this.settleWrites(writes, outcome);
  }

  /** Records an abort, and attributes it to the coordinator unless a captured request has ended the transaction. */
  abortByCoordinator(): void {
    this.endedBy ??= 'coordinator';
    this.settle('aborted');
  }

  /** Records the outcome, and counts it for the writes to one partition. */
  settleWrites(writes: readonly Write[], outcome: TransactionOutcome): void {
    this.outcome ??= outcome;
    const contradictsEarlierOutcome = this.outcome !== outcome;
    if (contradictsEarlierOutcome) return;

    for (const write of writes) {
      if (write.isSettled) continue;
      write.isSettled = true;
      countAbortedRecords(write, outcome);
      this.#countTransactionOnce(write.clientTraffic, outcome);
    }
  }

  #countTransactionOnce(clientTraffic: StoredTraffic, outcome: TransactionOutcome): void {
    if (this.#countedTraffic.has(clientTraffic)) return;

    this.#countedTraffic.add(clientTraffic);
    if (outcome === 'aborted') clientTraffic.transactionsAborted++;
    else clientTraffic.transactionsCommitted++;
  }
}

/** A commit adds 0, which turns an unknown count (null) into a known one. */
function countAbortedRecords({ clientTraffic, log, records }: Write, outcome: TransactionOutcome): void {
  const abortedRecords = outcome === 'aborted' ? records : 0;
  clientTraffic.recordsAborted = (clientTraffic.recordsAborted ?? 0) + abortedRecords;
  log.recordsAborted = (log.recordsAborted ?? 0) + abortedRecords;
}
