import { sumOf } from '../../../../base/collections.ts';
import { MAX_BROKER_ADDRESSES, MAX_PRODUCERS } from '../../../../limits.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { PerClusterStore } from '../../memory/per-cluster.ts';

/** How many answers are kept for each id or broker. An operator asks again after a repair, which must not hide what was found. */
const KEPT_ANSWERS = 8;
/** A number takes about as much memory as this many characters. */
const NUMBER_LENGTH = 8;

/** Where a transaction has its first record in a partition. */
export interface TransactionStart {
  /** The topic's name. */
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** What a coordinator said about a transactional.id in DescribeTransactions. */
export interface TransactionDescription {
  readonly request: RequestInfo;
  /** Null if the coordinator doesn't have the id. */
  readonly timeoutMillis: number | null;
  /** The partitions of the current transaction that have no marker yet. */
  readonly topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

/** A broker's answer to ListTransactions, in which nothing but producer ids may have been filtered. */
export interface TransactionListing {
  readonly request: RequestInfo;
  /** The producer ids that the request asked for; empty if it asked for all. */
  readonly askedIds: readonly number[];
  readonly listedIds: ReadonlySet<number>;
}

/** What brokers told admin clients about transactions (KIP-664). `kafka-transactions find-hanging` asks for all three parts. */
export class TransactionDescriptions extends PerClusterStore {
  /** By the start of an open transaction, from DescribeProducers. */
  readonly #producerIds = this.perCluster<string, number>('open transactions in DescribeProducers', MAX_PRODUCERS);
  /** By producer id, from ListTransactions and DescribeTransactions. */
  readonly transactionalIds = this.perCluster<number, string>('listed transactional ids', MAX_PRODUCERS, (id) => id.length);
  /** By transactional.id, oldest first. */
  readonly #descriptions = this.perCluster<string, readonly TransactionDescription[]>('described transactions', MAX_PRODUCERS, (all) =>
    sumOf(all, textLengthOf),
  );
  readonly #listings = this.map<Server, readonly TransactionListing[]>('lists of transactions', MAX_BROKER_ADDRESSES, (all) =>
    sumOf(all, ({ askedIds, listedIds }) => NUMBER_LENGTH * (askedIds.length + listedIds.size)),
  );

  recordDescription(transactionalId: string, description: TransactionDescription): void {
    const { server } = description.request;
    this.#descriptions.set(server, transactionalId, [...this.descriptionsOf(server, transactionalId), description].slice(-KEPT_ANSWERS));
  }

  /** The latest descriptions of an id in the cluster of `server`, oldest first. */
  descriptionsOf(server: Server, transactionalId: string): readonly TransactionDescription[] {
    return this.#descriptions.get(server, transactionalId) ?? [];
  }

  recordListing(listing: TransactionListing): void {
    const { server } = listing.request;
    this.#listings.set(server, [...(this.#listings.get(server) ?? []), listing].slice(-KEPT_ANSWERS));
  }

  /** The latest listings of each server. */
  listings(): TransactionListing[] {
    return [...this.#listings.values()].flat();
  }

  recordStart(server: Server, start: TransactionStart, producerId: number): void {
    this.#producerIds.set(server, keyOf(start), producerId);
  }

  producerIdAt(server: Server, start: TransactionStart): number | null {
    return this.#producerIds.get(server, keyOf(start)) ?? null;
  }
}

function keyOf({ topic, partition, offset }: TransactionStart): string {
  return `${offset} ${partition} ${topic}`;
}

function textLengthOf({ topics }: TransactionDescription): number {
  return sumOf(topics, ({ topic, partitions }) => topic.length + NUMBER_LENGTH * partitions.length);
}
