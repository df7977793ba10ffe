import { sumOf } from '../../../base/collections.ts';
import { MAX_CLUSTERS_PER_NAME } from '../../../limits.ts';
import type { Server } from '../../../request/server.ts';
import type { Brokers } from '../brokers/brokers.ts';
import { CHARACTERS_PER_ENTRY, Store } from './bounded.ts';
import { BoundedMap } from './bounded-map.ts';
import type { Limits } from './store-limits.ts';
import type { TemporaryChanges } from './temporary-changes.ts';

interface Entry<Value> {
  readonly value: Value;
  /** The server that the value came from. */
  readonly server: Server | undefined;
  /** Stands in for the cluster of `server` while that is unknown. It is taken from another server that wrote the same entry. */
  assumedClusterId: string | null;
}

/** A single entry is stored without an array, because nearly all keys exist in only one cluster. */
type Entries<Value> = Entry<Value> | Entry<Value>[];

/**
 * A bounded map whose keys are unique only within a cluster, as topic names, group ids and producer ids are. A server selects the cluster.
 *
 * The cluster id is not part of the key, because the capture may show it only later, or never. Instead, each value remembers its server,
 * and clusters are compared at each lookup:
 *
 * - A server of a known cluster gets that cluster's value, or else the only value whose cluster is unknown.
 * - A server of an unknown cluster gets the value whose cluster is unknown, or else the key's only value.
 *
 * Passing `undefined` as the server means that the cluster is unknown.
 */
export class PerCluster<Key, Value> {
  readonly #entries: BoundedMap<Key, Entries<Value>>;
  readonly #brokers: Brokers;
  readonly #reportDrop: () => void;

  /** `what` names the values in the report of a reached limit. `textOf` counts the characters that a value keeps in memory. */
  constructor(brokers: Brokers, limits: Limits, what: string, maxKeys: number, textOf: (value: Value) => number = () => 0) {
    const textOfAll = (entries: Entries<Value>) => characterCountOf(entries, textOf);
    // When the map is full, the first value of a key decides how soon that key is evicted.
    const firstValueOf = (entries: Entries<Value>) => listOf(entries)[0]?.value;
    this.#entries = new BoundedMap(limits, what, maxKeys, textOfAll, firstValueOf);
    this.#brokers = brokers;
    this.#reportDrop = () => limits.countDropped(what);
  }

  /** See {@link BoundedMap.keepWhile}. */
  keepWhile(isInUse: (value: Value, key: Key) => boolean): this {
    this.#entries.keepWhile((entries, key) => listOf(entries).some(({ value }) => isInUse(value, key)));
    return this;
  }

  get(server: Server | undefined, key: Key): Value | undefined {
    return this.#find(server, key)?.value;
  }

  /** The value of a key, which `create` makes if there is none. */
  ensure(server: Server | undefined, key: Key, create: () => Value): Value {
    const entry = this.#find(server, key);
    if (entry === undefined) return this.#store(key, { value: create(), server, assumedClusterId: null });

    // Two servers that share an entry are assumed to be in the same cluster.
    if (entry.server !== server) entry.assumedClusterId ??= this.#clusterOfServer(server);
    return entry.value;
  }

  set(server: Server | undefined, key: Key, value: Value): void {
    const replacedEntry = this.#find(server, key);
    const assumedClusterId = replacedEntry ? this.#clusterOfEntry(replacedEntry) : null;
    this.#store(key, { value, server, assumedClusterId }, replacedEntry);
  }

  setTemporarily(server: Server, key: Key, value: Value, changes: TemporaryChanges): void {
    const others = this.#entriesExcept(key, this.#find(server, key));
    changes.set(this.#entries, key, [...others, { value, server, assumedClusterId: this.clusterOf(server, key) }]);
  }

  delete(server: Server | undefined, key: Key): void {
    const others = this.#entriesExcept(key, this.#find(server, key));
    if (others.length === 0) this.#entries.delete(key);
    else this.#entries.set(key, others);
  }

  /**
   * The cluster that a key belongs to for this server: the server's own or, if that is unknown, that of the value which the server gets.
   */
  clusterOf(server: Server | undefined, key: Key): string | null {
    const clusterId = this.#clusterOfServer(server);
    if (clusterId !== null) return clusterId;

    const entry = this.#find(server, key);
    return entry ? this.#clusterOfEntry(entry) : null;
  }

  /** The values of a key in all clusters. */
  allOf(key: Key): Value[] {
    return listOf(this.#entries.get(key)).map(({ value }) => value);
  }

  *values(): Generator<Value> {
    for (const entries of this.#entries.values()) for (const { value } of listOf(entries)) yield value;
  }

  #find(server: Server | undefined, key: Key): Entry<Value> | undefined {
    const entries = this.#entries.get(key);
    if (entries === undefined) return undefined;
    // In the usual case there is one entry, and no other cluster that it could belong to.
    if (!Array.isArray(entries) && (entries.server === server || this.#brokers.clusterIds.size < 2)) return entries;

    const clusterId = this.#clusterOfServer(server);
    const candidates = listOf(entries);
    // Two unknown clusters (null) count as equal.
    const exactMatch = candidates.findLast((each) => each.server === server || this.#clusterOfEntry(each) === clusterId);
    if (exactMatch !== undefined) return exactMatch;

    const fallbacks = clusterId === null ? candidates : candidates.filter((each) => this.#clusterOfEntry(each) === null);
    return fallbacks.length === 1 ? fallbacks[0] : undefined;
  }

  #store(key: Key, entry: Entry<Value>, replacedEntry?: Entry<Value>): Value {
    const others = this.#entriesExcept(key, replacedEntry);
    if (others.length >= MAX_CLUSTERS_PER_NAME) {
      others.shift();
      this.#reportDrop();
    }
    this.#entries.set(key, others.length === 0 ? entry : others.concat(entry));
    return entry.value;
  }

  #entriesExcept(key: Key, entry: Entry<Value> | undefined): Entry<Value>[] {
    return listOf(this.#entries.get(key)).filter((each) => each !== entry);
  }

  #clusterOfEntry({ server, assumedClusterId }: Entry<Value>): string | null {
    return this.#clusterOfServer(server) ?? assumedClusterId;
  }

  #clusterOfServer(server: Server | undefined): string | null {
    return server === undefined ? null : this.#brokers.clusterOf(server);
  }
}

function listOf<Value>(entries: Entries<Value> = []): Entry<Value>[] {
  return Array.isArray(entries) ? entries : [entries];
}

/** The memory of a key's entries, measured in characters. The map allows for one entry per key, so entries in an array cost extra. */
function characterCountOf<Value>(entries: Entries<Value>, textOf: (value: Value) => number): number {
  if (!Array.isArray(entries)) return textOf(entries.value);
  return sumOf(entries, ({ value }) => CHARACTERS_PER_ENTRY + textOf(value));
}

/** A {@link Store} that keeps state for each cluster. */
export abstract class PerClusterStore extends Store {
  protected readonly brokers: Brokers;

  constructor(limits: Limits, brokers: Brokers) {
    super(limits);
    this.brokers = brokers;
  }

  protected perCluster<Key, Value>(what: string, maxKeys: number, textOf?: (value: Value) => number): PerCluster<Key, Value> {
    return new PerCluster(this.brokers, this.limits, what, maxKeys, textOf);
  }
}
