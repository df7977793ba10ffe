import { MAX_ABORT_RUNS, MAX_PRODUCERS } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Marker } from '../../../protocol/decode/records/skipped-batches.ts';
import { elapsed, isOlderThanKnown } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { REPETITION_MILLIS } from '../../../request/timings.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import { NO_PAUSES, type Pauses, withPause } from '../statistics/pauses.ts';
import type { PartitionEvent } from '../traffic/traffic-events.ts';
import type { TransactionalProducer } from './transactions/transaction.ts';

/** A run goes on while there are more than this many aborts for each commit: over 80 % of its transactions. */
const ABORTS_PER_COMMIT = 4;
/** This many commits in a row end a run, however long it was. */
const ENDING_COMMITS = 5;
/** Shorter runs are forgotten. */
const MIN_RUN_MILLIS = 10_000;
/** A transaction that has only offsets leaves a marker there too. */
const OFFSETS_TOPIC = '__consumer_offsets';

/**
 * Where the ends of a producer's transactions are seen. One transaction may show in several sources, so each is counted by itself.
 *
 * - `EndTxn`: the producer's requests to its coordinator. With `areRecordsSeen`, an abort counts only if the capture shows that its
 *   transaction had records. Without it, one also counts if it may have had some.
 * - `WriteTxnMarkers`: the markers that the coordinator sends to the leader of one partition.
 * - `Fetch`: the markers that one consumer reads from one partition.
 */
export type OutcomeSource =
  | { readonly api: 'EndTxn'; readonly transactionalId: string; readonly areRecordsSeen: boolean }
  | { readonly api: 'WriteTxnMarkers'; readonly event: PartitionEvent }
  | { readonly api: 'Fetch'; readonly event: PartitionEvent; readonly isReadCommitted: boolean };

/** What one source has shown since its first abort. */
export interface Outcomes {
  readonly source: OutcomeSource;
  /** The request with the latest outcome. */
  request: RequestInfo;
  commits: number;
  aborts: number;
  lastCommitAt: PacketPosition | null;
  /** The offset of the latest fetched marker; -1 if there is none. */
  markerOffset: number;
  latestRun: AbortRun | null;
}

/** A period in which nearly all transactions were aborted. It begins and ends with an abort. */
export interface AbortRun {
  readonly outcomes: Outcomes;
  readonly producerId: number;
  /** The requests with the first and the last abort. */
  readonly request: RequestInfo;
  lastRequest: RequestInfo;
  aborts: number;
  /** `outcomes.aborts` and `outcomes.commits` before the first abort, and `outcomes.commits` at the last one. */
  readonly abortsAtStart: number;
  readonly commitsAtStart: number;
  commitsAtEnd: number;
  /** The first commit after the last abort. */
  nextCommitAt: PacketPosition | null;
  pauses: Pauses;
  /** Each abort adds one, and each commit subtracts {@link ABORTS_PER_COMMIT}. The run is over at 0. */
  balance: number;
}

/** Finds the periods in which nearly all transactions of a producer were aborted. Aborting one without records withholds nothing. */
export class AbortRuns extends PerClusterStore {
  readonly runs = this.list<AbortRun>('runs of aborted transactions', MAX_ABORT_RUNS);
  readonly #outcomes = this.perCluster<string, Outcomes>('producers that aborted transactions', MAX_ABORT_RUNS);
  readonly #groupIds = this.perCluster<string, string>('groups of transactional producers', MAX_PRODUCERS, (id) => id.length);

  /** Records an accepted EndTxn. `hadRecords` is null if the capture doesn't show whether the transaction had any. */
  recordEndTxn(request: RequestInfo, producer: TransactionalProducer, isAbort: boolean, hadRecords: boolean | null): void {
    const { transactionalId, producerId } = producer;
    for (const areRecordsSeen of [true, false]) {
      const countsAsAbort = hadRecords ?? !areRecordsSeen;
      if (isAbort && !countsAsAbort) continue;

      const source = { api: 'EndTxn', transactionalId, areRecordsSeen } as const;
      const outcomes = this.#outcomesOf(request, `id ${areRecordsSeen} ${transactionalId}`, source, isAbort);
      if (outcomes !== undefined) this.#record(outcomes, request, producerId, isAbort);
    }
  }

  /** The group whose offsets a producer last added to a transaction. */
  groupIdOf(server: Server, transactionalId: string): string | undefined {
    return this.#groupIds.get(server, transactionalId);
  }

