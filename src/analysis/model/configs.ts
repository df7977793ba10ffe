import { groupBy } from '../../base/collections.ts';
import { ConfigSets } from '../../configs/config-set.ts';
import {
  type ConfigChange,
  type ConfigResource,
  type ConfigWrite,
  LOOK_BACK,
  type LogRecord,
  type LogRun,
  type MetadataLog,
  type ResourceDescription,
} from '../../configs/facts.ts';
import { ConfigHistory, type DatedValue } from '../../configs/history.ts';
import { MAX_CONFIG_BYTES, MAX_CONFIG_TEXT } from '../../limits.ts';
import type { PacketPosition } from '../../pipeline/capture/packet.ts';
import type { Resource } from '../../protocol/decode/resources.ts';
import { CREATE_TOPICS, DELETE_TOPICS } from '../../protocol/schema/api-keys.ts';
import { BROKER, TOPIC } from '../../protocol/schema/enums.ts';
import { elapsed, inOrder, isAfter } from '../../request/instants.ts';
import type { RequestInfo } from '../../request/request-info.ts';
import type { Server } from '../../request/server.ts';
import { textLength } from './bounded.ts';
import type { Brokers } from './brokers.ts';
import { Capacity } from './budget.ts';
import { BYTES, bytesOfWrite, textOfWrite } from './config-sizes.ts';
import { contradicts, type DescribeResult, isSameResult } from './describe-results.ts';
import { MAX_COPIED_LENGTH } from './resolution.ts';
import type { Limits, Priority } from './store-limits.ts';
import type { Topics } from './topics.ts';
import { COPY_TESTS, mergeIfCopy } from './write-copies.ts';

/** As the time argument of `valueAt`, selects the end of the capture. */
export const CAPTURE_END = undefined;

/**
 * There are two pools of memory, so that a UI which describes all topics can't displace a config change. A pool's name is also the noun
 * under which its dropped entries are reported.
 */
const READS = 'described resources';
const CHANGES = 'alterations and metadata records';
type Pool = typeof READS | typeof CHANGES;

interface StoredLog extends MetadataLog {
  /** The records that were stored: by offset, or by resource and key for those of a snapshot, which have no offset. */
  readonly recordIds: Set<number | string>;
}

type FetchedRecord = Pick<LogRecord, 'key' | 'value' | 'isOfCreation' | 'offset' | 'at'>;

/** How many earlier descriptions of a resource are searched for one that a new result repeats. The limit only bounds the work. */
const SEARCHED_DESCRIPTIONS = 4 * LOOK_BACK;
/** Shared by all lists that are still empty. It is never written, because {@link appended} copies short lists. */
const EMPTY_LIST: never[] = [];

/**
 * Stores the facts about the configs of each resource, within the memory limits. `ConfigHistory` derives values and changes from them. A
 * fact is one of:
 *
 * - a description: a DescribeConfigs result, together with its identical repetitions;
 * - a write: a request that alters configs, or that creates or deletes a topic;
 * - a record of the KRaft metadata log.
 */
