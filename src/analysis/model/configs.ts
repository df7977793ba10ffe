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
import { Capacity, type Limits, type Priority, textLength } from './bounded.ts';
import type { Brokers } from './brokers.ts';
import { senderTextLength } from './clients.ts';
import type { Topics } from './topics.ts';
import { COPY_TESTS, mergeIfCopy } from './write-copies.ts';

/** Each store has its own limits, so that a UI which describes all topics can't displace a config change. */
type Store = 'described resources' | 'alterations and metadata records';

type FetchedRecord = Pick<LogRecord, 'key' | 'value' | 'isOfCreation' | 'offset' | 'at'>;

/** Heap bytes besides texts, measured on Node 20. */
const BYTES = { resource: 184, description: 128, key: 32, client: 64, write: 456, edit: 96, change: 280, record: 320 } as const;
/** Shared by all lists that are still empty; see {@link appended}. */
const NONE: never[] = [];

/** Stores what responses, requests and the metadata log say about configs, within the memory limits. configs/ derives the rest. */
export class Configs {
  readonly sets = new ConfigSets((bytes, text) => this.#reserve('described resources', bytes, text));
  readonly #limits: Limits;
  readonly #brokers: Brokers;
  readonly #topics: Topics;
  readonly #resources = new Map<number, Map<string, ConfigResource>>();
  readonly #writes = new Set<ConfigWrite>();
  readonly #logs = new Map<string | null, MetadataLog & { readonly known: Set<number | string> }>();
  /** By cluster id, the newest part of its metadata log. */
  readonly #runs = new Map<string | null, LogRun>();
  readonly #capacities: Record<Store, { bytes: Capacity; text: Capacity }>;
  #priority: Priority = 'context';
  #history: ConfigHistory | null = null;
  /** How many changes of topic ids were known when the history was derived. */
  #idChangeCount = 0;

  constructor(limits: Limits, brokers: Brokers, topics: Topics) {
    this.#limits = limits;
    this.#brokers = brokers;
    this.#topics = topics;
    const capacity = () => ({ bytes: new Capacity(limits, MAX_CONFIG_BYTES, 1), text: new Capacity(limits, MAX_CONFIG_TEXT, 1) });
    this.#capacities = { 'described resources': capacity(), 'alterations and metadata records': capacity() };
  }

  /** Sets the resource of the facts and sets that are stored next. A full store still admits those that match the filter. */
  setCurrentResource(resource: Resource, request: RequestInfo): void {
    this.#priority = this.#limits.priorityOf({ resource, request });
  }

  /**
   * Records a successful DescribeConfigs result. It is merged into an identical earlier one, unless a query must tell the two times apart:
   * `mayExtend` decides that from the last packet of the earlier one.
   */
  described(
    named: Resource,
    { configs, isComplete, absentKeys }: Pick<ResourceDescription, 'configs' | 'isComplete' | 'absentKeys'>,
    request: RequestInfo,
    mayExtend: (at: PacketPosition) => boolean,
  ): void {
    const resource = this.#ensure(named, 'described resources');
    if (resource === null) return;
    const { server, answeredAt: at, client } = request;
    const { descriptions, openFrom } = resource;
    const reportedClusterId = this.#brokers.reportedClusterOf(server);
    const open = descriptions
      .slice(Math.max(openFrom, descriptions.length - 4 * LOOK_BACK))
      .filter((other) => other.server === server && (other.reportedClusterId ?? reportedClusterId) === reportedClusterId);
    const same = open.find(
      (other) =>
        other.configs === configs &&
        other.isComplete === isComplete &&
        other.absentKeys.join() === absentKeys.join() &&
        mayExtend(other.last),
    );
    if (same === undefined) {
      const description = {
        server,
        reportedClusterId,
        configs,
        isComplete,
        absentKeys,
        first: at,
        last: at,
        clientId: client.id,
        count: 1,
        otherClients: null,
      };
      if (open.some((other) => contradicts(description, other))) resource.openFrom = descriptions.length;
      if (
        this.#reserve(
          'described resources',
          BYTES.description + BYTES.key * absentKeys.length,
          textLength(client.id) + absentKeys.join('').length,
        )
      )
        resource.descriptions = appended(descriptions, description);
      return;
    }
    if (isAfter(at, same.last)) same.last = at;
    else if (isAfter(same.first, at)) same.first = at;
    const count = same.otherClients?.get(client.id) ?? 0;
    if (same.clientId === client.id) same.count++;
    else if (count > 0 || this.#reserve('described resources', BYTES.client * (same.otherClients ? 1 : 3), textLength(client.id)))
      same.otherClients = (same.otherClients ?? new Map()).set(client.id, count + 1);
  }

  /** Records a write, even a rejected one. Its copies, in Envelopes or from another capture point, are merged into it in any order. */
  written(write: ConfigWrite): void {
    const resource = this.#ensure(write.resource, 'alterations and metadata records');
    if (resource === null) return;
    resource.openFrom = resource.descriptions.length;
    const list = write.apiKey === DELETE_TOPICS ? 'deletions' : 'writes';
    for (const isCopy of COPY_TESTS) {
      for (const other of resource[list].slice(-LOOK_BACK)) {
        if (mergeIfCopy(other, write, isCopy, this.#brokers)) return;
        if (!mergeIfCopy(write, other, isCopy, this.#brokers)) continue;
        resource[list].splice(resource[list].lastIndexOf(other), 1);
        this.#writes.delete(other);
        this.#reserve('alterations and metadata records', -bytesOf(other), -textOf(other));
      }
    }
    if (!this.#reserve('alterations and metadata records', bytesOf(write), textOf(write))) return;
    if (list === 'writes') this.#writes.add(write);
    resource[list] = appended(resource[list], write);
  }

  /** Notes the offsets in a response from the metadata log, before its records are passed to {@link logged}. */
  fetchedLog(
    { firstOffset, nextOffset }: Pick<LogRun, 'firstOffset' | 'nextOffset'>,
    clusterId: string | null,
    { answeredAt }: RequestInfo,
  ): void {
    const run = this.#runs.get(clusterId);
    if (run === undefined && !this.#reserve('alterations and metadata records', BYTES.record, textLength(clusterId))) return;
    if (run === undefined || firstOffset > run.nextOffset) this.#runs.set(clusterId, { firstOffset, nextOffset, last: answeredAt });
    else if (nextOffset > run.nextOffset) {
      run.nextOffset = nextOffset;
      run.last = answeredAt;
    }
  }

  /** Records an entry of the metadata log. Every broker fetches each entry, so repeats are ignored. */
  logged(named: Resource, record: FetchedRecord, clusterId: string | null, fetch: RequestInfo): void {
    const { key, value, isOfCreation, offset, at } = record;
    const { server, answeredAt, client } = fetch;
    const log = this.#logs.get(clusterId) ?? { clusterId, server, skewMillis: Number.POSITIVE_INFINITY, known: new Set() };
    const id = offset ?? JSON.stringify([named.type, named.name, key]);
    const resource = log.known.has(id) ? null : this.#ensure(named, 'alterations and metadata records');
    const text = textLength(key, value, clusterId, client.id);
    if (resource === null || !this.#reserve('alterations and metadata records', BYTES.record + BYTES.change, text)) return;
    this.#logs.set(clusterId, log);
    log.known.add(id);
    log.skewMillis = Math.min(log.skewMillis, elapsed(at, answeredAt));
    resource.openFrom = resource.descriptions.length;
    const newest = this.#runs.get(clusterId);
    const run = newest && offset !== null && offset >= newest.firstOffset && offset < newest.nextOffset ? newest : null;
    resource.records = appended(resource.records, { log, key, value, isOfCreation, offset, at, fetch, run, request: null, edit: null });
  }

  /** With a server, only the facts of its cluster. */
  get(type: number, name: string, server?: Server): ConfigResource | undefined {
    const resource = this.#resources.get(type)?.get(name);
    if (resource === undefined || server === undefined) return resource;
    const { servers } = this.history;
    return servers.split(resource).get(servers.clusterOf(server));
  }

  /** Of one type, or of all. */
  *resources(type?: number): Generator<ConfigResource> {
    for (const [each, resources] of this.#resources) if (type === undefined || each === type) yield* resources.values();
  }

  /** The resources of a type, once for each cluster that has one of that name, with a server of that cluster. */
  *inEachCluster(type: number): Generator<{ readonly resource: ConfigResource; readonly server: Server }> {
    for (const whole of this.resources(type)) {
      for (const resource of this.history.servers.split(whole).values()) {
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

  /** Derived from the facts so far, and cached until the next fact is added. */
  get history(): ConfigHistory {
    if (this.#history !== null && this.#idChangeCount === this.#topics.idChanges.size) return this.#history;
    this.#noteRecreations();
    const resources = [...this.resources()];
    for (const { descriptions, writes, deletions } of this.#brokers.clusterIds.size > 1 ? resources : [])
      for (const fact of [...descriptions, ...writes, ...deletions])
        fact.server = this.#brokers.inCluster(fact.server, fact.reportedClusterId ?? null);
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

  #noteRecreations(): void {
    const { idChanges } = this.#topics;
    this.#idChangeCount = idChanges.size;
    for (const [name, changes] of groupBy(idChanges.values(), ({ topic }) => topic)) {
      const resource = this.get(TOPIC, name);
      if (resource === undefined) continue;
      // With `validateOnly`, CreateTopics returns the id of a topic that it doesn't create.
      resource.recreations = changes
        .filter(
          ({ from, to, isRefuted }) => !isRefuted && from.apiKey !== CREATE_TOPICS && this.#brokers.isOneCluster(from.server, to.server),
        )
        .map(({ from, to }) => ({ first: from.answeredAt, last: to.answeredAt, server: to.server }));
    }
  }

  #ensure({ type, name }: Resource, store: Store): ConfigResource | null {
    this.#history = null;
    const known = this.get(type, name);
    if (known !== undefined || !this.#reserve(store, BYTES.resource, name.length)) return known ?? null;
    const resource = { type, name, descriptions: NONE, openFrom: 0, writes: NONE, deletions: NONE, records: NONE };
    this.#resources.set(type, (this.#resources.get(type) ?? new Map()).set(name, resource));
    return resource;
  }

  #reserve(store: Store, bytes: number, text: number): boolean {
    const capacity = this.#capacities[store];
    const priority = this.#priority;
    const fits = capacity.bytes.fits(bytes, priority) && capacity.text.fits(text, priority);
    if (fits) {
      capacity.bytes.take(bytes, priority);
      capacity.text.take(text, priority);
    } else if (priority !== 'unrelated') this.#limits.drop(store);
    return fits;
  }
}

/** Whether two results differ in a key that both have, or in whether a key is listed. */
function contradicts(one: ResourceDescription, other: ResourceDescription): boolean {
  const lacks = ({ configs, isComplete, absentKeys }: ResourceDescription, { configs: listed }: ResourceDescription) =>
    absentKeys.some((key) => listed.get(key)) || (isComplete && configs !== listed && listed.entries.some(({ key }) => !configs.get(key)));
  return Boolean(one.configs.conflicts(other.configs) || lacks(one, other) || lacks(other, one));
}

/** Short lists are copied, because V8 reserves 17 slots at the first `push`. */
function appended<Item>(list: Item[], item: Item): Item[] {
  if (list.length < 16) return list.concat([item]);
  list.push(item);
  return list;
}

/** The memory to reserve for a write. With many keys, the changes that queries derive from it take more than the write itself. */
function bytesOf({ edits: { length } }: ConfigWrite): number {
  return Math.max(BYTES.write + length * BYTES.edit, length * BYTES.change);
}

function textOf(write: ConfigWrite): number {
  const own = senderTextLength(write) + textLength(write.resource.name, write.errorMessage, write.forwarder);
  return write.edits.reduce((sum, { key, value }) => sum + textLength(key, value), own);
}
