import type { PacketPosition } from '../../capture/packet.ts';
import { MAX_PARTITION_STATES, MAX_TOPIC_NAMES } from '../../limits.ts';
import { type Group, indexed } from '../../printed/grouped.ts';
import { millisBetween } from '../../printed/time.ts';
import { BoundedList, BoundedMap, type Limits, textLength } from './bounded.ts';

/** `Uuid.ZERO_UUID`: no topic id. */
const NO_ID = 'AAAAAAAAAAAAAAAAAAAAAA';
/** Brokers learn of a change one after the other: for so long, one that contradicts it is taken to be stale. */
const STALE_MILLIS = 2000;
const SHARED_STATES = 10_000;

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
  readonly server: string;
}

interface KeptState extends PartitionState {
  /** It replaced another one. */
  readonly isChange: boolean;
}

export interface PartitionChange {
  readonly topic: string;
  readonly partition: number;
  readonly from: PartitionState;
  readonly to: PartitionState;
}

/** Topics and the state of their partitions. A topic is referred to by its name or its id: the name of an id may come later. */
export class Topics {
  /** Of leader, ISR or replicas. */
  readonly changes: BoundedList<PartitionChange>;
  /** Of the latest record of the metadata log that was applied. */
  logOffset = -1;
  readonly #names: BoundedMap<string, string>;
  readonly #ids: BoundedMap<string, string>;
  readonly #states: BoundedMap<string, KeptState>;
  readonly #partitionCounts: BoundedMap<string, number>;
  /** Most partitions of one response are in one of a few states, which they share. */
  readonly #shared = new Map<string, KeptState>();
  #sharedSince: PacketPosition | null = null;

  constructor(limits: Limits) {
    this.changes = new BoundedList(limits, 'changes of partitions', MAX_PARTITION_STATES, ({ topic }) => topic.length);
    this.#names = new BoundedMap<string, string>(limits, 'topic names', MAX_TOPIC_NAMES, textLength);
    this.#ids = new BoundedMap(limits, 'topic ids', MAX_TOPIC_NAMES);
    this.#states = new BoundedMap(limits, 'states of partitions', MAX_PARTITION_STATES);
    this.#partitionCounts = new BoundedMap(limits, 'topics', MAX_TOPIC_NAMES);
  }

  /** A message has both the id and the name of a topic. */
  named(id: string | undefined, name: string | null): void {
    if (id === undefined || id === NO_ID || !name || this.#names.get(id) === name) return;
    this.#names.set(id, name);
    this.#ids.set(name, id);
  }

  /** The name of a topic, or its id if no name is known so far. */
  name(topic: string): string {
    return this.#names.get(topic) ?? topic;
  }

  /** The latest id of the topic with this name. */
  id(name: string): string | null {
    return this.#ids.get(name) ?? null;
  }

  counted(name: string, partitions: number): void {
    this.#partitionCounts.set(name, partitions);
  }

  partitionCount(topic: string): number | null {
    return this.#partitionCounts.get(this.name(topic)) ?? null;
  }

  /** The latest state of a partition. */
  partition(topic: string, partition: number): KeptState | undefined {
    const name = this.name(topic);
    return this.#states.get(`${partition} ${name}`) ?? this.#states.get(`${partition} ${this.id(name)}`);
  }

  /** The state of a partition, as the controller decided it or as a broker has it in its cache. */
  stated(topic: string, partition: number, state: PartitionState, source: 'controller' | 'broker'): void {
    const from = this.partition(topic, partition);
    if (from !== undefined && (isSameState(from, state) || (source === 'broker' && this.#isStale(state, from)))) return;
    const to = this.#share(state, from !== undefined);
    if (from !== undefined) this.changes.push({ topic, partition, from, to });
    this.#states.set(`${partition} ${this.name(topic)}`, to);
  }

  /** The brokers that hold a replica of any partition of a topic; none where that isn't known. */
  replicasOf(topic: string): number[] {
    const length = Math.min(this.partitionCount(topic) ?? 0, this.#states.size);
    return Array.from({ length }, (_, partition) => this.partition(topic, partition)?.replicas ?? []).flat();
  }

  /** The states, in order of time, of the partitions that changed or are under-replicated. */
  *histories(): Generator<{ topic: string; partition: number; states: Group<PartitionState> }> {
    const changes = indexed(this.changes.values(), ({ topic, partition }) => `${partition} ${this.name(topic)}`);
    for (const all of changes.values()) {
      const [{ topic, partition, from }] = all;
      yield { topic: this.name(topic), partition, states: [from, ...all.map(({ to }) => to)] };
    }
    for (const [key, state] of this.#states) {
      if (state.isr.length < state.replicas.length && !changes.has(key))
        yield { topic: this.name(key.slice(key.indexOf(' ') + 1)), partition: Number.parseInt(key, 10), states: [state] };
    }
  }

  #share({ leader, leaderEpoch, isr, replicas, since, server }: PartitionState, isChange: boolean): KeptState {
    if (since !== this.#sharedSince || this.#shared.size > SHARED_STATES) this.#shared.clear();
    this.#sharedSince = since;
    const key = `${leader} ${leaderEpoch} ${isr} ${replicas} ${isChange}`;
    const state = this.#shared.get(key) ?? { leader, leaderEpoch, isr: isr.slice(), replicas: replicas.slice(), since, server, isChange };
    this.#shared.set(key, state);
    return state;
  }

  #isStale(state: PartitionState, known: KeptState): boolean {
    if (state.leaderEpoch >= 0 && known.leaderEpoch >= 0 && state.leaderEpoch !== known.leaderEpoch)
      return state.leaderEpoch < known.leaderEpoch;
    return known.isChange && (millisBetween(known.since, state.since) ?? STALE_MILLIS) < STALE_MILLIS;
  }
}

function isSameState(one: PartitionState, other: PartitionState): boolean {
  return one.leader === other.leader && isSameSet(one.isr, other.isr) && isSameSet(one.replicas, other.replicas);
}

function isSameSet(one: readonly number[], other: readonly number[]): boolean {
  return one.length === other.length && one.every((node, index) => node === other[index] || other.includes(node));
}
