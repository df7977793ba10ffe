import { MAX_SUMMARY_ROWS, MAX_TOPIC_NAMES } from '../../../limits.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { NameSource } from '../../../protocol/decode/topic-names.ts';
import { NO_TOPIC_ID } from '../../../protocol/decode/topic-names.ts';
import { elapsed, isAfter, isKnownBefore, isOlderThanKnown } from '../../../request/instants.ts';
import type { Client } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import { PROPAGATION_MILLIS } from '../../../request/timings.ts';
import { textLength, UNREPORTED } from '../memory/bounded.ts';
import { BoundedMap, isConnected } from '../memory/bounded-map.ts';
import { PerClusterStore } from '../memory/per-cluster.ts';
import { STORE_NAMES } from '../memory/store-names.ts';
import { BatchNames } from './batch-names.ts';
import { type CountIncrease, compareCounts, type ListedCount } from './partition-counts.ts';
import { type IdChange, mayLagBehind, type Sighting } from './topic-ids.ts';

/** A topic of one cluster. */
export interface TopicEntry {
  /** Its name or id. */
  readonly topic: string;
  /** A number for use in keys, which is unique over all clusters. */
  readonly serial: number;
  id: string | null;
  lastSightingOfId: Sighting | null;
  /** For a topic that was deleted and created again, when the new one was first seen. */
  recreatedAt: PacketPosition | null;
  partitionCount: number | null;
  /** The latest response with the highest partition count that the topic has had since it was created. */
  highestCount: ListedCount | null;
}

/** A response listed a topic after its deletion, so the topic was created again. */
export interface Reappearance {
  readonly topic: string;
  readonly sighting: Sighting;
}

/** An accepted DeleteTopics request, after which the topic has not been seen to exist again. */
interface PendingDeletion {
  readonly answeredAt: PacketPosition;
  readonly oldId: string | null;
  /** The servers that have since said that they don't know the topic. */
  readonly informedServers: Set<Server>;
  /** A CreateTopics request for the name has been accepted since. */
  isCreatedAgain: boolean;
}

/**
 * The names, ids and partition counts of topics. A parameter `topic` is a name or an id, because the name of an id may appear later. A name
 * is unique only within a cluster, which the parameter `server` selects. Without `server`, nothing is returned for a name that exists in
 * several clusters.
 *
 * The name of a topic id has three sources, in order of precedence:
 *
 * 1. It is "stated": a message has both the id and the name.
 * 2. The same record batch appeared under the id and under the name (batch-names.ts). If such a name is passed to `recordInferredName`, it
 *    counts as stated from then on.
 * 3. It is "inferred" from consumers' commits and subscriptions (offset-names.ts). Such a name may be withdrawn later.
 *
 * A topic is "in use" while a connected client writes or reads it. Full maps evict such topics last.
 */
export abstract class TopicCatalog extends PerClusterStore {
  readonly countIncreases = this.list<CountIncrease>('changes of partition counts', MAX_SUMMARY_ROWS, ({ topic }) => topic.length);
  readonly idChanges = this.list<IdChange>('changes of topic ids', MAX_SUMMARY_ROWS, ({ topic }) => topic.length);
  readonly reappearances = this.list<Reappearance>('topics that were created again', MAX_SUMMARY_ROWS, ({ topic }) => topic.length);
  readonly batchNames: BatchNames = new BatchNames(this.limits, (id, name) => this.#isEitherStated(id, name));
  /** Topic ids are unique over all clusters, so one map serves all of them. */
  readonly #statedNamesById = this.map<string, string>('topic names', MAX_TOPIC_NAMES, textLength).keepWhile(
    (name, id): boolean => this.#isTopicInUse(name) || this.#isTopicInUse(id),
  );
  /** The names by id, and the ids by name, that offset-names.ts inferred. */
  readonly #inferredNames = new Map<string, string>();
  readonly #inferredIds = new Map<string, string>();
  protected readonly entries = this.perCluster<string, TopicEntry>(STORE_NAMES.topics, MAX_TOPIC_NAMES).keepWhile(({ serial }) =>
    this.isSerialInUse(serial),
  );
  /** For each topic, one client that writes or reads it. */
  readonly #clientsBySerial = new BoundedMap<number, Client>(this.limits.separate(), UNREPORTED, MAX_TOPIC_NAMES).keepWhile(isConnected);
  readonly #changesByFormerId = this.map<string, IdChange>('changes of topic ids', MAX_SUMMARY_ROWS);
  readonly #pendingDeletions = this.perCluster<string, PendingDeletion>('deleted topics', MAX_SUMMARY_ROWS);
  #nextSerial = 0;
  #cachedEntry: TopicEntry | undefined;

  /** Called when a topic was deleted and created again, since its partitions and their leader epochs then start over. */
  protected abstract forgetPartitions(entry: TopicEntry): void;

