import { CONCURRENT, FENCED, INVALID_STATE } from '../../analysis/transaction-lab.ts';
import type { Log, ProducerEpoch } from './log.ts';

/** The default of `transaction.abort.timed.out.transaction.cleanup.interval.ms`. */
const CLEANUP_SECONDS = 10;
const FIRST_PRODUCER_ID = 7;

/** `TransactionMetadata` of one transactional.id. Markers are written at once, so the states PrepareCommit and PrepareAbort are left out. */
export interface TransactionState {
  readonly transactionalId: string;
  readonly producerId: number;
  producerEpoch: number;
  timeoutSeconds: number;
  state: 'Empty' | 'Ongoing' | 'CompleteCommit' | 'CompleteAbort';
  startedAt: number;
  /** The offset that the open transaction commits for the processor's group. */
  pendingOffset: number | null;
}

/** Follows Kafka's `TransactionCoordinator`. It also keeps the offset of the processor's group. Methods return an error code. */
export class Coordinator {
  readonly states = new Map<string, TransactionState>();
  committedOffset = 0;
  readonly #log: Log;

  constructor(log: Log) {
    this.#log = log;
  }

  get hasPendingOffsets(): boolean {
    return this.states.values().some(({ pendingOffset }) => pendingOffset !== null);
  }

  stateOf(transactionalId: string): TransactionState {
    return this.states.getOrInsertComputed(transactionalId, () => ({
      transactionalId,
      producerId: FIRST_PRODUCER_ID + this.states.size,
      producerEpoch: -1,
      timeoutSeconds: 0,
      state: 'Empty',
      startedAt: 0,
      pendingOffset: null,
    }));
  }

  tick(now: number): void {
    if (now % CLEANUP_SECONDS !== 0) return;
    for (const state of this.states.values())
      if (state.state === 'Ongoing' && now - state.startedAt > state.timeoutSeconds) this.#fence(state);
  }

  /** An open transaction is aborted first, and the producer must ask again. */
  initProducerId(state: TransactionState, timeoutSeconds: number): number {
    if (state.state === 'Ongoing') {
      this.#fence(state);
      return CONCURRENT;
    }

    state.producerEpoch++;
    state.timeoutSeconds = timeoutSeconds;
    state.state = 'Empty';
    return 0;
  }

  addPartition(state: TransactionState, { producerEpoch }: ProducerEpoch, now: number): number {
    if (producerEpoch !== state.producerEpoch) return FENCED;

    if (state.state !== 'Ongoing') state.startedAt = now;
    state.state = 'Ongoing';
    return 0;
  }

  endTransaction(
    state: TransactionState,
    { producerEpoch }: ProducerEpoch,
    { isCommit, isV2 }: { isCommit: boolean; isV2: boolean },
  ): number {
    // In v2, the previous epoch may be a retry of the EndTxn that ended the last transaction.
    const mayBeRetry = isV2 && producerEpoch === state.producerEpoch - 1 && state.state === 'CompleteAbort';
    if (mayBeRetry) return isCommit ? INVALID_STATE : 0;
    if (producerEpoch !== state.producerEpoch) return FENCED;

    if (isV2) state.producerEpoch++;
    this.#complete(state, isCommit);
    return 0;
  }

  #fence(state: TransactionState): void {
    state.producerEpoch++;
    this.#complete(state, false);
  }

  #complete(state: TransactionState, isCommit: boolean): void {
    this.#log.writeMarker(state, isCommit);
    if (isCommit) this.committedOffset = state.pendingOffset ?? this.committedOffset;
    state.pendingOffset = null;
    state.state = isCommit ? 'CompleteCommit' : 'CompleteAbort';
  }
}
