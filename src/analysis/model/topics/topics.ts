import { MAX_BROKER_ADDRESSES, MAX_PARTITION_STATES } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import { isKnownBefore, isOlderThanKnown } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { STORE_NAMES } from '../memory/store-names.ts';
import { type LeaderSign, LeaderSigns, type PartitionKey, type ServingPeriod } from '../replication/leader-signs.ts';
import { isSameState, isStale, type ListedState, type ReplicationState, type StateSource } from '../replication/partition-states.ts';
import { StatePool } from '../replication/state-pool.ts';
import { partitionIn, serialIn, stateKey } from './partition-keys.ts';
import { TopicCatalog, type TopicEntry } from './topic-catalog.ts';

/** A partition, with a server of its cluster. */
interface PartitionAtServer {
  readonly topic: string;
  readonly partition: number;
  readonly server: Server;
}

type NamesBySerial = (string | undefined)[];

interface PartitionChange {
  readonly topic: string;
  readonly partition: number;
  readonly from: ListedState;
  readonly to: ListedState;
}

/**
 * Adds the leaders and ISRs of partitions to the catalog of topics. A parameter `topic` is a name or an id, and `server` selects the
 * cluster. The inherited `entries` give each name or id of a cluster a `serial` number, under which its partitions are stored.
 *
 * A partition's "state" is its leader, ISR and replicas as a message listed them. A "sign" is other evidence of its leader, such as a
 * Produce that a broker accepted.
 */
