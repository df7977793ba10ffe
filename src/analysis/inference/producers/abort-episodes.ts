import { groupBy, groupByFields, sumOf, unique } from '../../../base/collections.ts';
import { elapsed, isAfter, type Span, spanOf } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import { RECOVERY_MILLIS } from '../../../request/timings.ts';
import { isGenericId } from '../../../wording/service-name.ts';
import { clusterIdOf, mayBeOneCluster } from '../../entities/brokers/brokers.ts';
import { failuresByClient } from '../../entities/failures.ts';
import { type Group, groupAt } from '../../entities/groups/groups.ts';
import { topicsWrittenBy } from '../../entities/producers/producers.ts';
import { inPartition, type Partition, type Topic } from '../../entities/topics/topics.ts';
import { type Model, memoized } from '../../model/model.ts';
import { type AbortRun, lengthMillis } from '../../model/producers/abort-runs.ts';
import type { Transaction } from '../../model/producers/transactions/transaction.ts';
import { hasUnreadTraffic } from '../capture/blind-spots.ts';
import { showsAllBrokers } from '../capture/capture-point.ts';
import type { RereadLoop } from '../consumers/stalls/loop-criteria.ts';
import { rereadLoops } from '../consumers/stalls/stuck-waits.ts';
import { routineFailures } from '../requests/routine-failures.ts';
import { type Timeouts, timeoutsOf } from './timeouts.ts';

const MIN_ABORTS = 10;
/** Spring Kafka's default. It then skips the record, and commits. */
const ATTEMPTS_PER_RECORD = 10;
/** Such attempts follow each other at once, so a longer run is something else. */
const MAX_RETRYING_MILLIS = 30_000;
/** Errors and timeouts explain a run if they are at least this share of its aborts. A capture may lack those at other brokers. */
const MIN_EXPLAINED_SHARE = 1 / 3;

/** A period in which nearly all transactions of one producer were aborted. */
export interface AbortEpisode extends Span {
  /** Of all sources that show the episode, the run of the one that shows most. */
  readonly run: AbortRun;
  /**
   * Why the aborts may do no harm.
   *
   * - `may-be-empty`: the capture doesn't show whether the transactions had records.
   * - `may-be-retries`: they may be the attempts at one record, and the capture ends before the next commit.
   */
  readonly doubt: 'may-be-empty' | 'may-be-retries' | null;
  /** Null unless the run counts the markers of one partition. */
  readonly partition: Partition | null;
  /** Null if the capture has only the markers, and no request of the producer. */
  readonly producer: { readonly client: Client; readonly transactionalId: string } | null;
  readonly topics: readonly Topic[];
  /** The group whose offsets are part of the transactions. */
  readonly group: Group | null;
  /** The consumers with read_committed that fetched the aborted records throughout, and therefore did not hang. */
  readonly readers: readonly Client[];
  /** What explains the aborts: transactions that timed out, clients whose requests failed, or consumers that are stuck at a record. */
  readonly explainedBy: readonly (Timeouts | Client)[];
}

export function abortEpisodesOf(model: Model): AbortEpisode[] {
  const runsByProducer = groupByFields(model.abortRuns.runs.all(), ({ request, producerId }) => [
    clusterIdOf(model, request.server),
    producerId,
  ]);
  const wouldShowRecords = showsAllBrokers(model) && !hasUnreadTraffic(model);
  const mayDoHarm = (run: AbortRun) => isLasting(run) && (areRecordsSeen(run) || !wouldShowRecords);
  return runsByProducer.flatMap((runs) => distinctRuns(runs.filter(mayDoHarm)).map((run) => episodeOf(model, run, runs)));
}

function isLasting(run: AbortRun): boolean {
  return run.aborts >= MIN_ABORTS && (run.nextCommitAt === null || !mayBeRetries(run));
}

function mayBeRetries(run: AbortRun): boolean {
  const retriedRecords = 1 + run.commitsAtEnd - run.commitsAtStart;
  return run.aborts <= ATTEMPTS_PER_RECORD * retriedRecords && lengthMillis(run) < MAX_RETRYING_MILLIS;
}

/** A marker is written only to the partitions of a transaction. */
function areRecordsSeen({ outcomes: { source } }: AbortRun): boolean {
  return source.api !== 'EndTxn' || source.areRecordsSeen;
}

function doubtAbout(run: AbortRun): AbortEpisode['doubt'] {
  if (!areRecordsSeen(run)) return 'may-be-empty';
  return mayBeRetries(run) ? 'may-be-retries' : null;
}

/** Of one producer's runs that overlap, keeps one that leaves no doubt. That of EndTxn has all transactions, so it is preferred next. */
function distinctRuns(runs: readonly AbortRun[]): AbortRun[] {
  const rank = (run: AbortRun) => {
    if (!areRecordsSeen(run)) return 3;
    if (mayBeRetries(run)) return 2;
    return run.outcomes.source.api === 'EndTxn' ? 0 : 1;
  };
  const distinct: AbortRun[] = [];
  for (const run of runs.toSorted((one, other) => rank(one) - rank(other) || other.aborts - one.aborts)) {
    if (!distinct.some((each) => overlap(spanOfRun(each), spanOfRun(run)))) distinct.push(run);
  }
  return distinct;
}

