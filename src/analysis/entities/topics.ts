import { indexed, unique } from '../../base/collections.ts';
import { elapsed } from '../instants.ts';
import { type Cluster, derived } from '../model/cluster.ts';
import type { Failure } from '../model/errors.ts';
import type { Server } from '../model/server.ts';
import type { PartitionState } from '../model/topics.ts';
import type { PartitionLog } from '../model/traffic.ts';
import { PROPAGATION_MILLIS } from '../timings.ts';
import { mayBeOneCluster } from './brokers.ts';
import { interned } from './interned.ts';
import { committedOffsetsOf, flowsOf } from './traffic.ts';

/** A topic of one cluster, whether messages gave its name or its id. One object for each. */
export class Topic {
  /** The topic's name, or its id if {@link isUnnamed}. */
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

  /** No message gave its id, so a topic that the capture has only by its id may be this one. */
  get hasUnknownId(): boolean {
    return this.#cluster.topics.id(this.name, this.#seenAt) === null;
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

/** A partition of a topic. There is one object for each, so `===` compares them. */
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

const likelyNames = derived((cluster) => {
  const names = new Map<string, string>();
  const unnamed = flowsOf(cluster).filter(({ role, topic }) => role === 'consumer' && cluster.traffic.isId(topic));
  const commits = indexed(
    committedOffsetsOf(cluster).filter(({ topic }) => cluster.topics.id(topic) === null),
    ({ committer }) => committer?.client,
  );
  for (const [client, flows] of indexed(unnamed, ({ origin }) => origin.client)) {
    const [name, ...others] = unique(commits.get(client) ?? [], ({ topic }) => topic);
    if (name !== undefined && others.length === 0 && flows.length === 1) names.set(flows[0].topic, name);
  }
  return names;
});

/**
 * The name of a topic, guessed where the capture has only its id: a consumer that fetches one topic by id and commits one by name
 * means the same topic. Use it to relate facts, and never print it.
 */
export function likelyName(cluster: Cluster, nameOrId: string): string {
  return likelyNames(cluster).get(nameOrId) ?? cluster.topics.name(nameOrId);
}

/** The topic with the {@link likelyName}. */
export function likelyTopicAt(cluster: Cluster, nameOrId: string, server: Server): Topic {
  return topicAt(cluster, likelyName(cluster, nameOrId), server);
}

/**
 * Guesses which candidate belongs to `topic`, where one of the two has the topic's name and the other only its id. The caller passes only
 * candidates that match in everything else that is known, such as broker, partition and offset. Undefined unless exactly one fits.
 */
export function guessByTopic<Item>(topic: Topic, candidates: readonly Item[], topicOf: (item: Item) => Topic): Item | undefined {
  const [item, ...others] = candidates.filter((each) => topicOf(each).isUnnamed !== topic.isUnnamed);
  return others.length === 0 ? item : undefined;
}

/** A partition as each server showed it, under the topic's id and under its {@link likelyName}. */
export function logsByServer(cluster: Cluster, nameOrId: string, partition: number, seenAt: Server): PartitionLog[] {
  const name = likelyName(cluster, nameOrId);
  return [...new Set([nameOrId, name, cluster.topics.id(name, seenAt) ?? name].flatMap((key) => cluster.traffic.logsOf(key, partition)))];
}

/** The topic that an error was for; null if it was for something else. */
export function topicOfFailure(cluster: Cluster, { resource, origin }: Failure): Topic | null {
  return resource?.typeName === 'TOPIC' ? topicAt(cluster, resource.name, origin.server) : null;
}

/** The error was for a topic id whose name isn't in the capture. */
export function isForUnnamedTopic({ topics }: Cluster, { resource }: Failure): boolean {
  return resource?.isId === true && topics.name(resource.name) === resource.name;
}

const clientAndError = ({ origin, code }: Failure) => `${origin.client.serial} ${code}`;

const failuresWithNames = derived((cluster) =>
  indexed(
    cluster.errors.all().filter((each) => each.resource?.typeName === 'TOPIC' && !isForUnnamedTopic(cluster, each)),
    clientAndError,
  ),
);

/**
 * Guesses which topic an error for a bare topic id was for, by the same errors that the client got for a name at the same moment.
 * A consumer of a deleted topic fetches it by id, for example, and commits its offsets by name.
 */
export function sameErrorsByName(cluster: Cluster, failure: Failure): Failure[] {
  return (failuresWithNames(cluster).get(clientAndError(failure)) ?? []).filter(
    ({ first, origin }) =>
      Math.abs(elapsed(first, failure.first)) < PROPAGATION_MILLIS && mayBeOneCluster(cluster, origin.server, failure.origin.server),
  );
}