export class Topics extends TopicCatalog {
  /** Whether a packet is before `--until`. The store applies that option while recording, because it can't keep every time of a state. */
  isBeforeWindowEnd: (at: PacketPosition) => boolean = () => true;
  /** Whether a Metadata response listed all topics. */
  hasListedAll = false;
  /** Changes of a partition's leader, leader epoch, ISR or replicas. */
  readonly changes = this.list<PartitionChange>('changes of partitions', MAX_PARTITION_STATES, ({ topic }) => topic.length);
  /**
   * For each cluster, the offset of the latest record of the KRaft metadata log that was applied to this store. `latest` is the only key.
   */
  readonly metadataLogOffsets = this.perCluster<'latest', number>('clusters', MAX_BROKER_ADDRESSES);
  /** By {@link stateKey}. */
  readonly #states = this.map<PartitionKey, ListedState>(STORE_NAMES.partitionStates, MAX_PARTITION_STATES).keepWhile((_, key) =>
    this.isSerialInUse(serialIn(key)),
  );
  readonly #signs = new LeaderSigns(this.limits, this.brokers);
  readonly #statePool = new StatePool();

  /** The latest state of a partition. */
  partition(topic: string, partition: number, server?: Server): ListedState | undefined {
    const name = this.name(topic);
    const stateByName = this.#stateUnder(name, partition, server);
    if (stateByName !== undefined) return stateByName;

    // A state that was recorded before the topic's name was known is stored under the id.
    const id = this.id(name, server);
    return id === null ? undefined : this.#stateUnder(id, partition, server);
  }

  #stateUnder(nameOrId: string, partition: number, server: Server | undefined): ListedState | undefined {
    const entry = this.entries.get(server, nameOrId);
    return entry && this.#states.get(stateKey(entry.serial, partition));
  }

  deletePartition(name: string, partition: number, server: Server): void {
    const entry = this.entries.get(server, name);
    if (entry !== undefined) this.#deleteStateAndSigns(entry, partition);
  }

  /** Records the state of a partition, as the controller decided it or as a broker has it in its metadata cache. */
  recordState(topic: string, partition: number, state: ReplicationState, source: StateSource): void {
    if (this.isIdOfDeletedTopic(topic, state.server)) return;

    const current = this.partition(topic, partition, state.server);
    const { serial } = this.ensureEntry(this.name(topic), state.server);
    const key = stateKey(serial, partition);

    if (current === undefined) {
      this.#states.set(key, this.#statePool.newState(state));
    } else if (isSameState(current, state)) {
      const isOutOfOrder = isOlderThanKnown(state.since, current.lastSeenAt);
      if (!isOutOfOrder) this.#states.set(key, this.#statePool.repeatedState(state, current, this.isBeforeWindowEnd));
    } else if (!isStale(state, current, source, this.brokers)) {
      const next = this.#statePool.newState(state, current);
      this.changes.push({ topic, partition, from: current, to: next });
      this.#states.set(key, next);
    }
  }

  /** Records that a server handled a request as a partition's leader. `serial` is from {@link ensureSerial}. */
  recordServedRequest(serial: number, partition: number, request: RequestInfo, kind: ServingPeriod['kind']): void {
    this.#signs.recordServedRequest(stateKey(serial, partition), request, kind, this.#states);
    this.recordUse(serial, request.client);
  }

  /** Records that a response named a partition's leader without its ISR. */
  recordNamedLeader(topic: string, partition: number, request: RequestInfo, leader: number, leaderEpoch: number): void {
    if (this.isIdOfDeletedTopic(topic, request.server)) return;

    const serial = this.ensureSerial(this.name(topic), request.server);
    this.#signs.recordNamedLeader(stateKey(serial, partition), request, leader, leaderEpoch);
  }

  /** The signs of a partition's leader, under its topic's name and latest id. Those that may be of a deleted topic are left out. */
  signsOf(name: string, partition: number, server?: Server): LeaderSign[] {
    const id = this.id(name, server);
    const signs: LeaderSign[] = [];
    for (const nameOrId of id === null ? [name] : [name, id]) {
      const entry = this.entries.get(server, nameOrId);
      if (entry === undefined) continue;

      const latestSign = this.#signs.latest.get(stateKey(entry.serial, partition));
      for (let sign = latestSign; sign; sign = sign.previous) {
        if (!isBeforeRecreation(sign, entry)) signs.push(sign);
      }
    }
    return signs.reverse();
  }

  /** The replicas of each partition of a topic; empty for those where that isn't known. */
  replicasOf(topic: string, server: Server): (readonly number[])[] {
    // A capture can claim a huge partition count, so the array is limited to the size of the store.
    const length = Math.min(this.partitionCount(topic, server) ?? 0, this.#states.size);
    return Array.from({ length }, (_, partition) => this.partition(topic, partition, server)?.replicas ?? []);
  }

  /**
   * Lists partitions, some of them repeatedly:
   *
   * - `all`: those that have a state or a sign.
   * - `signs`: those that have a sign.
   * - `eventful`: those that are offline or under-replicated, or whose state and signs show several leaders.
   */
  *partitions(which: 'all' | 'eventful' | 'signs'): Generator<PartitionAtServer> {
    const namesBySerial: NamesBySerial = [];
    for (const { serial, topic } of this.entries.values()) namesBySerial[serial] = this.name(topic);

    switch (which) {
      case 'all':
        yield* this.#partitionsWithState(namesBySerial, () => true);
        yield* this.#partitionsWithSign(namesBySerial);
        break;
      case 'signs':
        yield* this.#partitionsWithSign(namesBySerial);
        break;
      case 'eventful':
        yield* this.#partitionsWithState(namesBySerial, isOfflineOrUnderReplicated);
        for (const partition of this.#partitionsWithSign(namesBySerial)) if (this.#hasSeveralLeaders(partition)) yield partition;
        break;
    }
  }

  *#partitionsWithState(namesBySerial: NamesBySerial, isWanted: (state: ListedState) => boolean): Generator<PartitionAtServer> {
    for (const [key, state] of this.#states) {
      const topic = namesBySerial[serialIn(key)];
      if (topic !== undefined && isWanted(state)) yield { topic, partition: partitionIn(key), server: state.server };
    }
  }

  *#partitionsWithSign(namesBySerial: NamesBySerial): Generator<PartitionAtServer> {
    for (const [key, sign] of this.#signs.latest) {
      const topic = namesBySerial[serialIn(key)];
      if (topic !== undefined) yield { topic, partition: partitionIn(key), server: sign.firstRequest.server };
    }
  }

  latestStates(): Iterable<ListedState> {
    return this.#states.values();
  }

  /** How many partitions responses listed. `isAll` says that the cluster has no others. */
  countListed(): { readonly listed: number; readonly isAll: boolean } {
    let listed = 0;
    for (const { partitionCount } of this.entries.values()) listed += partitionCount ?? 0;
    const hasDropped = this.limits.dropped.has(STORE_NAMES.topics) || this.limits.dropped.has(STORE_NAMES.partitionStates);
    return { listed, isAll: this.hasListedAll && !hasDropped };
  }

  /** Of the partitions that responses listed, how many a node leads. */
  countLedBy(nodeId: number): number {
    // A topic may also have states under its id, from before its name was known. That entry has no partition count, and is left out.
    const listedSerials = new Set<number>();
    for (const { serial, partitionCount } of this.entries.values()) if (partitionCount) listedSerials.add(serial);

    let count = 0;
    for (const [key, { leader }] of this.#states) if (leader === nodeId && listedSerials.has(serialIn(key))) count++;
    return count;
  }

  #hasSeveralLeaders({ topic, partition, server }: PartitionAtServer): boolean {
    const leaders = new Set<number>();
    const state = this.partition(topic, partition, server);
    if (state !== undefined) leaders.add(state.leader);

    for (const sign of this.signsOf(topic, partition, server)) {
      const leader = sign.kind === 'named' ? sign.leader : this.brokers.nodeAt(sign.firstRequest.server);
      if (leader !== null) leaders.add(leader);
      if (leaders.size > 1) return true;
    }
    return false;
  }

  protected override forgetPartitions(entry: TopicEntry): void {
    // Partitions are numbered from 0, so this stops at the first one of which nothing is stored.
    let partition = 0;
    while (this.#deleteStateAndSigns(entry, partition)) partition++;
  }

  /** Deletes the state and the signs of a partition. Returns whether it had either. */
  #deleteStateAndSigns({ serial }: TopicEntry, partition: number): boolean {
    const hadSigns = this.#signs.delete(stateKey(serial, partition));
    return this.#states.delete(stateKey(serial, partition)) || hadSigns;
  }
}

function isBeforeRecreation(sign: LeaderSign, { recreatedAt }: TopicEntry): boolean {
  const lastSeenAt = sign.kind === 'named' ? sign.firstRequest.answeredAt : sign.last;
  return isKnownBefore(lastSeenAt, recreatedAt);
}

function isOfflineOrUnderReplicated({ leader, isr, replicas }: ListedState): boolean {
  return leader < 0 || isr.length < replicas.length;
}