export class Configs {
  readonly sets = new ConfigSets((bytes, text) => this.#reserve(READS, bytes, text));
  readonly #limits: Limits;
  readonly #brokers: Brokers;
  readonly #topics: Topics;
  /** By resource type and name. */
  readonly #resources = new Map<number, Map<string, ConfigResource>>();
  readonly #writes = new Set<ConfigWrite>();
  /** The KRaft metadata logs, by cluster id. */
  readonly #logs = new Map<string | null, StoredLog>();
  /** By cluster id, the newest run of its metadata log: a range of offsets that the capture has without a gap. */
  readonly #runs = new Map<string | null, LogRun>();
  readonly #capacities: Record<Pool, { bytes: Capacity; text: Capacity }>;
  #currentPriority: Priority = 'context';
  #history: ConfigHistory | null = null;
  /** How many changes of topic ids were known when the history was derived. */
  #idChangeCount = 0;

  constructor(limits: Limits, brokers: Brokers, topics: Topics) {
    this.#limits = limits;
    this.#brokers = brokers;
    this.#topics = topics;
    const unitBytes = 1;
    const capacity = () => ({
      bytes: new Capacity(limits, MAX_CONFIG_BYTES, unitBytes),
      text: new Capacity(limits, MAX_CONFIG_TEXT, unitBytes),
    });
    this.#capacities = { [READS]: capacity(), [CHANGES]: capacity() };
  }

  /**
   * Call this before recording a fact or adding to `sets`. It decides the priority of everything that is stored until the next call: when
   * memory is full, facts about a resource that matches the user's filter are still admitted.
   */
  setCurrentResource(resource: Resource, request: RequestInfo): void {
    this.#currentPriority = this.#limits.priorityOf({ resource, request });
  }

  /**
   * Records a successful DescribeConfigs result, or counts it as a repetition of an identical earlier description. `mayExtend` gets the
   * last packet of that description, and returns false to keep the two apart, as when only one lies in the user's time window.
   */
  recordDescription(resourceId: Resource, result: DescribeResult, request: RequestInfo, mayExtend: (at: PacketPosition) => boolean): void {
    const resource = this.#resourceForNewFact(resourceId, READS);
    if (resource === null) return;

    const candidates = this.#mergeCandidates(resource, request.server);
    const repeated = candidates.find((description) => isSameResult(description, result) && mayExtend(description.last));
    if (repeated !== undefined) {
      this.#countRepetition(repeated, request);
      return;
    }

    if (candidates.some((description) => contradicts(result, description))) closeDescriptions(resource);
    this.#addDescription(resource, result, request);
  }

  /** The recent descriptions that came from the same server and cluster, and after which nothing is known to have changed. */
  #mergeCandidates({ descriptions, openFrom }: ConfigResource, server: Server): ResourceDescription[] {
    const clusterId = this.#brokers.reportedClusterOf(server);
    return descriptions
      .slice(Math.max(openFrom, descriptions.length - SEARCHED_DESCRIPTIONS))
      .filter((description) => description.server === server && (description.reportedClusterId ?? clusterId) === clusterId);
  }

  #countRepetition(description: ResourceDescription, { client, answeredAt }: RequestInfo): void {
    if (isAfter(answeredAt, description.last)) description.last = answeredAt;
    else if (isAfter(description.first, answeredAt)) description.first = answeredAt;

    if (description.clientId === client.id) {
      description.count++;
      return;
    }

    const count = description.otherClients?.get(client.id) ?? 0;
    if (count === 0) {
      const bytes = description.otherClients ? BYTES.client : BYTES.client + BYTES.clientMap;
      if (!this.#reserve(READS, bytes, textLength(client.id))) return;
    }
    description.otherClients ??= new Map();
    description.otherClients.set(client.id, count + 1);
  }

  #addDescription(resource: ConfigResource, result: DescribeResult, { server, client, answeredAt }: RequestInfo): void {
    const { configs, isComplete, absentKeys } = result;
    const bytes = BYTES.description + BYTES.key * absentKeys.length;
    const text = textLength(client.id) + absentKeys.join('').length;
    if (!this.#reserve(READS, bytes, text)) return;

    resource.descriptions = appended(resource.descriptions, {
      server,
      reportedClusterId: this.#brokers.reportedClusterOf(server),
      configs,
      isComplete,
      absentKeys,
      first: answeredAt,
      last: answeredAt,
      clientId: client.id,
      count: 1,
      otherClients: null,
    });
  }

