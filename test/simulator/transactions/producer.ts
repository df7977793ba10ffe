import { CONCURRENT, FENCED, OLD_EPOCH } from '../../analysis/transaction-lab.ts';
import { errorCodeOf } from '../../helpers/error-codes.ts';
import type { Connection } from '../network.ts';
import type { TransactionState } from './coordinator.ts';
import * as messages from './messages.ts';
import { type ClientModel, clientModels } from './story.ts';
import type { World } from './world.ts';

export const PRODUCER_CLIENT_ID = 'cashier';
const UNSTABLE_OFFSET_COMMIT = errorCodeOf('UNSTABLE_OFFSET_COMMIT');
/** A supervisor starts a process again this long after it has exited with an error. */
const RESTART_SECONDS = 3;

/** An application on one host, whose settings outlast its restarts. */
export interface Deployment {
  readonly host: number;
  transactionalId: string;
  timeoutSeconds: number;
  transactionSeconds: number;
  /** The share of its transactions that the application aborts. */
  abortShare: number;
  restartsAfterError: boolean;
}

/** A transactional producer. Each transaction has one record, and ends after `transactionSeconds`. */
export class Producer {
  readonly deployment: Deployment;
  /** It stays connected, and sends nothing. */
  isHung = false;
  readonly #world: World;
  readonly #client: ClientModel;
  /** Null while the process is not running. */
  #process: Process | null = null;
  #restartAt: number | null = null;

  constructor(world: World, deployment: Deployment) {
    this.#world = world;
    this.#client = clientModels[world.story.client];
    this.deployment = deployment;
  }

  restart(): void {
    this.stop();

    const { network, coordinator } = this.#world;
    const { host, transactionalId, timeoutSeconds } = this.deployment;
    const connection = network.connect(host, PRODUCER_CLIENT_ID);
    const state = coordinator.stateOf(transactionalId);
    network.send(connection, messages.metadata());

    let errorCode: number;
    do {
      errorCode = coordinator.initProducerId(state, timeoutSeconds);
      network.send(connection, messages.initProducerId(state, timeoutSeconds, errorCode));
    } while (errorCode === CONCURRENT);

    const identity = { transactionalId, producerId: state.producerId, producerEpoch: state.producerEpoch };
    this.#process = { connection, state, identity, sequence: 0, endsAt: null, inputOffset: null };
  }

  /** Leaves an open transaction as it is. */
  stop(): void {
    if (this.#process !== null) this.#world.network.close(this.#process.connection);
    this.#process = null;
    this.#restartAt = null;
    this.isHung = false;
  }

  /** A Produce that was delayed until after its EndTxn, which a broker without verification accepts (KIP-890). */
  writeLate(): void {
    const process = this.#process;
    if (process === null) return;

    this.#end(process);
    this.#write(process, 0);
  }

  tick(): void {
    const { network, story } = this.#world;
    if (network.now === this.#restartAt) this.restart();

    const process = this.#process;
    if (process === null || this.isHung) return;
    if (story.isProcessor && !this.#findInputOffset(process)) return;
    if (process.endsAt !== null && network.now < process.endsAt) return;

    const errorCode = (process.endsAt === null ? 0 : this.#end(process)) || this.#begin(process);
    if (errorCode !== 0) this.#exit();
  }

  /** Each of the errors in these stories is fatal for a producer. */
  #exit(): void {
    this.stop();
    this.#world.lastFailureAt = this.#world.network.now;
    if (this.deployment.restartsAfterError) this.#restartAt = this.#world.network.now + RESTART_SECONDS;
  }

  /** Returns false while the offset is unknown. */
  #findInputOffset(process: Process): boolean {
    if (process.inputOffset !== null) return true;

    const { network, coordinator } = this.#world;
    const { hasPendingOffsets, committedOffset } = coordinator;
    const response = hasPendingOffsets
      ? messages.inputOffsetFetch(-1, UNSTABLE_OFFSET_COMMIT)
      : messages.inputOffsetFetch(committedOffset, 0);
    network.send(process.connection, response);
    if (!hasPendingOffsets) process.inputOffset = committedOffset;
    return !hasPendingOffsets;
  }

  #begin(process: Process): number {
    const { network, coordinator } = this.#world;
    const { connection, state, identity, inputOffset } = process;
    const { isV2, addPartitionsVersion } = this.#client;
    if (inputOffset !== null) network.send(connection, messages.inputFetch(inputOffset));

    const errorCode = coordinator.addPartition(state, identity, network.now);
    if (!isV2) network.send(connection, messages.addPartitions(addPartitionsVersion, identity, inVersion(addPartitionsVersion, errorCode)));
    // Produce never gets PRODUCER_FENCED.
    if (isV2 || errorCode === 0) this.#write(process, errorCode === 0 ? 0 : OLD_EPOCH);
    if (errorCode !== 0) return errorCode;

    if (inputOffset !== null) this.#commitInput(process, inputOffset + 1);
    process.endsAt = network.now + this.deployment.transactionSeconds;
    return 0;
  }

  #write(process: Process, errorCode: number): void {
    const { network, log } = this.#world;
    const { connection, identity } = process;
    const baseOffset = errorCode === 0 ? log.append('transactional', identity) : -1;
    network.send(
      connection,
      messages.transactionalProduce(this.#client.isV2, identity, { sequence: process.sequence++, baseOffset, errorCode }),
    );
  }

  #commitInput(process: Process, nextOffset: number): void {
    const { network } = this.#world;
    if (!this.#client.isV2) network.send(process.connection, messages.addOffsets(process.identity));
    network.send(process.connection, messages.inputOffsetCommit(process.identity, nextOffset));
    process.state.pendingOffset = nextOffset;
    process.inputOffset = nextOffset;
  }

  #end(process: Process): number {
    const { network, coordinator, dice } = this.#world;
    const { connection, state, identity } = process;
    const { isV2, endTxnVersion } = this.#client;
    const isCommit = !dice.chance(this.deployment.abortShare);

    const errorCode = inVersion(endTxnVersion, coordinator.endTransaction(state, identity, { isCommit, isV2 }));
    const { producerId, producerEpoch } = errorCode === 0 ? state : { producerId: -1, producerEpoch: -1 };
    network.send(connection, messages.endTxn(endTxnVersion, identity, isCommit, { errorCode, producerId, producerEpoch }));
    if (errorCode !== 0) return errorCode;

    process.endsAt = null;
    process.identity = { ...identity, producerEpoch };
    if (isV2) process.sequence = 0;
    // A processor seeks back after an abort, and reads the same input again.
    if (process.inputOffset !== null) process.inputOffset = coordinator.committedOffset;
    return 0;
  }
}

interface Process {
  readonly connection: Connection;
  readonly state: TransactionState;
  identity: messages.Identity;
  sequence: number;
  /** When it will end its open transaction; null if it has none. */
  endsAt: number | null;
  /** The next offset of a processor's input; null while that is unknown, and for a plain producer. */
  inputOffset: number | null;
}

/** The coordinator's APIs know PRODUCER_FENCED from version 2 (KIP-588). */
function inVersion(version: number, errorCode: number): number {
  return errorCode === FENCED && version < 2 ? OLD_EPOCH : errorCode;
}
