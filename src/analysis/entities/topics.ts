import { type Cluster, derived } from '../model/cluster.ts';
import type { Server } from '../model/server.ts';
import type { PartitionState } from '../model/topics.ts';
import { interned } from './interned.ts';

/** A topic of one cluster, whether messages gave its name or its id. One object for each. */
export class Topic {
  /** Its id, if {@link isUnnamed}. */
  readonly name: string;
  readonly #cluster: Cluster;
  readonly #seenAt: Server;
  #partitions: Map<number, Partition> | null = null;

  constructor(cluster: Cluster, name: string, seenAt: Server) {
    this.name = name;
    this.#cluster = cluster;
    this.#seenAt = seenAt;
  }

  /** The capture has only its id. */
  get isUnnamed(): boolean {
    return this.#cluster.traffic.isId(this.name);
  }

  get partitionCount(): number | null {
    return this.#cluster.topics.partitionCount(this.name, this.#seenAt);
  }

  /** The node ids that hold a replica of any partition; none where that isn't known. */
  get replicas(): number[] {
    return this.#cluster.topics.replicasOf(this.name, this.#seenAt);
  }

  partition(index: number): Partition {
    this.#partitions ??= new Map();
    return interned(this.#partitions, index, () => ({ topic: this, index }));
  }

  /** The latest leader and ISR of a partition. */
  stateOf(partition: number): PartitionState | undefined {
    return this.#cluster.topics.partition(this.name, partition, this.#seenAt);
  }

  /** Unique for each topic, for composite keys. */
  toString(): string {
    return this.#cluster.topics.key(this.name, this.#seenAt);
  }

  toJSON(): string {
    return this.toString();
  }
}

/** One object for each. */
export interface Partition {
  readonly topic: Topic;
  readonly index: number;
}

const topics = derived(() => new Map<string, Topic>());

/** The topic that a message to or from a server gave by its name or its id. */
export function topicAt(cluster: Cluster, nameOrId: string, server: Server): Topic {
  const name = cluster.topics.name(nameOrId);
  return interned(topics(cluster), cluster.topics.key(name, server), () => new Topic(cluster, name, server));
}