  /** Records that a transaction has offsets of a group. */
  recordGroup(request: RequestInfo, transactionalId: string, groupId: string): void {
    this.#groupIds.set(request.server, transactionalId, groupId);
  }

  /** Records a marker that the leader of a partition accepted. */
  recordWrittenMarker(event: PartitionEvent, producerId: number, isAbort: boolean): void {
    const { request, topic, partition } = event;
    if (topic === OFFSETS_TOPIC) return;

    const outcomes = this.#outcomesOf(request, `written ${producerId} ${partition} ${topic}`, { api: 'WriteTxnMarkers', event }, isAbort);
    if (outcomes !== undefined) this.#record(outcomes, request, producerId, isAbort);
  }

  /** Records a marker in a consumer's Fetch response. One that the consumer fetches again is ignored. */
  recordFetchedMarker({ request, topic, partition }: PartitionEvent, marker: Marker, isReadCommitted: boolean): void {
    const { producerId, offset } = marker;
    // Brokers list aborted transactions for read_committed, so only other consumers need the marker's own type.
    const isAbort = isReadCommitted ? marker.abortedFrom !== null : marker.isAbort;
    if (isAbort === null || topic === OFFSETS_TOPIC) return;

    const key = `fetched ${producerId} ${request.client.serial} ${partition} ${topic}`;
    const outcomes = this.#outcomesOf(request, key, { api: 'Fetch', event: { request, topic, partition }, isReadCommitted }, isAbort);
    if (outcomes === undefined || offset <= outcomes.markerOffset) return;

    outcomes.markerOffset = offset;
    this.#record(outcomes, request, producerId, isAbort);
  }

  #outcomesOf(request: RequestInfo, key: string, source: OutcomeSource, isAbort: boolean): Outcomes | undefined {
    if (!isAbort) return this.#outcomes.get(request.server, key);

    return this.#outcomes.ensure(request.server, key, () => ({
      source,
      request,
      commits: 0,
      aborts: 0,
      lastCommitAt: null,
      markerOffset: -1,
      latestRun: null,
    }));
  }

  #record(outcomes: Outcomes, request: RequestInfo, producerId: number, isAbort: boolean): void {
    if (isOlderThanKnown(request.answeredAt, outcomes.request.answeredAt)) return;

    outcomes.request = request;
    if (isAbort) this.#recordAbort(outcomes, request, producerId);
    else recordCommit(outcomes, request.answeredAt);
  }

  #recordAbort(outcomes: Outcomes, request: RequestInfo, producerId: number): void {
    outcomes.aborts++;
    const run = outcomes.latestRun;
    const pauseMillis = elapsed(run?.lastRequest.answeredAt ?? null, request.answeredAt);
    if (run === null || run.balance <= 0 || pauseMillis > REPETITION_MILLIS) {
      outcomes.latestRun = newRun(outcomes, request, producerId);
      return;
    }

    const isAlreadyListed = lengthMillis(run) >= MIN_RUN_MILLIS;
    run.lastRequest = request;
    run.aborts++;
    run.commitsAtEnd = outcomes.commits;
    run.nextCommitAt = null;
    run.pauses = withPause(run.pauses, pauseMillis);
    run.balance = Math.min(run.balance + 1, ENDING_COMMITS * ABORTS_PER_COMMIT);
    if (!isAlreadyListed && lengthMillis(run) >= MIN_RUN_MILLIS) this.runs.push(run);
  }
}

/** From the first abort to the last. */
export function lengthMillis({ request, lastRequest }: AbortRun): number {
  return elapsed(request.answeredAt, lastRequest.answeredAt);
}

function newRun(outcomes: Outcomes, request: RequestInfo, producerId: number): AbortRun {
  return {
    outcomes,
    producerId,
    request,
    lastRequest: request,
    aborts: 1,
    abortsAtStart: outcomes.aborts - 1,
    commitsAtStart: outcomes.commits,
    commitsAtEnd: outcomes.commits,
    nextCommitAt: null,
    pauses: NO_PAUSES,
    balance: 1,
  };
}

function recordCommit(outcomes: Outcomes, at: PacketPosition): void {
  outcomes.commits++;
  outcomes.lastCommitAt = at;

  const run = outcomes.latestRun;
  if (run === null) return;
  run.nextCommitAt ??= at;
  run.balance -= ABORTS_PER_COMMIT;
}