  /** Records a stated name. `sighting` is the exchange that stated it, if the caller has one. */
  recordName(id: string | undefined, name: string | null, sighting?: Sighting): void {
    if (id === undefined || id === NO_TOPIC_ID || !name) return;
    if (this.#statedNamesById.get(id) !== name) this.#statedNamesById.set(id, name);

    if (sighting === undefined) this.#recordIdInUnknownCluster(name, id);
    else this.#recordSightedId(name, id, sighting);
  }

  #recordIdInUnknownCluster(name: string, id: string): void {
    // A second id for the name may be that of another cluster, so it doesn't replace the first.
    if (this.hasStatedId(name)) return;

    const entry = this.ensureEntry(name, undefined);
    entry.id = id;
    entry.lastSightingOfId = null;
  }

  #recordSightedId(name: string, id: string, sighting: Sighting): void {
    if (this.isFormerId(name, id, sighting)) return;

    const entry = this.ensureEntry(name, sighting.server);
    if (entry.id !== null && entry.id !== id) {
      this.#recordIdChange(entry, entry.id, id, sighting);
      this.#startOver(entry, sighting);
      this.#pendingDeletions.delete(sighting.server, name);
    }
    entry.id = id;
    entry.lastSightingOfId = sighting;
  }

  #startOver(entry: TopicEntry, { answeredAt }: Sighting): void {
    entry.recreatedAt = answeredAt;
    entry.highestCount = null;
    this.forgetPartitions(entry);
  }

  /** Records an accepted DeleteTopics request. */
  recordDeletion(topic: string, { server, sentAt, answeredAt }: Sighting): void {
    const name = this.name(topic);
    const entry = this.entries.get(server, name);
    // A new topic may be seen before the response to the deletion of the old one.
    if (isKnownBefore(sentAt, entry?.recreatedAt ?? null)) return;

    this.#pendingDeletions.set(server, name, { answeredAt, oldId: entry?.id ?? null, informedServers: new Set(), isCreatedAgain: false });
  }

  /** Records an accepted CreateTopics request. */
  recordCreation(name: string, server: Server): void {
    const deletion = this.#pendingDeletions.get(server, name);
    if (deletion !== undefined) deletion.isCreatedAgain = true;
  }

  /** Call this before recording the partitions that a response lists. Without topic ids, only a deletion shows that they are a new topic's. */
  recordListing(name: string, id: string | null, sighting: Sighting): void {
    const { server, answeredAt } = sighting;
    const deletion = this.#pendingDeletions.get(server, name);
    if (deletion === undefined || !isAfter(answeredAt, deletion.answeredAt)) return;

    const isOldTopic = id !== null && id === deletion.oldId;
    if (isOldTopic) return;

    // A lagging broker may still list the old topic. That proves nothing, but the new topic must not be compared with it either.
    this.#startOver(this.ensureEntry(name, server), sighting);
    const mayLag = !deletion.informedServers.has(server) && !(elapsed(deletion.answeredAt, answeredAt) > PROPAGATION_MILLIS);
    if (mayLag && !deletion.isCreatedAgain) return;

    this.#pendingDeletions.delete(server, name);
    this.reappearances.push({ topic: name, sighting });
  }

  #recordIdChange({ topic, lastSightingOfId }: TopicEntry, formerId: string, newId: string, sighting: Sighting): void {
    // Kafka doesn't reuse topic ids. So if a name goes from id A to B and back to A, both changes are refuted: the messages were read out
    // of order, or are of two clusters.
    const earlierChange = this.#changesByFormerId.get(newId);
    const isChangeBack = earlierChange !== undefined;
    if (isChangeBack) earlierChange.hasOldIdReturned = true;
    if (lastSightingOfId === null) return;

    const clusterId = this.brokers.clusterOf(sighting.server);
    const change = { topic, from: lastSightingOfId, to: sighting, clusterId, hasOldIdReturned: isChangeBack };
    // A change back is not reported, but `isFormerId` still looks it up.
    if (!isChangeBack) this.idChanges.push(change);
    this.#changesByFormerId.set(formerId, change);
  }

  /**
   * Whether `id` is that of a deleted topic, although the exchange lists it: the name got its new id just before, and the broker's
   * metadata may lag, or the exchange was read after a later one with the new id.
   */
  isFormerId(name: string, id: string, sighting: Sighting): boolean {
    const entry = this.entries.get(sighting.server, name);
    const isReadLate = isOlderThanKnown(sighting.answeredAt, entry?.lastSightingOfId?.answeredAt ?? null);
    if (isReadLate && id !== NO_TOPIC_ID && id !== entry?.id) return true;

    const change = this.#changesByFormerId.get(id);
    return change !== undefined && mayLagBehind(change, sighting, this.brokers.clusterOf(sighting.server));
  }

  /** The name of a topic, or its id if no name is known so far. */
  name(topic: string): string {
    return this.#statedNamesById.get(topic) ?? this.batchNames.nameOf(topic) ?? this.#inferredNames.get(topic) ?? topic;
  }

  /** The latest id of the topic with this name. */
  id(name: string, server?: Server): string | null {
    return this.entries.get(server, name)?.id ?? this.batchNames.idOf(name) ?? this.#inferredIds.get(name) ?? null;
  }

  /** Records a name that no message stated. A matching record batch is so reliable that its name is stored as a stated one. */
  recordInferredName(id: string, name: string, source: NameSource): void {
    if (source === 'batches') this.recordName(id, name);
    else {
      this.#inferredNames.set(id, name);
      this.#inferredIds.set(name, id);
    }
  }

  forgetInferredName(id: string): void {
    const name = this.#inferredNames.get(id);
    if (name !== undefined) this.#inferredIds.delete(name);
    this.#inferredNames.delete(id);
  }

  /** Whether the id of the topic with this name is inferred from consumers' commits or subscriptions. */
  isInferred(name: string): boolean {
    return this.#inferredIds.has(name);
  }

  /** Whether a message gave the id of the topic with this name. An inferred id doesn't count. */
  hasStatedId(name: string): boolean {
    return this.entries.allOf(name).some(({ id }) => id !== null);
  }

  /** Whether the id already has a stated name, or the name a stated id. */
  #isEitherStated(id: string, name: string): boolean {
    return this.#statedNamesById.has(id) || this.hasStatedId(name);
  }

  /** Records a response that lists all partitions of a topic. */
  recordPartitionCount(name: string, listed: ListedCount): void {
    const entry = this.ensureEntry(name, listed.request.server);
    const { highestCount } = entry;
    const verdict = highestCount === null ? 'current' : compareCounts(highestCount, listed);
    if (verdict === 'stale') return;

    entry.partitionCount = listed.count;
    // If a stale count replaced `highestCount`, the next response of an up-to-date broker would look like added partitions.
    if (verdict === 'maybe-stale') return;

    entry.highestCount = listed;
    if (highestCount !== null && verdict === 'increased') this.countIncreases.push({ topic: name, from: highestCount, to: listed });
  }

  /** Frees what is needed only to notice a higher partition count. No response may follow. */
  forgetHighestCounts(): void {
    for (const entry of this.entries.values()) entry.highestCount = null;
  }

  /** Records that a topic has at least this many partitions. */
  recordMinPartitionCount(name: string, count: number, server: Server): void {
    const entry = this.ensureEntry(name, server);
    entry.partitionCount = Math.max(entry.partitionCount ?? 0, count);
  }

  /**
   * Records that a broker doesn't know a topic, which may thus have been deleted. Without a topic id, a new topic with more partitions
   * would look like the old one with added partitions. So the old count is forgotten.
   */
  recordUnknownTopic(name: string, server: Server): void {
    const entry = this.entries.get(server, name);
    if (entry?.highestCount?.topicId === null) entry.highestCount = null;
    this.#pendingDeletions.get(server, name)?.informedServers.add(server);
  }

  partitionCount(topic: string, server?: Server): number | null {
    return this.entries.get(server, this.name(topic))?.partitionCount ?? null;
  }

  get hasSeveralClusters(): boolean {
    return this.brokers.clusterIds.size > 1;
  }

  /** Distinguishes topics with the same name in different clusters. Later messages may change it, so it must not be stored. */
  key(name: string, server: Server | undefined): string {
    return this.hasSeveralClusters ? `${name}\n${this.entries.clusterOf(server, name)}` : name;
  }

  /**
   * A number that identifies a topic in its cluster. Unlike {@link key}, it never changes. It adds the topic if it is new, so it is only
   * for the code that reads the capture, and not for queries.
   */
  ensureSerial(topic: string, server: Server): number {
    // The last result is cached, because several handlers ask for it in each Produce.
    if (this.#cachedEntry?.topic !== topic || this.hasSeveralClusters) {
      this.#cachedEntry = this.entries.get(server, topic) ?? this.ensureEntry(topic, server);
    }
    return this.#cachedEntry.serial;
  }

  protected ensureEntry(topic: string, server: Server | undefined): TopicEntry {
    return this.entries.ensure(server, topic, () => ({
      topic,
      serial: this.#nextSerial++,
      id: null,
      lastSightingOfId: null,
      recreatedAt: null,
      partitionCount: null,
      highestCount: null,
    }));
  }

  /**
   * Whether `topic` is the id of a deleted topic whose name now has another id. Several captures are merged by their timestamps. So if one
   * host's clock is ahead of another's, its messages about the old topic may be read after those about the new topic.
   * Unlike {@link isFormerId}, this holds however long ago the id changed.
   */
  protected isIdOfDeletedTopic(topic: string, server: Server): boolean {
    const name = this.name(topic);
    const isIdWithKnownName = name !== topic;
    if (!isIdWithKnownName) return false;

    const latestId = this.id(name, server);
    return latestId !== null && latestId !== topic;
  }

  protected recordUse(serial: number, client: Client): void {
    if (!this.isSerialInUse(serial)) this.#clientsBySerial.set(serial, client);
  }

  #isTopicInUse(nameOrId: string): boolean {
    return this.entries.allOf(nameOrId).some(({ serial }) => this.isSerialInUse(serial));
  }

  protected isSerialInUse(serial: number): boolean {
    return isConnected(this.#clientsBySerial.get(serial));
  }
}
