import { indexed, type NonEmpty } from '../../base/collections.ts';
import { millisBetween } from '../../contract/time.ts';
import { MAX_BROKER_ADDRESSES, MAX_PARTITION_STATES, MAX_TOPIC_NAMES } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import { BatchNames } from './batch-names.ts';
import { BoundedList, BoundedMap, type Limits, textLength } from './bounded.ts';
import type { Brokers } from './brokers.ts';
import type { Server } from './server.ts';

/** `Uuid.ZERO_UUID`: no topic id. */
const NO_ID = 'AAAAAAAAAAAAAAAAAAAAAA';
/**
 * For this long after a change, a broker that contradicts it is assumed to have stale metadata. It is short, because a follower may really
 * rejoin an ISR soon after.
 */
const STALE_MILLIS = 2000;
const SHARED_STATES = 10_000;
const SEVERAL_CLUSTERS = -1;

export interface PartitionState {
  /** -1 for none. */
  readonly leader: number;
  /** -1 where the message has none. */
  readonly leaderEpoch: number;
  readonly isr: readonly number[];
  /** Empty where they aren't known. */
  readonly replicas: readonly number[];
  /** When it was first seen, and from which server. */
  readonly since: PacketPosition;
  readonly server: Server;
}

interface KeptState extends PartitionState {
  /** This state replaced an earlier one. */
  readonly isChange: boolean;
}

export interface PartitionChange {
  readonly topic: string;
  readonly partition: number;
  readonly from: PartitionState;
  readonly to: PartitionState;
}

/**
 * Topics, and the leaders and ISRs of their partitions. A topic may be given by its name or its id, because the name of an id may appear
 * later. A name is unique only within a cluster, which the parameter `server` selects. Without `server`, nothing is returned for a name
 * that exists in several clusters.
 */
export class Topics {
  /** Changes of a partition's leader, ISR or replicas. */
  readonly changes: BoundedList<PartitionChange>;
  /** The offset of the latest record of the metadata log that was applied, by cluster id. */
  readonly logOffsets: BoundedMap<string | null, number>;
  readonly batchNames: BatchNames;
  readonly #brokers: Brokers;
  /** By topic name, the number of the cluster that has the topic, or SEVERAL_CLUSTERS. No entry if only the first cluster has it. */
  readonly #clusterNumbers: BoundedMap<string, number>;
  readonly #names: BoundedMap<string, string>;
  readonly #ids: BoundedMap<string, string>;
  readonly #states: BoundedMap<string, KeptState>;
  readonly #partitionCounts: BoundedMap<string, number>;
  /** Most partitions of one response are in one of a few states, which they share. */
  readonly #shared = new Map<string, KeptState>();
  #sharedSince: PacketPosition | null = null;

