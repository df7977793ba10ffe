import { sumOf } from '../../../../base/collections.ts';
import { MAX_PRODUCERS } from '../../../../limits.ts';
import type { RequestInfo } from '../../../../request/request-info.ts';
import type { Server } from '../../../../request/server.ts';
import { PerClusterStore } from '../../memory/per-cluster.ts';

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
  readonly timeoutMillis: number;
  /** The partitions of the current transaction that have no marker yet. */
  readonly topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

/** What brokers told admin clients about transactions (KIP-664). `kafka-transactions find-hanging` asks for all three parts. */
export class TransactionDescriptions extends PerClusterStore {
  /** By the start of an open transaction, from DescribeProducers. */
  readonly #producerIds = this.perCluster<string, number>('open transactions in DescribeProducers', MAX_PRODUCERS);
  /** By producer id, from ListTransactions and DescribeTransactions. */
  readonly transactionalIds = this.perCluster<number, string>('listed transactional ids', MAX_PRODUCERS, (id) => id.length);
  /** By transactional.id, the latest description. */
  readonly latest = this.perCluster<string, TransactionDescription>('described transactions', MAX_PRODUCERS, textLengthOf);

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

/** A partition's number takes about as much memory as eight characters. */
function textLengthOf({ topics }: TransactionDescription): number {
  return sumOf(topics, ({ topic, partitions }) => topic.length + 8 * partitions.length);
}
