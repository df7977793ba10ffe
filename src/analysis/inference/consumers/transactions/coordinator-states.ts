// Decides whether a coordinator will still end the transaction that a consumer waits for. A transaction is "hanging" if a partition has its
// records, but the coordinator doesn't know that, and so never writes a marker there (KIP-664).

import { TRANSACTIONAL_ID_NOT_FOUND } from '../../../../protocol/schema/error-codes.ts';
import { isAfter, isBefore } from '../../../../request/instants.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import { areAllBrokers, isOneCluster } from '../../../entities/brokers/brokers.ts';
import type { FetchPosition } from '../../../entities/consumers/positions.ts';
import { type Failure, failuresByClient } from '../../../entities/failures.ts';
import type { PartitionWriter } from '../../../entities/producers/producers.ts';
import { type StableOffsetWait, waitMillis } from '../../../model/consumers/stable-offset-waits.ts';
import { type Model, memoized } from '../../../model/model.ts';
import type { TransactionDescription } from '../../../model/producers/transactions/transaction-descriptions.ts';
import { transactionAt } from '../../producers/long-transactions.ts';

/** Twice the default of `transaction.abort.timed.out.transaction.cleanup.interval.ms`, at which a coordinator looks for timeouts. */
const ABORT_DELAY_MILLIS = 20_000;

/** A transaction, as far as the capture shows what its coordinator knows. */
export interface CoordinatorState {
  readonly producerId: number | null;
  readonly transactionalId: string | null;
  readonly timeoutMillis: number | null;
  /**
   * - `hanging`: the coordinator answered for the producer without naming this partition, while the transaction was open there.
   * - `unlisted`: no broker listed its producer id. That is no proof of a hang, since a broker leaves out the ids that the client may not
   *   describe, without an error (`KafkaApis.handleListTransactionsRequest`).
   * - `overdue`: it has outlasted its timeout. It is hanging, or the coordinator can't write the marker.
   * - `open`: nothing shows any of these.
   */
  readonly verdict: 'hanging' | 'unlisted' | 'overdue' | 'open';
  /** The DescribeTransactions if it is `hanging`, or the ListTransactions if it is `unlisted`; otherwise null. */
  readonly hangShownBy: RequestInfo | null;
}

/** `owner` is the producer whose Produce began the transaction, if the capture has that. */
export function coordinatorStateOf(
  model: Model,
  position: FetchPosition,
  wait: StableOffsetWait,
  owner: PartitionWriter | null,
): CoordinatorState {
  const { topic, partition, request } = position;
  const transaction = owner && transactionAt(model, owner, wait.offset);
  const start = { topic: topic.name, partition: partition.index, offset: wait.offset };
  const producerId = model.transactionDescriptions.producerIdAt(request.server, start) ?? transaction?.producer.producerId ?? null;
  const transactionalId = owner?.transactionalId ?? transactionalIdOf(model, position, producerId);

  const allDescriptions = transactionalId === null ? [] : model.transactionDescriptions.descriptionsOf(request.server, transactionalId);
  const descriptions = allDescriptions.filter((each) => isDuring(wait, each.request));
  const timeoutMillis = descriptions.at(-1)?.timeoutMillis ?? transaction?.timeoutMillis ?? null;

  // The test of `TransactionsCommand.filterHangingTransactions`. A producer id that no broker lists has no description.
  const hangShownBy =
    descriptions.length > 0 ? descriptionWithout(descriptions, position) : listingWithout(model, producerId, position, wait);
  const facts = { producerId, transactionalId, timeoutMillis, hangShownBy };
  if (hangShownBy !== null) return { ...facts, verdict: descriptions.length > 0 ? 'hanging' : 'unlisted' };

  const isOverdue = timeoutMillis !== null && waitMillis(wait) > timeoutMillis + ABORT_DELAY_MILLIS;
  return { ...facts, verdict: isOverdue ? 'overdue' : 'open' };
}

/** The TRANSACTIONAL_ID_NOT_FOUND that showed a transaction to be hanging, if any. It is evidence, and no fault of its own. */
export function failuresShowingHang(model: Model, { hangShownBy }: CoordinatorState): Failure[] {
  if (hangShownBy === null) return [];

  const { client, sentAt } = hangShownBy;
  const includesRequest = ({ request, last }: Failure) => !isAfter(request.sentAt, sentAt) && isBefore(sentAt, last);
  return (failuresByClient(model).get(client) ?? []).filter((each) => each.code === TRANSACTIONAL_ID_NOT_FOUND && includesRequest(each));
}

function transactionalIdOf(model: Model, { request: { server } }: FetchPosition, producerId: number | null): string | null {
  if (producerId === null) return null;
  return model.transactionDescriptions.transactionalIds.get(server, producerId) ?? model.transactions.idOf(server, producerId);
}

/** An answer from before or after the wait may be about another transaction. */
function isDuring({ first, until }: StableOffsetWait, { sentAt, answeredAt }: RequestInfo): boolean {
  return isBefore(first, sentAt) && isBefore(answeredAt, until.last);
}

/** The request of a description that lacks the partition. A description has names, so it says nothing about a bare topic id. */
function descriptionWithout(descriptions: readonly TransactionDescription[], { topic, partition }: FetchPosition): RequestInfo | null {
  if (topic.isUnnamed) return null;

  const hasPartition = ({ topics }: TransactionDescription) =>
    topics.some((each) => each.topic === topic.name && each.partitions.includes(partition.index));
  return descriptions.find((each) => !hasPartition(each))?.request ?? null;
}

const listingsOf = memoized((model) => model.transactionDescriptions.listings());

/** The request of a listing that lacks the producer id. Any broker may be its coordinator, so all of them must have left it out. */
function listingWithout(model: Model, producerId: number | null, position: FetchPosition, wait: StableOffsetWait): RequestInfo | null {
  if (producerId === null) return null;

  const listings = listingsOf(model)
    .filter(({ request }) => isDuring(wait, request) && isOneCluster(model, request.server, position.request.server))
    .filter(({ askedIds }) => askedIds.length === 0 || askedIds.includes(producerId));
  if (listings.some(({ listedIds }) => listedIds.has(producerId))) return null;

  const servers = listings.map(({ request }) => request.server);
  return areAllBrokers(model, servers) ? (listings[0]?.request ?? null) : null;
}