  /**
   * Records a write, even a rejected one. A capture may have copies of a write: a broker forwards it to the controller in an Envelope, or
   * it is captured at two points. Copies are merged into the original, whichever of them is recorded first.
   */
  recordWrite(write: ConfigWrite): void {
    const resource = this.#resourceForNewFact(write.resource, CHANGES);
    if (resource === null) return;
    closeDescriptions(resource);

    const isDeletion = write.apiKey === DELETE_TOPICS;
    const isCopy = this.#mergeCopies(write, isDeletion ? resource.deletions : resource.writes);
    if (isCopy || !this.#reserve(CHANGES, bytesOfWrite(write), textOfWrite(write))) return;

    if (isDeletion) {
      resource.deletions = appended(resource.deletions, write);
    } else {
      resource.writes = appended(resource.writes, write);
      this.#writes.add(write);
    }
  }

  /**
   * Returns true if a new write is the copy of a stored one, and has been merged into it. Conversely, stored writes that are copies of the
   * new one are merged into it and removed.
   */
  #mergeCopies(write: ConfigWrite, storedWrites: ConfigWrite[]): boolean {
    // Each test recognises one kind of copy, and the most certain test comes first.
    for (const copyTest of COPY_TESTS) {
      for (const stored of storedWrites.slice(-LOOK_BACK)) {
        const isCopyOfStored = mergeIfCopy(stored, write, copyTest, this.#brokers);
        if (isCopyOfStored) return true;

        const isOriginalOfStored = mergeIfCopy(write, stored, copyTest, this.#brokers);
        if (isOriginalOfStored) {
          storedWrites.splice(storedWrites.lastIndexOf(stored), 1);
          this.#writes.delete(stored);
          this.#reserve(CHANGES, -bytesOfWrite(stored), -textOfWrite(stored));
        }
      }
    }
    return false;
  }

  /** Records the range of offsets in a response from the metadata log. Call this before its records are stored. */
  recordLogRange(
    { firstOffset, nextOffset }: Pick<LogRun, 'firstOffset' | 'nextOffset'>,
    clusterId: string | null,
    { answeredAt }: RequestInfo,
  ): void {
    const run = this.#runs.get(clusterId);
    // Memory is reserved only for a cluster's first run, since each later run replaces the previous one in the map.
    if (run === undefined && !this.#reserve(CHANGES, BYTES.record, textLength(clusterId))) return;

    const beginsNewRun = run === undefined || firstOffset > run.nextOffset;
    if (beginsNewRun) {
      this.#runs.set(clusterId, { firstOffset, nextOffset, last: answeredAt });
    } else if (nextOffset > run.nextOffset) {
      run.nextOffset = nextOffset;
      run.last = answeredAt;
    }
  }

  /** Records an entry of the metadata log. Every broker fetches each entry, so repeats are ignored. */
  recordLogEntry(resourceId: Resource, record: FetchedRecord, clusterId: string | null, fetch: RequestInfo): void {
    const { key, value, isOfCreation, offset, at } = record;
    const { server, answeredAt, client } = fetch;
    const log = this.#logs.get(clusterId) ?? { clusterId, server, skewMillis: Number.POSITIVE_INFINITY, recordIds: new Set() };
    const recordId = offset ?? JSON.stringify([resourceId.type, resourceId.name, key]);
    if (log.recordIds.has(recordId)) return;

    const resource = this.#resourceForNewFact(resourceId, CHANGES);
    const text = textLength(key, value, clusterId, client.id);
    // Memory is also reserved for the change that the history will derive from the record.
    if (resource === null || !this.#reserve(CHANGES, BYTES.record + BYTES.change, text)) return;

    this.#logs.set(clusterId, log);
    log.recordIds.add(recordId);
    // `at` is the record's timestamp, by the controller's clock. The shortest time from a timestamp to the captured response has the least
    // delay in it, and so best estimates how far the capture's clock is ahead of the controller's.
    log.skewMillis = Math.min(log.skewMillis, elapsed(at, answeredAt));

    closeDescriptions(resource);
    const run = this.#runContaining(offset, clusterId);
    // `request` and `edit` stay null until the record is matched with the write that caused it.
    resource.records = appended(resource.records, { log, key, value, isOfCreation, offset, at, fetch, run, request: null, edit: null });
  }

  #runContaining(offset: number | null, clusterId: string | null): LogRun | null {
    const run = this.#runs.get(clusterId);
    if (run === undefined || offset === null) return null;
    return offset >= run.firstOffset && offset < run.nextOffset ? run : null;
  }

  /** The facts about a resource. If a server is given, only those of its cluster are included. */
  get(type: number, name: string, server?: Server): ConfigResource | undefined {
    const resource = this.#resources.get(type)?.get(name);
    if (resource === undefined || server === undefined) return resource;
    const { servers } = this.history;
    return servers.split(resource).get(servers.clusterOf(server));
  }

  /** The resources of one type, or of all types. */
  *resources(type?: number): Generator<ConfigResource> {
    for (const [resourceType, resources] of this.#resources) if (type === undefined || resourceType === type) yield* resources.values();
  }

  /** The resources of a type, once for each cluster that has one of that name, with a server of that cluster. */
  *inEachCluster(type: number): Generator<{ readonly resource: ConfigResource; readonly server: Server }> {
    for (const ofAllClusters of this.resources(type)) {
      for (const resource of this.history.servers.split(ofAllClusters).values()) {
        const fact = resource.descriptions[0] ?? resource.writes[0] ?? resource.records[0]?.log;
        if (fact !== undefined) yield { resource, server: fact.server };
      }
    }
  }

  /**
   * The configs of the broker behind a server. If its node id isn't known, uses the broker that the server described: a broker describes
   * only itself.
   */
  ofBrokerAt(server: Server): ConfigResource | undefined {
    const nodeId = this.#brokers.nodeAt(server);
    const name = nodeId === null ? this.history.describedBrokers.get(server) : String(nodeId);
    return name === undefined ? undefined : this.get(BROKER, name, server);
  }

  /** In order of time. */
  writes(): ConfigWrite[] {
    return inOrder([...this.#writes]);
  }

  /**
   * Derived from the facts so far, and cached until a fact is added or a topic's id changes. Deriving it first updates the stored resources
   * with what is now known about recreated topics and about clusters.
   */
  get history(): ConfigHistory {
    if (this.#history !== null && this.#idChangeCount === this.#topics.idChanges.size) return this.#history;

    this.#noteRecreations();
    const resources = [...this.resources()];
    if (this.#brokers.clusterIds.size > 1) this.#separateClusters(resources);
    this.#history = new ConfigHistory(resources, this.#brokers);
    return this.#history;
  }

  /** Each change once, in order of time. */
  changes(): readonly ConfigChange[] {
    return this.history.changes;
  }

  /** The value in effect at a time, by default at the end; null where the capture doesn't show it. */
  valueAt({ type, name }: Resource, key: string, at?: PacketPosition, server?: Server): DatedValue | null {
    const resource = this.get(type, name, server);
    return resource === undefined ? null : this.history.valueAt(resource, key, at ?? null, server);
  }

  /** Like {@link valueAt}, but null for a written value that later responses contradict. Use this to explain what a broker did. */
  undisputedValueAt(resource: Resource, key: string, at?: PacketPosition, server?: Server): DatedValue | null {
    const state = this.valueAt(resource, key, at, server);
    return state?.contradictedChange ? null : state;
  }

  /** An address may have led to different clusters over time. This gives each fact a server of the cluster that it came from. */
  #separateClusters(resources: readonly ConfigResource[]): void {
    for (const { descriptions, writes, deletions } of resources) {
      for (const fact of [...descriptions, ...writes, ...deletions])
        fact.server = this.#brokers.ensureServerInCluster(fact.server, fact.reportedClusterId ?? null);
    }
  }

  /** Records when each topic was deleted and created again, which a change of its id shows. */
  #noteRecreations(): void {
    const { idChanges } = this.#topics;
    this.#idChangeCount = idChanges.size;
    for (const [name, changes] of groupBy(idChanges.values(), ({ topic }) => topic)) {
      const resource = this.get(TOPIC, name);
      if (resource === undefined) continue;

      resource.recreations = changes
        // With `validateOnly`, CreateTopics returns the id of a topic that it doesn't create.
        .filter(({ from }) => from.apiKey !== CREATE_TOPICS)
        // A change is refuted if the former id came back. And two clusters may each have a topic of this name, with different ids.
        .filter(({ from, to, isRefuted }) => !isRefuted && this.#brokers.isOneCluster(from.server, to.server))
        .map(({ from, to }) => ({ first: from.answeredAt, last: to.answeredAt, server: to.server }));
    }
  }

  /** Finds or creates the resource for a new fact, and discards the cached history. Null if there is no room. */
  #resourceForNewFact({ type, name }: Resource, pool: Pool): ConfigResource | null {
    this.#history = null;
    const existing = this.get(type, name);
    if (existing !== undefined) return existing;
    if (!this.#reserve(pool, BYTES.resource, name.length)) return null;

    const resource = { type, name, descriptions: EMPTY_LIST, openFrom: 0, writes: EMPTY_LIST, deletions: EMPTY_LIST, records: EMPTY_LIST };
    this.#resources.set(type, (this.#resources.get(type) ?? new Map()).set(name, resource));
    return resource;
  }

  /** Takes heap bytes and characters from a pool, and returns whether they fit. Negative amounts are given back. */
  #reserve(pool: Pool, bytes: number, text: number): boolean {
    const capacity = this.#capacities[pool];
    const priority = this.#currentPriority;
    const fits = capacity.bytes.fits(bytes, priority) && capacity.text.fits(text, priority);
    if (fits) {
      capacity.bytes.take(bytes, priority);
      capacity.text.take(text, priority);
    } else if (priority !== 'unrelated') this.#limits.countDropped(pool);
    return fits;
  }
}

/** Keeps later results from being merged into the descriptions so far, because the configs may have changed in between. */
function closeDescriptions(resource: ConfigResource): void {
  resource.openFrom = resource.descriptions.length;
}

/** Returns the list with the item added. A short list is copied, because at the first `push` V8 reserves 17 slots, which most never use. */
function appended<Item>(list: Item[], item: Item): Item[] {
  if (list.length < MAX_COPIED_LENGTH) return list.concat([item]);
  list.push(item);
  return list;
}