/** `producerRuns` are those of all sources. */
function episodeOf(model: Model, run: AbortRun, producerRuns: readonly AbortRun[]): AbortEpisode {
  const { server } = run.request;
  const span = spanOfRun(run);
  const simultaneousRuns = producerRuns.filter((each) => overlap(spanOfRun(each), span));
  const transactions = latestTransactionsOf(model, run);
  const producer = producerOf(run, transactions);
  const groupId = producer && model.abortRuns.groupIdOf(server, producer.transactionalId);
  const group = groupId ? groupAt(model, groupId, server) : null;

  const markedTopics = simultaneousRuns.flatMap((each) => partitionOf(model, each)?.topic ?? []);
  const writtenTopics = transactions.flatMap((transaction) => topicsWrittenBy(model, transaction));
  const readings = simultaneousRuns.filter((each) => isReadToTheEnd(each, run));

  // Instances that fence each other share a producer id.
  const clients = unique([...(producer ? [producer] : []), ...transactions], ({ client }) => client);
  const stuckClients = rereadLoops(model)
    .filter((loop) => overlap(loop, span) && isOfProducer(loop, group, clients))
    .map(({ position }) => position.request.client);

  return {
    ...span,
    run,
    doubt: doubtAbout(run),
    partition: partitionOf(model, run),
    producer,
    topics: [...new Set([...markedTopics, ...writtenTopics])],
    group,
    readers: unique(readings, (each) => each.request.client),
    explainedBy: [...failuresBehind(model, run, clients), ...stuckClients],
  };
}

const transactionsByProducerId = memoized((model) => groupBy(model.transactions.kept(), ({ producer }) => producer.producerId));

function latestTransactionsOf(model: Model, { producerId, request }: AbortRun): Transaction[] {
  const transactions = transactionsByProducerId(model).get(producerId) ?? [];
  return transactions.filter((each) => mayBeOneCluster(model, each.request.server, request.server));
}

function producerOf({ outcomes: { source }, lastRequest }: AbortRun, transactions: readonly Transaction[]): AbortEpisode['producer'] {
  if (source.api === 'EndTxn') return { client: lastRequest.client, transactionalId: source.transactionalId };

  const latest = transactions.at(-1);
  return latest === undefined ? null : { client: latest.client, transactionalId: latest.producer.transactionalId };
}

function partitionOf(model: Model, { outcomes: { source } }: AbortRun): Partition | null {
  return source.api === 'EndTxn' ? null : inPartition(model, source.event).partition;
}

/** Whether a consumer with read_committed fetched abort markers until `run` ended, at the pace at which they reach its partition. */
function isReadToTheEnd({ outcomes: { source }, lastRequest, pauses }: AbortRun, run: AbortRun): boolean {
  if (source.api !== 'Fetch' || !source.isReadCommitted) return false;
  return elapsed(lastRequest.answeredAt, run.lastRequest.answeredAt) <= RECOVERY_MILLIS + pauses.longestMillis;
}

/** Whether a stuck consumer belongs to the producer's application. Unrelated applications may share a generic client id. */
function isOfProducer(loop: RereadLoop, group: Group | null, clients: readonly Client[]): boolean {
  const { client } = loop.position.request;
  if (group !== null && loop.group === group) return true;
  return clients.includes(client) && !isGenericId(client.id);
}

const timeoutsByClient = memoized((model) => groupBy(timeoutsOf(model), ({ client }) => client));

/** The producer's clients and timeouts, if enough of its requests failed or transactions timed out during a run. */
function failuresBehind(model: Model, run: AbortRun, clients: readonly Client[]): (Timeouts | Client)[] {
  const span = spanOfRun(run);
  const failures = clients
    .flatMap((client) => failuresByClient(model).get(client) ?? [])
    .filter((failure) => overlap(failure, span) && !routineFailures(model).has(failure));
  const timeouts = clients.flatMap((client) => timeoutsByClient(model).get(client) ?? []);
  const timedOut = timeouts
    .flatMap(({ transactions }) => transactions)
    .filter(({ request, endedAt }) => overlap(spanOf([request, endedAt ?? request]), span));

  const explainedCount = timedOut.length + sumOf(failures, ({ responsesAsFirstFailure }) => responsesAsFirstFailure);
  return explainedCount >= MIN_EXPLAINED_SHARE * run.aborts ? [...timeouts, ...clients] : [];
}

function spanOfRun({ request, lastRequest }: AbortRun): Span {
  return { first: request.sentAt, last: lastRequest.answeredAt };
}

function overlap(one: Span, other: Span): boolean {
  return !isAfter(one.first, other.last) && !isAfter(other.first, one.last);
}
