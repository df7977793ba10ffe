import { groupBy } from '../../../base/collections.ts';
import { ConfigHistory, type DatedValue } from '../../../configs/history.ts';
import type { ConfigChange } from '../../../configs/levels/change.ts';
import type { ConfigResource, ConfigWrite } from '../../../configs/messages/facts.ts';
import type { PacketPosition } from '../../../pipeline/capture/packet.ts';
import type { Resource } from '../../../protocol/decode/resources.ts';
import { CREATE_TOPICS } from '../../../protocol/schema/api-keys.ts';
import { BROKER, TOPIC } from '../../../protocol/schema/enums.ts';
import { inOrder } from '../../../request/instants.ts';
import type { RequestInfo } from '../../../request/request-info.ts';
import type { Server } from '../../../request/server.ts';
import type { Brokers } from '../brokers/brokers.ts';
import type { Limits } from '../memory/store-limits.ts';
import type { IdChange } from '../topics/topic-ids.ts';
import type { Topics } from '../topics/topics.ts';
import { ConfigMemory, DESCRIPTION_POOL } from './config-memory.ts';
import { ConfigResources } from './config-resources.ts';
import { ConfigSets } from './config-set-store.ts';
import type { DescribeResult } from './describe-results.ts';
import { DescriptionRecorder, type MergeTest } from './description-recorder.ts';
import { type FetchedOffsets, type FetchedRecord, MetadataLogRecorder } from './metadata-log-recorder.ts';
import { WriteRecorder } from './write-recorder.ts';
import { WrittenValues } from './written-values.ts';

/** As the time argument of `valueAt`, selects the end of the capture. */
export const CAPTURE_END = undefined;

/**
 * Stores the facts about the configs of each resource, within the memory limits. `ConfigHistory` derives values and changes from them. A
 * fact is one of:
 *
 * - a description: a DescribeConfigs result, together with its identical repetitions;
 * - a write: a request that alters configs, or that creates or deletes a topic;
 * - a record of the KRaft metadata log.
 */
export class Configs {
  /** Stores each distinct set of described configs once, and charges it to the memory for descriptions. */
  readonly sets = new ConfigSets((bytes, text) => this.#memory.reserve(DESCRIPTION_POOL, bytes, text));
  readonly #brokers: Brokers;
  readonly #topics: Topics;
  readonly #memory: ConfigMemory;
  readonly #resources: ConfigResources;
  readonly #descriptions: DescriptionRecorder;
  readonly #writes: WriteRecorder;
  readonly #log: MetadataLogRecorder;
  #history: ConfigHistory | null = null;
  /** How many changes of topic ids were known when the history was derived. */
  #idChangesInHistory = 0;

  constructor(limits: Limits, brokers: Brokers, topics: Topics) {
    this.#brokers = brokers;
    this.#topics = topics;
    this.#memory = new ConfigMemory(limits);
    this.#resources = new ConfigResources(this.#memory, () => this.#discardHistory());
    const written = new WrittenValues(brokers, this.sets);
    this.#descriptions = new DescriptionRecorder(this.#resources, this.#memory, brokers, written);
    this.#writes = new WriteRecorder(this.#resources, this.#memory, brokers, written);
    this.#log = new MetadataLogRecorder(this.#resources, this.#memory);
  }

  /**
   * Call this before recording a fact or adding to `sets`. It decides the priority of everything that is stored until the next call: when
   * memory is full, facts about a resource that matches the user's filter are still admitted.
   */
  setCurrentResource(resource: Resource, request: RequestInfo): void {
    this.#memory.setCurrentResource(resource, request);
  }

  recordDescription(resource: Resource, result: DescribeResult, request: RequestInfo, mayMergeWith: MergeTest): void {
    this.#descriptions.record(resource, result, request, mayMergeWith);
  }

  recordWrite(write: ConfigWrite): void {
    this.#writes.record(write);
  }

  /** Records the range of offsets in a response from the metadata log. Call this before its records are stored. */
  recordLogRange(range: FetchedOffsets, clusterId: string | null, fetch: RequestInfo): void {
    this.#log.recordRange(range, clusterId, fetch);
  }

  recordLogEntry(resource: Resource, record: FetchedRecord, clusterId: string | null, fetch: RequestInfo): void {
    this.#log.recordEntry(resource, record, clusterId, fetch);
  }

  /** The facts about a resource. If a server is given, only those of its cluster are included. */
  get(type: number, name: string, server?: Server): ConfigResource | undefined {
    const resource = this.#resources.get(type, name);
    if (resource === undefined || server === undefined) return resource;
    const { servers } = this.history;
    const factsByCluster = servers.split(resource);
    return factsByCluster.get(servers.clusterKeyOf(server));
  }

  /** The resources of one type, or of all types. */
  resources(type?: number): Generator<ConfigResource> {
    return this.#resources.all(type);
  }

  /** The resources of a type, once for each cluster that has one of that name, with a server of that cluster. */
  *inEachCluster(type: number): Generator<{ readonly resource: ConfigResource; readonly server: Server }> {
    for (const ofAllClusters of this.resources(type)) {
      for (const resource of this.history.servers.split(ofAllClusters).values()) {
        const server = resource.descriptions[0]?.server ?? resource.writes[0]?.server ?? resource.records[0]?.log.server;
        if (server !== undefined) yield { resource, server };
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
    return inOrder([...this.#writes.allExceptDeletions]);
  }

  /**
   * Derived from the facts so far, and cached until a fact is added or a topic's id changes. Deriving it first updates the stored resources
   * with what is now known about recreated topics and about clusters.
   */
  get history(): ConfigHistory {
    if (this.#history !== null && this.#idChangesInHistory === this.#topics.idChanges.size) return this.#history;

    this.#idChangesInHistory = this.#topics.idChanges.size;
    this.#noteRecreations();
    const resources = [...this.resources()];
    if (this.#brokers.clusterIds.size > 1) this.#separateClusters(resources);
    this.#history = new ConfigHistory(resources, this.#brokers);
    return this.#history;
  }

  #discardHistory(): void {
    this.#history = null;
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

  /**
   * An address, such as a forwarded port, may have led to different clusters over time, but its `Server` belongs to the latest one. So each
   * fact from an earlier cluster gets a stand-in `Server`, which has the same address and belongs to that cluster.
   */
  #separateClusters(resources: readonly ConfigResource[]): void {
    for (const { descriptions, writes, deletions } of resources) {
      for (const fact of [...descriptions, ...writes, ...deletions])
        fact.server = this.#brokers.ensureServerInCluster(fact.server, fact.reportedClusterId ?? null);
    }
  }

  /** Records when each topic was deleted and created again, which a change of its id shows. */
  #noteRecreations(): void {
    const { idChanges } = this.#topics;
    for (const [name, changes] of groupBy(idChanges.values(), ({ topic }) => topic)) {
      const resource = this.get(TOPIC, name);
      if (resource === undefined) continue;

      resource.recreations = changes
        .filter((change) => this.#provesRecreation(change))
        .map(({ from, to }) => ({ first: from.answeredAt, last: to.answeredAt, server: to.server }));
    }
  }

  #provesRecreation({ from: withOldId, to: withNewId, hasOldIdReturned }: IdChange): boolean {
    // With `validateOnly`, CreateTopics returns an id without creating the topic.
    if (withOldId.apiKey === CREATE_TOPICS) return false;
    if (hasOldIdReturned) return false;
    // Two clusters may each have a topic of this name.
    return this.#brokers.isOneCluster(withOldId.server, withNewId.server);
  }
}