  constructor(limits: Limits, brokers: Brokers) {
    this.#brokers = brokers;
    this.batchNames = new BatchNames(limits, (id, name) => this.#names.has(id) || this.#ids.has(name));
    this.logOffsets = new BoundedMap(limits, 'clusters', MAX_BROKER_ADDRESSES);
    this.#clusterNumbers = new BoundedMap(limits, 'topics', MAX_TOPIC_NAMES);
    this.changes = new BoundedList(limits, 'changes of partitions', MAX_PARTITION_STATES, ({ topic }) => topic.length);
    this.#names = new BoundedMap<string, string>(limits, 'topic names', MAX_TOPIC_NAMES, textLength);
    this.#ids = new BoundedMap(limits, 'topic ids', MAX_TOPIC_NAMES);
    this.#states = new BoundedMap(limits, 'states of partitions', MAX_PARTITION_STATES);
    this.#partitionCounts = new BoundedMap(limits, 'topics', MAX_TOPIC_NAMES);
  }

  /** Records that a message has both the id and the name of a topic. */
  named(id: string | undefined, name: string | null, server?: Server): void {
    if (id === undefined || id === NO_ID || !name) return;
    if (this.#names.get(id) !== name) this.#names.set(id, name);
    const key = this.key(name, server);
    const known = this.#ids.get(key);
    // Without a server, a second id may be another cluster's.
    if (known === id || (known !== undefined && server === undefined)) return;
    this.#ids.set(key, id);
    // The topic was created again, and its leader epochs start over.
    for (let partition = 0; known !== undefined && this.#states.delete(`${partition} ${key}`); ) partition++;
  }

  /** The name of a topic, or its id if no name is known so far. */
  name(topic: string): string {
    return this.#names.get(topic) ?? this.batchNames.nameOf(topic) ?? topic;
  }

  /** The latest id of the topic with this name. */
  id(name: string, server?: Server): string | null {
    return this.#ids.get(this.key(name, server)) ?? this.batchNames.idOf(name) ?? null;
  }

  /** Whether a message gave the id of the topic with this name. An inferred id doesn't count. */
  hasStatedId(name: string): boolean {
    return this.#ids.has(name);
  }

  notePartitionCount(name: string, partitions: number, server: Server): void {
    const cluster = this.#clusterOf(name, server);
    const knownCluster = this.#clusterNumbers.get(name) ?? (this.#partitionCounts.has(name) ? 0 : cluster);
    if (cluster !== 0 || knownCluster !== 0) this.#clusterNumbers.set(name, knownCluster === cluster ? knownCluster : SEVERAL_CLUSTERS);
    this.#partitionCounts.set(this.key(name, server), partitions);
  }

  partitionCount(topic: string, server?: Server): number | null {
    return this.#partitionCounts.get(this.key(this.name(topic), server)) ?? null;
  }

  /** The latest state of a partition. */
  partition(topic: string, partition: number, server?: Server): KeptState | undefined {
    const name = this.name(topic);
    const stateOf = (key: string | null) => (key === null ? undefined : this.#states.get(`${partition} ${this.key(key, server)}`));
    return stateOf(name) ?? stateOf(this.id(name, server));
  }

  deleted(name: string, partition: number, server: Server): void {
    this.#states.delete(`${partition} ${this.key(name, server)}`);
  }

  /** Records the state of a partition, as the controller decided it or as a broker has it in its metadata cache. */
  noteState(topic: string, partition: number, state: PartitionState, source: 'controller' | 'broker'): void {
    const from = this.partition(topic, partition, state.server);
    if (from !== undefined && (isSameState(from, state) || this.#isStale(state, from, source))) return;
    const to = this.#share(state, from !== undefined);
    if (from !== undefined) this.changes.push({ topic, partition, from, to });
    this.#states.set(`${partition} ${this.key(this.name(topic), state.server)}`, to);
  }

  /** The brokers that hold a replica of any partition of a topic; none where that isn't known. */
  replicasOf(topic: string, server: Server): number[] {
    const length = Math.min(this.partitionCount(topic, server) ?? 0, this.#states.size);
    return Array.from({ length }, (_, partition) => this.partition(topic, partition, server)?.replicas ?? []).flat();
  }

  /** The states, in order of time, of the partitions that changed or are under-replicated. */
  *histories(): Generator<{ topic: string; partition: number; states: NonEmpty<PartitionState> }> {
    const changes = indexed(this.changes.values(), ({ topic, partition, to }) => `${partition} ${this.key(this.name(topic), to.server)}`);
    for (const all of changes.values()) {
      const [{ topic, partition, from }] = all;
      yield { topic: this.name(topic), partition, states: [from, ...all.map(({ to }) => to)] };
    }
    for (const [key, state] of this.#states) {
      if (state.isr.length < state.replicas.length && !changes.has(key))
        yield { topic: this.name(key.replace(/^\S+ |\n-?\d+$/g, '')), partition: Number.parseInt(key, 10), states: [state] };
    }
  }

  #clusterOf(name: string, server: Server | undefined): number {
    const { clusterIds } = this.#brokers;
    return clusterIds.size < 2
      ? 0
      : (clusterIds.get((server && this.#brokers.clusterOf(server)) ?? '') ?? this.#clusterNumbers.get(name) ?? 0);
  }

  /** A map key that distinguishes topics with the same name in different clusters. */
  key(name: string, server: Server | undefined): string {
    const cluster = this.#clusterOf(name, server);
    return cluster === 0 ? name : `${name}\n${cluster}`;
  }

  #share({ leader, leaderEpoch, isr, replicas, since, server }: PartitionState, isChange: boolean): KeptState {
    if (since !== this.#sharedSince || this.#shared.size > SHARED_STATES) this.#shared.clear();
    this.#sharedSince = since;
    const key = `${leader} ${leaderEpoch} ${isr} ${replicas} ${isChange}`;
    const state = this.#shared.get(key) ?? { leader, leaderEpoch, isr: isr.slice(), replicas: replicas.slice(), since, server, isChange };
    this.#shared.set(key, state);
    return state;
  }

  #isStale(state: PartitionState, known: KeptState, source: 'controller' | 'broker'): boolean {
    if (state.leaderEpoch >= 0 && known.leaderEpoch >= 0 && state.leaderEpoch !== known.leaderEpoch)
      return state.leaderEpoch < known.leaderEpoch;
    return source === 'broker' && known.isChange && (millisBetween(known.since, state.since) ?? STALE_MILLIS) < STALE_MILLIS;
  }
}

function isSameState(one: PartitionState, other: PartitionState): boolean {
  return one.leader === other.leader && isSameSet(one.isr, other.isr) && isSameSet(one.replicas, other.replicas);
}

function isSameSet(one: readonly number[], other: readonly number[]): boolean {
  return one.length === other.length && one.every((node, index) => node === other[index] || other.includes(node));
}
