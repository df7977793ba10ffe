// Decides whether a coordinator will still end the transaction that a consumer waits for. A transaction is "hanging" if a partition has its
// records, but the coordinator doesn't know that, and so never writes a marker there (KIP-664).

import { groupBy } from '../../../../base/collections.ts';
import { isBefore } from '../../../../request/instants.ts';
import type { FetchPosition } from '../../../entities/consumers/positions.ts';
import type { PartitionWriter } from '../../../entities/producers/producers.ts';
import { topicAt } from '../../../entities/topics/topics.ts';
import { type StableOffsetWait, waitMillis } from '../../../model/consumers/stable-offset-waits.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { Transaction } from '../../../model/producers/transactions/transaction.ts';
import type { TransactionDescription } from '../../../model/producers/transactions/transaction-descriptions.ts';

/** Twice the default of `transaction.abort.timed.out.transaction.cleanup.interval.ms`, at which a coordinator looks for timeouts. */
const ABORT_DELAY_MILLIS = 20_000;

/** A transaction, as far as the capture shows what its coordinator knows. */
export interface CoordinatorState {
  /** From DescribeProducers. */
  readonly producerId: number | null;
  readonly transactionalId: string | null;
  readonly timeoutMillis: number | null;
  /**
   * - `hanging`: the coordinator described the producer without this partition, while the transaction was open there.
   * - `overdue`: it has outlasted its timeout. It is hanging, or the coordinator can't write the marker.
   * - `open`: nothing shows either.
   */
  readonly verdict: 'hanging' | 'overdue' | 'open';
}

const transactionsById = memoized((model) => groupBy(model.transactions.kept(), ({ producer }) => producer.transactionalId));

/** `owner` is the producer whose Produce began the transaction, if the capture has that. */
export function coordinatorStateOf(
  model: Model,
  position: FetchPosition,
  wait: StableOffsetWait,
  owner: PartitionWriter | null,
): CoordinatorState {
  const { topic, partition, request } = position;
  const start = { topic: topic.name, partition: partition.index, offset: wait.offset };
  const producerId = model.transactionDescriptions.producerIdAt(request.server, start);
  const transactionalId = owner?.transactionalId ?? transactionalIdOf(model, position, producerId);

  const description = descriptionDuring(model, position, wait, transactionalId);
  const timeoutMillis = description?.timeoutMillis ?? (owner && transactionAt(model, owner, wait.offset)?.timeoutMillis) ?? null;
  const facts = { producerId, transactionalId, timeoutMillis };
  if (description !== null && lacksPartition(description, position)) return { ...facts, verdict: 'hanging' };

  const isOverdue = timeoutMillis !== null && waitMillis(wait) > timeoutMillis + ABORT_DELAY_MILLIS;
  return { ...facts, verdict: isOverdue ? 'overdue' : 'open' };
}

function transactionalIdOf(model: Model, { request: { server } }: FetchPosition, producerId: number | null): string | null {
  if (producerId === null) return null;
  return model.transactionDescriptions.transactionalIds.get(server, producerId) ?? model.transactions.idOf(server, producerId);
}

/** A description from before or after the wait may be of another transaction. */
function descriptionDuring(
  model: Model,
  { request }: FetchPosition,
  { first, until }: StableOffsetWait,
  transactionalId: string | null,
): TransactionDescription | null {
  const description = transactionalId === null ? undefined : model.transactionDescriptions.latest.get(request.server, transactionalId);
  if (description === undefined) return null;

  const { sentAt, answeredAt } = description.request;
  return isBefore(first, sentAt) && isBefore(answeredAt, until.last) ? description : null;
}

/** The test of `TransactionsCommand.filterHangingTransactions`. A description has names, so it says nothing about a bare topic id. */
function lacksPartition({ topics }: TransactionDescription, { topic, partition }: FetchPosition): boolean {
  return !topic.isUnnamed && !topics.some((each) => each.topic === topic.name && each.partitions.includes(partition.index));
}

/** The writer's transaction whose first record in the writer's partition has this offset. */
function transactionAt(model: Model, { transactionalId, partition }: PartitionWriter, offset: number): Transaction | undefined {
  const beganThere = ({ writes }: Transaction) =>
    writes
      .entries()
      .some(
        ([log, [write]]) => write?.firstOffset === offset && topicAt(model, log.nameOrId, log.server).partition(log.index) === partition,
      );
  return transactionsById(model).get(transactionalId)?.find(beganThere);
}
